// SPDX-License-Identifier: Apache-2.0

internal import ArgumentParser
internal import Foundation
internal import HubAdmin
internal import NIOHTTP1
internal import ProcessHub
internal import phubSupport

/// Prints the state of a process.
struct StateCommand: AsyncParsableCommand {
    static let configuration = CommandConfiguration(
        commandName: "state", abstract: "Prints the state of a process as JSON, without waking it.",
        discussion: "It needs the full-access token. With --json, it also says where the state comes from.")

    @OptionGroup var process: ProcessOptions

    func run() async throws { try process.admin.printState(try await process.ask(.GET, "state", within: .seconds(60))) }
}

/// Lists the states that were set aside, and decides about them.
struct SetAsideCommand: ParsableCommand {
    static let configuration = CommandConfiguration(
        commandName: "set-aside", abstract: "Lists, shows, keeps or discards states that lost when a history forked.",
        subcommands: [List.self, Show.self, Keep.self, Discard.self, Page.self], defaultSubcommand: List.self)

    struct One: ParsableArguments {
        @Argument(help: "The id of the state, from the list.") var id: String
        @OptionGroup var admin: AdminOptions

        func ask(_ method: HTTPMethod, _ what: String...) async throws -> Data {
            try await admin.client().ask(method, ["v1", "set-aside", id] + what, within: .seconds(60))
        }
    }

    struct List: AsyncParsableCommand {
        static let configuration = CommandConfiguration(abstract: "Lists the states.")
        @Option(help: "Only those of this hub.") var hub: String?
        @OptionGroup var admin: AdminOptions

        func run() async throws {
            let data = try await admin.client().ask(.GET, ["v1", "set-aside"], query: ["hub": hub])
            if admin.json { return Screen.print(data) }
            let rows = try AdminClient.decode(AsidesAnswer.self, from: data).states
                .map { [$0.id, $0.process, $0.kind, $0.hub, "\($0.turns)"].map(\.escaped) }
            if rows.isEmpty { return print("no states are set aside") }
            for line in aligned([["id", "process", "kind", "hub", "calls"]] + rows) { print(line) }
        }
    }

    struct Show: AsyncParsableCommand {
        static let configuration = CommandConfiguration(abstract: "Prints a state as JSON.")
        @OptionGroup var state: One

        func run() async throws { try state.admin.printState(try await state.ask(.GET)) }
    }

    struct Keep: AsyncParsableCommand {
        static let configuration = CommandConfiguration(
            abstract: "Restarts the process from a state. Its current state is set aside in turn.")
        @OptionGroup var state: One

        func run() async throws {
            try state.admin.tell(try await state.ask(.POST, "keep")) { (answer: ChangeAnswer) in
                answer.words(answer.process?.id ?? "the process", "runs from that state")
            }
        }
    }

    struct Discard: AsyncParsableCommand {
        static let configuration = CommandConfiguration(abstract: "Deletes a state on all nodes.")
        @OptionGroup var state: One

        func run() async throws {
            try state.admin.tell(try await state.ask(.DELETE)) { (_: ChangeAnswer) in "\(state.id) is discarded" }
        }
    }

    struct Page: AsyncParsableCommand {
        static let configuration = CommandConfiguration(
            abstract: "Prints a link to do the same in a browser. It holds the full-access token.")
        @OptionGroup var admin: AdminOptions

        func run() async throws { print(try admin.client().target.dashboard.replacing("/#", with: "/aside.html#")) }
    }
}

extension AdminOptions {
    /// Prints the field `state` of an answer.
    fileprivate func printState(_ data: Data) throws {
        if json { return Screen.print(data) }
        // Unlike `JSONValue`, this keeps integers above `Int64.max`.
        guard let state = (try JSONSerialization.jsonObject(with: data) as? [String: Any])?["state"] else {
            throw AdminTarget.Fault(description: "this version of phub cannot decode the node's response")
        }
        Screen.print(
            try JSONSerialization.data(
                withJSONObject: state,
                options: [.fragmentsAllowed, .prettyPrinted, .sortedKeys, .withoutEscapingSlashes]))
    }
}
