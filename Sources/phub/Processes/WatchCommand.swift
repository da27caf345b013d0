// SPDX-License-Identifier: Apache-2.0

internal import ArgumentParser
internal import Foundation
internal import ProcessHub
internal import Synchronization
internal import phubSupport

/// Prints the events that a process publishes.
struct WatchCommand: AsyncParsableCommand {
    static let configuration = CommandConfiguration(
        commandName: "watch", abstract: "Prints the events that a process publishes, until it is stopped.",
        discussion:
            "If the node that is asked goes, it continues at another without a gap. --json adds each event's id.")

    @OptionGroup var process: ProcessOptions
    @Option(help: "The id of the last event that you have, or start. Default: only new events.") var after: String?
    @Flag(help: "Also print signals, and the output of activities.") var signals = false

    /// How long the command tries to reconnect after the stream breaks.
    private static let timeout: Duration = .seconds(10)

    /// The state of the parser for server-sent events, which outlasts reconnections.
    private final class Reader: Sendable {
        struct State {
            /// The fields of the event that is being read.
            var fields: [String: String] = [:]
            /// The id of the last event, after which a new connection resumes.
            var cursor: String?
            var hasEnded = false
            var hasSkipped = false
            /// Whether the current connection has brought anything.
            var isHeard = false
        }

        let state = Mutex(State())
    }

    func run() async throws {
        let (path, query) = process.place("events")
        let reader = Reader()
        var lastHeard: ContinuousClock.Instant?
        while true {
            var query = query
            query["after"] = reader.state.withLock { $0.cursor ?? after }
            if signals { query["signals"] = "true" }
            var lost = AdminTarget.Fault(description: "the node closes the stream", code: "noAnswer")
            do {
                try await process.admin.client().stream(path, query: query) { try take($0, reader) }
            } catch let fault as AdminTarget.Fault where fault.json == nil || fault.code == "nodeStopped" {
                // Reconnect if the node gave no answer or has stopped. Any other error from it ends the command.
                lost = fault
            }
            let (hasEnded, isHeard) = reader.state.withLock { state in
                defer { state.isHeard = false; state.fields = [:] }
                return (state.hasEnded, state.isHeard)
            }
            if hasEnded, reader.state.withLock(\.hasSkipped) { throw ExitCode.failure }
            if hasEnded { return }
            if isHeard { lastHeard = .now }
            // Give up at once if no connection has ever worked.
            guard let lastHeard, lastHeard.duration(to: .now) < Self.timeout else { throw lost }
            try await Task.sleep(for: .milliseconds(200))
        }
    }

    /// Parses one line of the stream. An empty line completes an event, which is then printed.
    private func take(_ line: String, _ reader: Reader) throws {
        let fields = reader.state.withLock { state -> [String: String] in
            state.isHeard = true
            guard line.isEmpty else {
                let name = line.utf8.prefix { $0 != UInt8(ascii: ":") }
                state.fields[String(decoding: name, as: UTF8.self)] = String(
                    decoding: line.utf8.dropFirst(name.count + 2), as: UTF8.self)
                return [:]
            }
            defer { state.fields = [:] }
            state.cursor = state.fields["id"] ?? state.cursor
            if state.fields["event"] == "end" { state.hasEnded = true }
            return state.fields
        }
        guard let data = fields["data"] else { return }
        switch fields["event"] {
        case nil:
            let id = fields["id"] ?? ""
            Screen.print(Data((process.admin.json ? #"{"id":"\#(id)","value":\#(data)}"# : data.escaped).utf8))
        case let sort? where sort == "signal" || sort == "output":
            Screen.print(Data((process.admin.json ? #"{"\#(sort)":\#(data)}"# : "\(sort) \(data.escaped)").utf8))
        case "error": throw AdminClient.fault(.init(status: 200, body: Data(#"{"error":\#(data)}"#.utf8)))
        case "skipped":
            _ = skipped("skipped an event: \(data)")
            reader.state.withLock { $0.hasSkipped = true }
        default: break
        }
    }
}
