// SPDX-License-Identifier: Apache-2.0
//
// Shows how symbol graphs differ from the list of what was released, and may write that list anew. dev/checks/api.sh
// calls it.

import Foundation

/// One line of the list: `Product.Type: declaration`. A parameter with a default ends in ` = _`.
struct Entry {
    static let hasDefault = " = _"
    /// Marks a requirement without a default implementation.
    static let required = "requires "

    /// What precedes and follows the first list in parentheses.
    private(set) var head = "", tail = ""
    private(set) var parameters: [String] = []

    init(_ line: String) {
        var depth = 0
        var isQuoted = false
        var previous = Character(" ")
        for character in line {
            defer { previous = character }
            if character == "\"" { isQuoted.toggle() }
            if parameters.isEmpty {
                head.append(character)
                if character == "(" { parameters = [""] }
            } else if !tail.isEmpty || character == ")" && depth == 0 && !isQuoted {
                tail.append(character)
            } else if character == ",", depth == 0, !isQuoted {
                parameters.append("")
            } else {
                parameters[parameters.count - 1].append(character)
                if !isQuoted, "([{".contains(character) || character == "<" && previous.isLetter { depth += 1 }
                if !isQuoted, ")]}".contains(character) || character == ">" && previous != "-" { depth -= 1 }
            }
        }
        parameters = parameters.filter { !$0.isEmpty }.map { parameter in
            let parts = parameter.trimmingCharacters(in: .whitespaces).components(separatedBy: " = ")
            return parts.count > 1 ? parts[0] + Self.hasDefault : parts[0]
        }
    }

    var line: String { head + parameters.joined(separator: ", ") + tail }
}

struct Graph: Decodable {
    struct Symbol: Decodable {
        struct Identifier: Decodable { let precise: String }
        struct Fragment: Decodable { let kind: String, spelling: String }
        struct Constraint: Decodable { let kind: String, lhs: String, rhs: String }
        struct Extension: Decodable { let constraints: [Constraint]? }
        let identifier: Identifier
        let pathComponents: [String]
        let declarationFragments: [Fragment]
        let swiftExtension: Extension?

        /// Without what users cannot see: the inner names of parameters, and whether a property is stored.
        var declaration: String {
            var text = declarationFragments.map { $0.kind == "internalParam" ? "" : $0.spelling }.joined()
                .split(whereSeparator: \.isWhitespace).joined(separator: " ")
            if declarationFragments.contains(where: { $0.kind == "keyword" && $0.spelling == "let" }) {
                text = text.replacingOccurrences(of: "let ", with: "var ") + " { get }"
            }
            for (old, new) in [(" :", ":"), (" { get set }", ""), ("@inlinable ", "")] {
                text = text.replacingOccurrences(of: old, with: new)
            }
            let conditions = (swiftExtension?.constraints ?? []).map {
                "\($0.lhs)\($0.kind == "sameType" ? " ==" : ":") \($0.rhs)"
            }
            return conditions.isEmpty ? text : "\(text) if \(conditions.sorted().joined(separator: ", "))"
        }
    }
    struct Relationship: Decodable { let kind: String, source: String, target: String, targetFallback: String? }

    var symbols: [Symbol] = []
    var relationships: [Relationship] = []

    /// Reads a product's files: its extensions of other modules are in files of their own.
    init(folder: URL) throws {
        for file in try FileManager.default.contentsOfDirectory(at: folder, includingPropertiesForKeys: nil) {
            let part = try JSONDecoder().decode(Graph.self, from: Data(contentsOf: file))
            symbols += part.symbols
            relationships += part.relationships
        }
    }

    /// A line for each symbol and for each conformance.
    func lines(of product: String) -> [String] {
        func path(_ parts: [String]) -> String { ([product] + parts).joined(separator: ".") }
        let paths = Dictionary(symbols.map { ($0.identifier.precise, $0.pathComponents) }) { $1 }
        let required = Set(relationships.filter { $0.kind == "requirementOf" }.map(\.source))
            .subtracting(relationships.filter { $0.kind == "defaultImplementationOf" }.map(\.target))
        let members = symbols.map { symbol in
            // An associated type has its default in its declaration.
            let isRequired = required.contains(symbol.identifier.precise) && !symbol.declaration.contains(" = ")
            return "\(path(symbol.pathComponents.dropLast())): \(isRequired ? Entry.required : "")\(symbol.declaration)"
        }
        let conformances = relationships.compactMap { relation -> String? in
            guard relation.kind == "conformsTo", let type = paths[relation.source],
                let name = paths[relation.target]?.last ?? relation.targetFallback?.components(separatedBy: ".").last,
                // Every type has these, or the compiler adds them.
                !["SendableMetatype", "Copyable", "Escapable", "BitwiseCopyable"].contains(name)
            else { return nil }
            return "\(path(type)): is \(name)"
        }
        return members + conformances
    }
}

let word = CommandLine.arguments[1]
let graphs = CommandLine.arguments[2]
let list = CommandLine.arguments[3]
let present = try FileManager.default.contentsOfDirectory(atPath: graphs)
    .flatMap { try Graph(folder: URL(filePath: "\(graphs)/\($0)")).lines(of: $0) }.map(Entry.init)
let recorded = try String(contentsOfFile: list, encoding: .utf8).split(separator: "\n")
let released = recorded.dropFirst().map { Entry(String($0)) }
/// The list's first line, which names the newest release that it covers.
let title = "Release \(CommandLine.arguments[4])"

let (before, now) = (Set(released.map(\.line)), Set(present.map(\.line)))
let (removed, added) = (before.subtracting(now), now.subtracting(before))
for line in removed.union(added).sorted() { print(removed.contains(line) ? "-" : "+", line) }
print("since \(recorded.first?.lowercased() ?? ""): \(removed.count) lines of API removed, and \(added.count) added")
if word == "write" {
    let text = title + "\n" + now.map { $0 + "\n" }.sorted().joined()
    try text.write(toFile: list, atomically: true, encoding: .utf8)
}
