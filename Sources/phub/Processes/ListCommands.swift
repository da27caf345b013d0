// SPDX-License-Identifier: Apache-2.0

internal import ArgumentParser
internal import HubAdmin
internal import NIOHTTP1
internal import ProcessHub
internal import phubSupport

/// Lists processes, with optional filters.
struct ProcessesCommand: AsyncParsableCommand {
    static let configuration = CommandConfiguration(
        commandName: "ps", abstract: "Shows which processes run where.",
        discussion: "Sorted by id. If there are more than --limit, the last line shows how to get the next page.")

    @Option(help: "Only those of this kind.") var kind: String?
    @Option(help: "Only those on this node.") var node: String?
    @Option(help: "Only those with this tag.") var tag: String?
    @Option(help: "running, waiting, failing or asleep. Those asleep are listed only if you ask.") var state: String?
    @Option(help: "Only those of this hub.") var hub: String?
    @Option(help: "How many to show, 1 to 1000.") var limit = AdminLimits.pageLength
    @Option(help: "Only those after this id.") var after: String?
    @OptionGroup var admin: AdminOptions
    @Argument(help: "Only those whose id, tags or metadata contain this text.") var search: String?

    func run() async throws {
        let query = [
            "kind": kind, "node": node, "tag": tag, "state": state, "hub": hub, "limit": "\(limit)", "after": after,
            "search": search,
        ]
        let data = try await admin.client().ask(.GET, ["v1", "processes"], query: query)
        let answer = try AdminClient.decode(ProcessesAnswer.self, from: data)
        if admin.json { Screen.print(data) } else { show(answer) }
        if let node = answer.silent { throw skipped("node \(node) does not answer, so its entities may be missing") }
    }

    private func show(_ answer: ProcessesAnswer) {
        guard !answer.processes.isEmpty else {
            if let next = answer.next { return print("none so far; continue with --after \(next.escaped)") }
            let isWhole = [kind, node, tag, state, hub, after, search].allSatisfy { $0 == nil }
            return print(isWhole ? "no processes; start one with `phub start`" : "no matching processes")
        }
        var screen = Screen()
        screen.say(ProcessTable(answer.processes, screen.style).lines.joined(separator: "\n"))
        if let next = answer.next {
            let total = state == ProcessState.asleep.rawValue ? "so far" : "of \(answer.total)"
            print("\(answer.processes.count) \(total); continue with --after \(next.escaped)")
        }
    }
}

/// Renders processes, escaping unprintable characters in ids, tags and metadata.
struct ProcessTable {
    let processes: [ShownProcess]
    let style: TextStyle

    init(_ processes: [ShownProcess], _ style: TextStyle) {
        self.processes = processes
        self.style = style
    }

    var lines: [String] {
        let header = ["id", "kind", "node", "state", "hub", "tags", "metadata"]
        let table = aligned([header] + processes.map(cells))
        return zip(table, [nil] + processes.map(\.state)).map { line, state in
            let line = String(line.reversed().drop { $0 == " " }.reversed())
            return state == nil ? style.bold(line) : state == .failing ? style.red(line) : line
        }
    }

    private func cells(_ process: ShownProcess) -> [String] {
        let word =
            process.isQuarantined == true
            ? "quarantined" : process.hasGivenUp == true ? "gave up" : process.state.rawValue
        let state = process.failures > 0 ? "\(word) (\(process.failures))" : word
        let metadata = process.metadata.sorted { $0.key < $1.key }.map { "\($0.key)=\($0.value.line)" }
        return [
            process.id, process.kind, process.node ?? "-", state, process.hub, process.tags.joined(separator: ","),
            metadata.joined(separator: " "),
        ].map(\.escaped)
    }
}

struct LookupCommand: AsyncParsableCommand {
    static let configuration = CommandConfiguration(
        commandName: "lookup", abstract: "Shows one process: where it runs, its last failure, timers and more.")

    @OptionGroup var process: ProcessOptions

    func run() async throws {
        let data = try await process.ask(.GET)
        if process.admin.json { return Screen.print(data) }
        var screen = Screen()
        let found = try AdminClient.decode(ShownProcess.self, from: data)
        screen.say((ProcessTable([found], screen.style).lines + found.details).joined(separator: "\n"))
    }
}

struct WhyCommand: AsyncParsableCommand {
    static let configuration = CommandConfiguration(
        commandName: "why", abstract: "Says why a process is where it is, or why it does not run.")

    @OptionGroup var process: ProcessOptions

    func run() async throws {
        try process.admin.tell(try await process.ask(.GET, "why")) { (answer: Whereabouts) in answer.why }
    }
}
