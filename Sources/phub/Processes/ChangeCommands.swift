// SPDX-License-Identifier: Apache-2.0

internal import ArgumentParser
internal import Foundation
internal import HubAdmin
internal import NIOHTTP1
internal import ProcessHub
internal import phubSupport

/// Starts a process.
struct StartCommand: AsyncParsableCommand {
    static let configuration = CommandConfiguration(
        commandName: "start", abstract: "Starts a process on the node that the hub selects.",
        discussion: "Example: phub start counter c-1 --arguments '{\"start\": 5}' --tag demo")

    @Argument(help: "One of the kinds that the nodes know.") var kind: String
    @Argument(help: "The id of the new process.") var id: String
    @Option(help: "The arguments of the kind's initializer, a JSON object.") var arguments: String?
    @Option(name: .customLong("tag"), help: "May be repeated.") var tags: [String] = []
    @Option(name: .customLong("metadata"), help: "key=value, the value JSON or text; may be repeated.")
    var metadata: [String] = []
    @Option(help: "The hub, if several run the kind.") var hub: String?
    @OptionGroup var admin: AdminOptions

    func validate() throws { _ = try body() }

    private func body() throws -> JSONValue {
        var body: [String: JSONValue] = [
            "id": .string(id), "kind": .string(kind), "tags": .array(tags.map { .string($0) }),
            "metadata": .object(try pairs()),
        ]
        if let arguments {
            guard let value = try? JSONDecoder().decode([String: JSONValue].self, from: Data(arguments.utf8)) else {
                throw ValidationError("--arguments: expected a JSON object, such as '{\"start\": 5}'")
            }
            body["arguments"] = .object(value)
        }
        return .object(body)
    }

    func run() async throws {
        let data = try await admin.client().ask(.POST, ["v1", "processes"], query: ["hub": hub], body: try body())
        try admin.tell(data) { (answer: ChangeAnswer) in answer.words(id, "runs") }
    }

    private func pairs() throws -> [String: JSONValue] {
        var pairs: [String: JSONValue] = [:]
        for pair in metadata {
            guard let sign = pair.firstIndex(of: "="), sign > pair.startIndex else {
                throw ValidationError("--metadata: \"\(pair)\" is not key=value")
            }
            let value = JSONValue(typed: String(pair[pair.index(after: sign)...]))
            // A key may be repeated only with the same value.
            guard pairs.updateValue(value, forKey: String(pair[..<sign])) ?? value == value else {
                throw ValidationError("--metadata: \"\(pair[..<sign])\" is given two values")
            }
        }
        return pairs
    }
}

struct StopCommand: AsyncParsableCommand {
    static let configuration = CommandConfiguration(
        commandName: "stop", abstract: "Stops a process and deletes its state.",
        discussion: """
            Its timers and events go too, and its sends are still delivered. If it is started again, or is an entity \
            and gets a call, it begins empty. At a terminal, it asks first if the process has a state. To keep the \
            state, see `phub move` and `phub restart`; to delete what a stop leaves behind, `phub erase`.

            With --tag, it shows the number of processes and asks; a script must pass --yes. If some are left, it \
            names them and fails.
            """)

    @Argument(help: "The id of the process.") var id: String?
    @OptionGroup var selection: ProcessSelection
    @OptionGroup var confirmation: Confirmation

    private var process: ProcessOptions { selection.process(id ?? "") }

    func validate() throws { try selection.check(id: id) }

    func run() async throws {
        if let tag = selection.tag { return try await stopAll(tagged: tag) }
        if confirmation.asks, ChildID(process.id).backfillName == nil, await mayHaveState() {
            try confirmation.ask("Stop \(process.id) and delete its state?")
        }
        // Only a terminal gets the longer text, because scripts may match the shorter one.
        let isRead = Screen.printsToTerminal
        try await process.change(.DELETE, done: isRead ? "is stopped, and any state of it is deleted" : "is stopped")
    }

