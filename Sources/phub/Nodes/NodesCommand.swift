// SPDX-License-Identifier: Apache-2.0

internal import ArgumentParser
internal import Foundation
internal import HubAdmin
internal import NIOHTTP1
internal import ProcessHub
internal import phubSupport

/// Shows the nodes of local clusters, based on their status files.
struct NodesCommand: AsyncParsableCommand {
    static let configuration = CommandConfiguration(
        commandName: "nodes",
        abstract: "Shows the cluster's members, from the status files of this machine's nodes.",
        discussion: """
            Reads the status file that each node writes, without querying any node. Exits with 0 if the nodes of each \
            cluster shown see the same members, and with 1 if they differ.

            With --url or --via it queries that one node instead, and shows the members that it sees.

            If there is no status file, it tries the HTTP API of a node on this machine, except with --json.
            """)

    @Flag(help: "Keeps running and shows changes.") var watch = false
    @OptionGroup var admin: AdminOptions

    private var json: Bool { admin.json }
    private var place: DirectoryOptions { admin.place }

    func run() async throws {
        var screen = Screen()
        guard watch else {
            let (lines, isAgreed) = try await poll(screen.style)
            screen.say(lines.joined(separator: "\n"))
            if !isAgreed { throw ExitCode(1) }
            return
        }
        var shown: [String]?
        while true {
            let lines = try await poll(screen.style).lines
            if lines != shown {
                if json { screen.say(lines.joined(separator: "\n")) } else { screen.refresh(lines) }
                shown = lines
            }
            try await Task.sleep(for: .milliseconds(200))
        }
    }

    /// Returns the lines to print, and whether all nodes see the same members. A single node's answer counts as agreed.
    private func poll(_ style: TextStyle) async throws -> (lines: [String], isAgreed: Bool) {
        guard admin.url == nil, admin.via == nil else { return (try await ask(style), true) }
        let surveys = Survey.all(Survey.Voice.all(in: place.directory))
            .filter { admin.cluster == nil || $0.cluster == admin.cluster }
        // A node that a program creates itself keeps no status file by default, but may serve the API.
        if surveys.isEmpty, !json, let lines = try? await ask(style) { return (lines, true) }
        return (try lines(surveys, style), surveys.allSatisfy(\.isAgreed))
    }

    private func ask(_ style: TextStyle) async throws -> [String] {
        let data = try await admin.client().ask(.GET, ["v1", "nodes"])
        if json { return [String(decoding: data, as: UTF8.self)] }
        let answer = try AdminClient.decode(NodesAnswer.self, from: data)
        return TopTable(nodes: answer.nodes, dead: answer.dead ?? [], style: style).lines
            + answer.nodes.compactMap { NodesTable.line(of: $0.name, labels: $0.labels ?? [:]) }
    }

    private func lines(_ surveys: [Survey], _ style: TextStyle) throws -> [String] {
        if json {
            let encoder = JSONEncoder()
            encoder.outputFormatting = [.sortedKeys, .withoutEscapingSlashes]
            return [String(decoding: try encoder.encode(surveys), as: UTF8.self)]
        }
        guard surveys.isEmpty else { return surveys.flatMap { NodesTable(survey: $0, style: style).lines } }
        let others = Set(place.directory.statuses().map(\.cluster)).sorted().joined(separator: ", ")
        guard let cluster = admin.cluster, !others.isEmpty else {
            return ["no node has a status file in \(place.directory.path)"]
        }
        return ["no node of the cluster \(cluster) runs on this machine; there are nodes of \(others)".escaped]
    }
}

/// Renders a `Survey`, the combined status files of one cluster, escaping unprintable characters in names and zones.
struct NodesTable {
    let survey: Survey
    let style: TextStyle

    private static let header = [
        "node", "state", "incarnation", "address", "process", "zone", "version", "hubs", "in the view of",
    ]

    var lines: [String] {
        let voices = Set(survey.rows.flatMap(\.seenBy)).count
        let table = aligned([Self.header] + survey.rows.map { cells($0, voices) })
        let rows = zip(table, [nil] + survey.rows.map(\.state)).map { line, state in
            switch state {
            case nil: style.bold(line)
            case "serving"?, "alive"?: line
            default: style.red(line)
            }
        }
        let labels = survey.rows.compactMap { Self.line(of: $0.name, labels: $0.labels) }
        return [style.bold("cluster \(survey.cluster)".escaped)] + rows + labels + verdict
    }

    /// A node's labels, except for the version, which has a column. `nil` if there are no others.
    static func line(of node: String, labels: [String: String]) -> String? {
        let pairs = labels.filter { $0.key != "version" }.map { "\($0)=\($1)" }.sorted()
        return pairs.isEmpty ? nil : "labels of \(node): \(pairs.joined(separator: ", "))".escaped
    }

    /// One node's row. `voices` is the number of nodes that report a list of members.
    private func cells(_ row: Survey.Row, _ voices: Int) -> [String] {
        let seen =
            row.seenBy.isEmpty ? "nobody" : row.seenBy.count == voices ? "all" : row.seenBy.joined(separator: ", ")
        let state = row.state + (row.isDraining ? ", draining" : row.isCordoned ? ", cordoned" : "")
        let process: String? = row.process.map { "\($0)" }
        let hubs: String? = row.hubs.isEmpty ? nil : row.hubs.joined(separator: ", ")
        let texts: [String?] = [
            row.name, state, row.incarnation, row.address, process, row.zone, row.version, hubs, seen,
        ]
        return texts.map { ($0 ?? "-").escaped }
    }

    private var verdict: [String] {
        if survey.isAgreed, let view = survey.opinions.first {
            return [style.green("one view: \(view.members.joined(separator: ", "))".escaped)]
        }
        guard !survey.opinions.isEmpty || !survey.others.isEmpty else { return [style.red("no node of it runs here")] }
        let views = survey.opinions.map { opinion in
            "  \(opinion.nodes.joined(separator: ", ")): \(opinion.members.joined(separator: ", "))".escaped
        }
        return [style.red("no agreed view")] + views + survey.others.map { "  \($0)".escaped }
    }
}
