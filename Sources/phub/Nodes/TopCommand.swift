// SPDX-License-Identifier: Apache-2.0

internal import ArgumentParser
internal import HubAdmin
internal import NIOHTTP1
internal import ProcessHub

/// Shows a live table of the nodes and their process counts.
struct TopCommand: AsyncParsableCommand {
    static let configuration = CommandConfiguration(
        commandName: "top", abstract: "Shows the nodes, how much each runs, and what keeps failing, as it changes.",
        discussion: "Press Control-C to quit. Prints once if the output is not a terminal.")

    @Option(help: "The refresh interval, in seconds.") var interval = 1.0
    @OptionGroup var admin: AdminOptions

    func validate() throws {
        guard (0.1...3_600).contains(interval) else { throw ValidationError("--interval: 0.1 to 3600") }
    }

    func run() async throws {
        var screen = Screen()
        try await look(&screen)
        while screen.isTerminal {
            try await Task.sleep(for: .seconds(interval))
            do {
                try await look(&screen)
            } catch let fault as AdminTarget.Fault {
                // The node may have stopped during a deploy; the next refresh picks another.
                screen.refresh([fault.description])
            }
        }
    }

    private func look(_ screen: inout Screen) async throws {
        let client = try admin.client()
        let nodes = try await client.ask(.GET, ["v1", "nodes"])
        if admin.json { return Screen.print(nodes) }
        let failing = try await client.ask(
            ProcessesAnswer.self, .GET, ["v1", "processes"], query: ["state": "failing", "limit": "10"])
        let answer = try AdminClient.decode(NodesAnswer.self, from: nodes)
        screen.refresh(TopTable(nodes: answer.nodes, failing: failing, style: screen.style).lines)
    }
}

/// Nodes and kinds as text.
struct TopTable {
    let nodes: [ShownNode]
    var failing: ProcessesAnswer?
    let style: TextStyle

    var lines: [String] {
        let kinds = Set(nodes.flatMap(\.kinds.keys)).sorted().prefix(8)
        let header = ["node", "service", "zone", "version", "weight", "processes"] + kinds
        let rows = nodes.map { node in
            [
                node.name, node.service, node.zone ?? "-", node.version ?? "-", "\(node.weight)",
                grouped(Int64(node.processes)),
            ] + kinds.map { grouped(Int64(node.kinds[$0] ?? 0)) }
        }
        let table = aligned(([header] + rows).map { $0.map(\.escaped) }) { $0 >= 4 }
        let body = zip(table, [nil] + nodes.map(\.service)).map { line, service in
            service == nil ? style.bold(line) : service == "inService" ? line : style.red(line)
        }
        let all = nodes.reduce(0) { $0 + $1.processes }
        return body + ["processes on all nodes: \(grouped(Int64(all)))"] + failures
    }

    private var failures: [String] {
        guard let failing, failing.total > 0 else { return [] }
        return ["", style.red("\(failing.total) failing; `phub why ID` says more")]
            + ProcessTable(failing.processes, style).lines
    }
}
