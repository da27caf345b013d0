// SPDX-License-Identifier: Apache-2.0

internal import ArgumentParser
internal import Foundation
internal import HubAdmin
internal import NIOHTTP1
internal import ProcessHub
internal import phubSupport

/// The arguments that name the process which a command acts on, and the requests to that process's routes.
struct ProcessOptions: ParsableArguments {
    @Argument(help: "The id of the process.") var id: String
    @Option(help: "Its hub, if several hubs have a process of this id.") var hub: String?
    @OptionGroup var admin: AdminOptions

    /// Sends a request to the process's route, or to its subpath `what`.
    func ask(
        _ method: HTTPMethod, _ what: String? = nil, body: JSONValue? = nil, headers: [String: String] = [:],
        within time: Duration = .seconds(30)
    ) async throws -> Data {
        let (path, query) = place(what)
        return try await admin.client().ask(method, path, query: query, body: body, headers: headers, within: time)
    }

    /// The path and query of the process's route, or of its subpath `what`.
    func place(_ what: String?) -> (path: [String], query: [String: String?]) {
        // A proxy would remove these from a path.
        let isInQuery = ["", ".", ".."].contains(id)
        let path = ["v1", "processes", isInQuery ? "-" : id] + (what.map { [$0] } ?? [])
        return (path, ["hub": hub, "id": isInQuery ? id : nil])
    }

    /// Sends a change, and prints where the process runs afterward.
    func change(_ method: HTTPMethod, _ what: String? = nil, body: JSONValue? = nil, done: String) async throws {
        try admin.tell(try await ask(method, what, body: body)) { (answer: ChangeAnswer) in answer.words(id, done) }
    }
}

extension ChangeAnswer {
    /// Describes the result and the process's host.
    func words(_ id: String, _ done: String) -> String {
        if let isHalted {
            let name = ChildID(id).backfillName ?? id
            return isHalted
                ? "the backfill \(name) is halted, and keeps its place; `phub jobs \(name) --resume` lets it go on"
                : "the backfill \(name) has made all its calls already, and does not run again"
        }
        let loss = startsOver == true ? "; its state starts over, because nothing has kept it" : ""
        return "\(id) \(done)\(process?.node.map { " on \($0)" } ?? "")\(loss)"
    }
}

extension JSONValue {
    /// The value on one line; a top-level string is not quoted.
    var line: String {
        if case .string(let text) = self { return text }
        let encoder = JSONEncoder()
        encoder.outputFormatting = [.sortedKeys, .withoutEscapingSlashes]
        return (try? encoder.encode(self)).map { String(decoding: $0, as: UTF8.self) } ?? ""
    }

    /// Parses user input as JSON, falling back to a plain string.
    init(typed text: String) {
        self = (try? JSONDecoder().decode(JSONValue.self, from: Data(text.utf8))) ?? .string(text)
    }
}

extension Screen {
    static var printsToTerminal: Bool { isatty(STDOUT_FILENO) == 1 }

    /// Prints JSON, or text that is already escaped. JSON may contain characters that move the cursor or reverse the
    /// text, so a terminal gets escapes for them.
    static func print(_ line: Data) {
        let line = printsToTerminal ? Data(String(decoding: line, as: UTF8.self).escapedAsJSON.utf8) : line
        do { try FileHandle.standardOutput.write(contentsOf: line + Data("\n".utf8)) } catch { failToPrint() }
    }

    /// Ends the program, because a script must not take output that is cut off for all of it.
    static func failToPrint() -> Never { exit(skipped("standard output cannot be written").rawValue) }
}

/// Says on standard error which part of its work a command has left undone, and returns the error that ends it.
func skipped(_ part: String) -> ExitCode {
    StandardError.print(part.escaped)
    return .failure
}