    private func stopAll(tagged tag: String) async throws {
        func confirm(_ count: Int) throws {
            let subject = "\(count) processes with the tag \(tag)"
            if confirmation.asks { return try confirmation.ask("Stop \(subject) and delete their states?") }
            if confirmation.yes { return }
            throw AdminTarget.Fault(
                description: "nothing was changed: pass --yes to stop \(subject.escaped)", code: "declined")
        }
        try await selection.changeAll("stopped", confirm: confirm) { process in
            // One that has stopped meanwhile, as with its parent, is not left out.
            do { _ = try await process.ask(.DELETE) } catch let fault as AdminTarget.Fault
                where fault.code == "unknownProcess"
            {}
        }
    }

    /// Whether to ask before the stop. A state that cannot be read now counts too, since it would still be deleted.
    func mayHaveState() async -> Bool {
        do {
            _ = try await process.ask(.GET, "state", within: .seconds(5))
            return true
        } catch {
            return !["wrongKind", "unknownProcess"].contains((error as? AdminTarget.Fault)?.code)
        }
    }
}

struct RestartCommand: AsyncParsableCommand {
    static let configuration = CommandConfiguration(
        commandName: "restart", abstract: "Restarts a process immediately, such as one that keeps failing.",
        discussion: "It keeps its state if its kind supports handover.")

    @Argument(help: "The id of the process.") var id: String?
    @OptionGroup var selection: ProcessSelection
    @Flag(help: "Discards what it has not saved, or had not saved when it failed. Without a store, that is everything.")
    var fresh = false

    func validate() throws {
        try selection.check(id: id)
        if fresh, id == nil { throw ValidationError("--fresh discards a state, so it takes an id and no --tag") }
    }

    func run() async throws {
        guard let id else { return try await selection.changeAll("restarted") { _ = try await restart($0) } }
        try selection.admin.tell(try await restart(selection.process(id))) { (answer: ChangeAnswer) in
            answer.words(id, "runs again")
        }
    }

    private func restart(_ process: ProcessOptions) async throws -> Data {
        var (path, query) = process.place("restart")
        if fresh { query["fresh"] = "true" }
        return try await process.admin.client().ask(.POST, path, query: query, within: .seconds(30))
    }
}

struct MoveCommand: AsyncParsableCommand {
    static let configuration = CommandConfiguration(
        commandName: "move", abstract: "Moves a process to another node, with its state if its kind supports handover.",
        usage: "phub move <id> <node> [<options>]\nphub move --tag <tag> <node> [<options>]")

    @Argument(
        help: ArgumentHelp("The id of the process, unless --tag is given, and the target node.", valueName: "id node"))
    var names: [String]
    @OptionGroup var selection: ProcessSelection

    func validate() throws {
        guard names.count == (selection.tag == nil ? 2 : 1) else {
            throw ValidationError("give the id of a process or --tag, and the target node")
        }
        try selection.check(id: names.dropLast().first)
    }

    func run() async throws {
        let body = JSONValue.object(["to": .string(names[names.count - 1])])
        guard selection.tag == nil else {
            return try await selection.changeAll("moved") { _ = try await $0.ask(.POST, "move", body: body) }
        }
        try await selection.process(names[0]).change(.POST, "move", body: body, done: "runs")
    }
}

struct RebalanceCommand: AsyncParsableCommand {
    static let configuration = CommandConfiguration(
        commandName: "rebalance", abstract: "Evens out the nodes of a hub that uses the load balancer, with few moves.",
        discussion: "Pinned processes stay. If a move fails, it names the process and exits with 1.")

    @Flag(help: "Only shows the moves.") var dryRun = false
    @Option(help: "The hub, if several use the load balancer.") var hub: String?
    @OptionGroup var admin: AdminOptions

    func run() async throws {
        let query = ["hub": hub, "preview": dryRun ? "true" : nil]
        let data = try await admin.client().ask(.POST, ["v1", "rebalance"], query: query, within: .seconds(3_600))
        let answer = try AdminClient.decode(RebalanceAnswer.self, from: data)
        if admin.json { Screen.print(data) } else { show(answer) }
        if !answer.failures.isEmpty { throw skipped("\(answer.failures.count) left out") }
    }

