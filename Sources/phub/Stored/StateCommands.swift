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

/// Lists and settles what awaits an operator's decision: states that were set aside, stuck sends and dead letters.
struct SetAsideCommand: ParsableCommand {
    static let configuration = CommandConfiguration(
        commandName: "set-aside",
        abstract: "Lists and settles dead letters, stuck sends, and states that lost a fork or were replaced.",
        subcommands: [
            List.self, Show.self, Keep.self, Retry.self, GiveUp.self, Discard.self, DiscardForked.self,
            DiscardReplaced.self, Page.self,
        ],
        defaultSubcommand: List.self)

    /// The arguments that name one item of the list.
    struct One: ParsableArguments {
        @Argument(help: "An id from the list.") var id: String
        @OptionGroup var admin: AdminOptions

        func ask(_ method: HTTPMethod, _ what: String..., query: [String: String?] = [:], body: JSONValue? = nil)
            async throws -> Data
        {
            try await admin.client().ask(
                method, ["v1", "set-aside", id] + what, query: query, body: body, within: .seconds(60))
        }
    }

    struct List: AsyncParsableCommand {
        static let configuration = CommandConfiguration(abstract: "Lists them all.")
        @Option(help: "Only those of this hub.") var hub: String?
        @Option(help: "The most dead letters of each hub, oldest first; 100 by default.") var limit: Int?
        @Option(help: "How long a send must have been stuck; 30 by default.") var stuckSeconds: Int?
        @OptionGroup var admin: AdminOptions

        func run() async throws {
            let query = ["hub": hub, "limit": limit?.description, "stuckSeconds": stuckSeconds?.description]
            let data = try await admin.client().ask(.GET, ["v1", "set-aside"], query: query)
            let answer = try AdminClient.decode(AsidesAnswer.self, from: data)
            if admin.json { Screen.print(data) } else { for line in answer.lines { print(line) } }
            if let fault = answer.deadLettersFault { throw skipped("dead letters cannot be read: \(fault)") }
            if let node = answer.silent {
                throw skipped("node \(node) does not answer, so its stuck sends are missing")
            }
            if answer.hasMoreDeadLetters == true, limit == nil { throw ExitCode.failure }
        }
    }

    struct Show: AsyncParsableCommand {
        static let configuration = CommandConfiguration(
            abstract: "Prints a state, or a dead letter with its arguments, as JSON.")
        @OptionGroup var state: One

        func run() async throws { try state.admin.printState(try await state.ask(.GET)) }
    }

    struct Keep: AsyncParsableCommand {
        static let configuration = CommandConfiguration(
            abstract: "Puts a state back. The process's current state is set aside in turn.")
        @OptionGroup var state: One

        func run() async throws {
            try state.admin.tell(try await state.ask(.POST, "keep")) { (answer: ChangeAnswer) in
                answer.words(answer.process?.id ?? "the process", "runs from that state")
            }
        }
    }

    struct Retry: AsyncParsableCommand {
        static let configuration = CommandConfiguration(abstract: "Replaces a dead letter by a new send.")
        @Flag(help: "Retries it although it may have run, or a sendFailed hook may have refunded it.") var force = false
        @OptionGroup var letter: One

        func run() async throws {
            let data = try await letter.ask(.POST, "retry", body: .object(["force": .bool(force)]))
            try letter.admin.tell(data) { (_: ChangeAnswer) in "\(letter.id) is sent again" }
        }
    }

    struct GiveUp: AsyncParsableCommand {
        static let configuration = CommandConfiguration(
            abstract: "Gives up a stuck send, so that the later ones to its receiver go on.",
            discussion: "Unless its last attempt succeeds, it ends in its sender's answer method or as a dead letter.")
        @Option(help: "Its process, for an activity or a send that is not listed as stuck.") var of: String?
        @OptionGroup var send: One

        func run() async throws {
            try send.admin.tell(try await send.ask(.POST, "give-up", query: ["of": of])) { (_: ChangeAnswer) in
                "\(send.id) has left its outbox"
            }
        }
    }

    struct Discard: AsyncParsableCommand {
        static let configuration = CommandConfiguration(abstract: "Deletes a state or a dead letter on all nodes.")
        @OptionGroup var state: One

        func run() async throws {
            try state.admin.tell(try await state.ask(.DELETE)) { (_: ChangeAnswer) in "\(state.id) is discarded" }
        }
    }

    struct DiscardForked: AsyncParsableCommand {
        static let configuration = CommandConfiguration(abstract: "Deletes all states that have lost a fork.")
        @Option(help: "Only those of this kind.") var kind: String?
        @OptionGroup var discarding: Discarding

        func run() async throws {
            let question = "They may have calls that no other state has. Delete them?"
            try await discarding.discard("forked", of: kind, asking: question)
        }
    }

    struct DiscardReplaced: AsyncParsableCommand {
        static let configuration = CommandConfiguration(
            abstract: "Deletes all states that edits and restores have replaced.")
        @OptionGroup var discarding: Discarding

        func run() async throws { try await discarding.discard("replaced", asking: "Delete all replaced states?") }
    }

    struct Discarding: ParsableArguments {
        @Option(help: "Only those of this hub.") var hub: String?
        @OptionGroup var confirmation: Confirmation
        @OptionGroup var admin: AdminOptions

        func discard(_ sort: String, of kind: String? = nil, asking question: String) async throws {
            if confirmation.asks { try confirmation.ask(question) }
            let data = try await admin.client().ask(
                .DELETE, ["v1", "\(sort)-states"], query: ["hub": hub, "kind": kind], within: .seconds(600))
            try admin.tell(data) { (answer: DiscardAnswer) in "\(sort) states discarded: \(answer.states)" }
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
    /// Prints the field `state` of an answer, or all of a dead letter.
    fileprivate func printState(_ data: Data) throws {
        if json { return Screen.print(data) }
        // Unlike `JSONValue`, this keeps integers above `Int64.max`.
        guard let answer = try? JSONSerialization.jsonObject(with: data) as? [String: Any] else {
            // The answer may only be too deep for Foundation.
            if case .object(let answer)? = try? StateJSON(parsing: data), let state = answer["state"] {
                return Screen.print(Data(state.indentedText.utf8))
            }
            throw AdminTarget.Fault(description: "this version of phub cannot decode the node's response")
        }
        Screen.print(
            try JSONSerialization.data(
                withJSONObject: answer["state"] ?? answer,
                options: [.fragmentsAllowed, .prettyPrinted, .sortedKeys, .withoutEscapingSlashes]))
    }
}
