// SPDX-License-Identifier: Apache-2.0

import Foundation

/// Finds public declarations without a doc comment. It relies on the formatter's indentation.
///
/// The formatter's own rule for this misses cases and protocol requirements, and asks for comments on witnesses.
enum CommentRule {
    /// Witnesses of standard protocols, which inherit their documentation.
    private static let witnesses: [String] = [
        "var description:", "let rawValue:", "init(rawValue:", "func hash(into ", "func == (", "func < (",
        "init(from decoder:", "func encode(to ", "Literal value:", "Literal text:", "Literal elements:",
        "typealias Element ", "typealias Failure ", "func makeAsyncIterator(", "func next(isolation ",
        "func advanced(by ", "func duration(to ",
        // Those of a distributed actor system.
        "typealias ActorID ", "typealias Invocation", "typealias ResultHandler ", "typealias SerializationRequirement ",
        "func makeInvocationEncoder(", "func remoteCall", "func recordArgument<", "func recordReturnType<",
        "func recordErrorType<", "func doneRecording(", "func decodeGenericSubstitutions(", "func decodeErrorType(",
        "func decodeReturnType(", "func decodeNextArgument<", "func onReturn", "func onThrow<",
    ]

    private static let requirements: [String] = [
        "associatedtype ", "func ", "init", "mutating ", "nonisolated ", "static ", "subscript", "var ",
    ]

    /// The first line of each public declaration, case or requirement that lacks a comment.
    static func undocumented(in lines: [String]) -> [String] {
        var missing: [String] = []
        // How the members of the enclosing public enums and protocols begin, by their indentation.
        var members: [Int: [String]] = [:]
        var hasComment = false
        for line in lines {
            let text = String(line.drop(while: { $0 == " " }))
            let depth = line.utf8.count - text.utf8.count
            let isPublic = isMarkedPublic(text)
            if text.hasPrefix("@") && !isPublic { continue }
            let beginnings: [String] = members[depth] ?? []
            let needsComment = isPublic || beginnings.contains(where: { text.hasPrefix($0) })
            if needsComment && !hasComment && !witnesses.contains(where: { text.contains($0) }) { missing.append(text) }
            hasComment = text.hasPrefix("///")
            if isPublic && text.contains(" enum ") { members[depth + 4] = ["case ", "indirect case "] }
            if isPublic && text.contains(" protocol ") { members[depth + 4] = requirements }
            if text.hasSuffix("}") { members[depth + 4] = nil }
        }
        return missing
    }

    private static func isMarkedPublic(_ text: String) -> Bool {
        let isMarked = text.hasPrefix("public ") || (text.hasPrefix("@") && text.contains(" public "))
        return isMarked && !text.contains("public import ")
    }
}