    private func show(_ answer: RebalanceAnswer) {
        for move in answer.moves + answer.failures {
            let line = "\(move.id): from \(move.from) to \(move.to)"
            if let error = move.error { StandardError.print("\(line): \(error)".escaped) } else { print(line.escaped) }
        }
        print(dryRun ? "nothing was changed; \(answer.moves.count) would be moved" : "\(answer.moves.count) moved")
    }
}

struct CallCommand: AsyncParsableCommand {
    static let configuration = CommandConfiguration(
        commandName: "call", abstract: "Calls a method of a process and prints what it returns, as JSON.",
        discussion: """
            Examples: phub call c-1 increment 1; phub call accounts deposit 100 alice. An argument is JSON, or else \
            text. Write text that looks like a number as '"7"', and put arguments that begin with - after --.
            """)

    @OptionGroup var process: ProcessOptions
    @Argument(help: "The method name, with labels if ambiguous: increment, or 'increment(by:)'.") var method: String
    @Argument(help: "Its arguments, in order.") var arguments: [String] = []
    @Option(help: "Its arguments by label instead, a JSON object.") var labeled: String?
    @Option(help: "Starts a process of this kind if there is none.") var start: String?
    @Option(help: "With --start: the arguments of the kind's initializer, a JSON object.") var startArguments: String?
    @Option(help: "With --start: the seconds without a call after which it sleeps.") var idle: Double?
    @Option(help: "An idempotency key: a call that is repeated with it takes effect once.") var key: String?
    @Option(help: "With --key: when its first call was made, such as 2030-01-31T14:07:12Z.") var born: String?

    func validate() throws { _ = try body() }

    private func body() throws -> JSONValue {
        guard labeled == nil || arguments.isEmpty else {
            throw ValidationError("give the arguments in order or with --labeled, not both")
        }
        guard start != nil || (startArguments == nil && idle == nil) else {
            throw ValidationError("--start-arguments and --idle need --start")
        }
        // The key goes into an HTTP header, so it must be short and free of control characters.
        guard key.map({ (1...255).contains($0.utf8.count) && !$0.utf8.contains { $0 < 0x20 || $0 == 0x7F } }) ?? true
        else {
            throw ValidationError("--key: expected 1 to 255 bytes without control characters")
        }
        guard born.map({ key != nil && (try? DateText.date($0)) != nil }) ?? true else {
            throw ValidationError("--born: expected --key, and a time such as 2030-01-31T14:07:12Z")
        }
        guard idle?.isFinite ?? true else { throw ValidationError("--idle: expected a number of seconds") }
        var body: [String: JSONValue] = ["method": .string(method)]
        body["arguments"] = try Self.object(labeled, "--labeled") ?? .array(arguments.map { JSONValue(typed: $0) })
        if let start {
            var fields = ["kind": JSONValue.string(start)]
            fields["arguments"] = try Self.object(startArguments, "--start-arguments")
            fields["idleSeconds"] = idle.map(JSONValue.number)
            body["start"] = .object(fields)
        }
        return .object(body)
    }

    private static func object(_ text: String?, _ option: String) throws -> JSONValue? {
        guard let value = text.map(JSONValue.init(typed:)) else { return nil }
        guard case .object = value else {
            throw ValidationError("\(option): expected a JSON object, such as '{\"by\": 5}'")
        }
        return value
    }

    func run() async throws {
        let headers = ["Idempotency-Key": key.map { "\"\($0)\"" }, "Idempotency-Key-Born": born]
        let data = try await process.ask(.POST, "call", body: try body(), headers: headers.compactMapValues(\.self))
        if process.admin.json { return Screen.print(data) }
        let result = try AdminClient.decode([String: JSONValue].self, from: data)["result"] ?? .null
        if result != .null { print(result.line.escaped) }
    }
}
