// SPDX-License-Identifier: Apache-2.0

internal import ProcessHub

/// Combines the status files that one cluster's nodes on this machine write, for `phub nodes`. It shows whether the
/// nodes agree on the view.
struct Survey: Hashable, Sendable, Codable {
    /// A node's status file and the condition of its process.
    struct Voice: Hashable, Sendable {
        enum Condition: String, Hashable, Sendable, Codable {
            /// The node is running and its status is current.
            case speaking
            /// The process is stopped or stalled, so its status may be stale.
            case stopped
            /// Its process is gone and left the file behind.
            case gone
        }

        let status: NodeStatus
        let condition: Condition
    }

    struct Row: Hashable, Sendable, Codable {
        let name: String
        /// What the node says of itself, such as `serving`, if its status is current, or else what the others say of
        /// it.
        let state: String
        let incarnation: String
        let address: String?
        let process: Int32?
        let hubs: [String]
        let zone: String?
        /// The node's label `version`.
        let version: String?
        let labels: [String: String]
        let isCordoned: Bool
        /// Whether the node is being drained or has been, and keeps running.
        let isDraining: Bool
        /// The running nodes whose view includes this node.
        let seenBy: [String]
    }

    /// A view, and the nodes that have it.
    struct Opinion: Hashable, Sendable, Codable {
        let members: [String]
        let nodes: [String]
    }

    let cluster: String
    let rows: [Row]
    /// The distinct views of the serving nodes, most common first.
    let opinions: [Opinion]
    /// Running nodes that are not serving, each with its state.
    let others: [String]

    /// Whether all running nodes are serving and see the same members.
    var isAgreed: Bool { opinions.count == 1 && others.isEmpty }
}

extension Survey {
    init(of cluster: String, _ voices: [Voice]) {
        let speaking = voices.filter { $0.condition == .speaking }.map(\.status)
        self.cluster = cluster
        rows = Self.names(voices).map { Row($0, voices, speaking) }
        let serving = speaking.filter { $0.standing == "serving" }
        // Views with different incarnations (runs of a node) differ, even if the names match. `damped` is ignored: it
        // is one node's temporary decision to distrust a member that keeps leaving and rejoining.
        let views = Dictionary(grouping: serving) { status in
            (status.view?.members ?? []).map { member in
                [member.name, member.incarnation, member.service == "damped" ? "inService" : member.service]
            }
        }
        opinions = views.map { view, voices in
            Opinion(
                members: view.map { Self.shown($0[0], $0[1], service: $0[2], withIncarnation: views.count > 1) },
                nodes: voices.map(\.node).sorted())
        }
        .sorted { ($1.nodes.count, $0.members.joined()) < ($0.nodes.count, $1.members.joined()) }
        others = speaking.filter { $0.standing != "serving" }.map { "\($0.node) is \($0.standing)" }.sorted()
    }

    static func all(_ voices: [Voice]) -> [Survey] {
        Dictionary(grouping: voices, by: \.status.cluster).sorted { $0.key < $1.key }
            .map { Survey(of: $0.key, $0.value) }
    }

    private static func shown(_ name: String, _ incarnation: String, service: String, withIncarnation: Bool) -> String {
        let notes = (withIncarnation ? [incarnation] : []) + (service == "inService" ? [] : [service])
        return notes.isEmpty ? name : "\(name) (\(notes.joined(separator: ", ")))"
    }

    private static func names(_ voices: [Voice]) -> [String] {
        var names: Set<String> = []
        for voice in voices {
            names.insert(voice.status.node)
            guard voice.condition == .speaking else { continue }
            names.formUnion(voice.status.roster.map(\.member.name))
            names.formUnion((voice.status.view?.members ?? []).map(\.name))
        }
        return names.sorted()
    }
}

extension Survey.Row {
    fileprivate init(_ name: String, _ voices: [Survey.Voice], _ speaking: [NodeStatus]) {
        // A name may have several files, from a dead process and from its successor.
        let own =
            voices.filter { $0.status.node == name }
            .sorted { ($0.condition.rank, $1.status.written) < ($1.condition.rank, $0.status.written) }.first
        // What the running nodes report about this one. `person` is the first such description.
        let said = speaking.flatMap { status in status.roster.filter { $0.member.name == name } }
        let person = said.map(\.member).first
        self.name = name
        state = Self.state(own, said.map(\.state))
        // Prefer the node's current status, then the others' reports, then its outdated file.
        incarnation =
            own.flatMap { $0.condition == .speaking ? $0.status.incarnation : nil } ?? person?.incarnation ?? own?
            .status.incarnation ?? ""
        address = own?.status.address ?? person?.address
        process = own?.condition == .gone ? nil : own?.status.process
        hubs = person?.hubs ?? []
        zone = person?.zone
        labels = (said.map(\.member).first { [incarnation] in $0.incarnation == incarnation })?.labels ?? [:]
        version = labels["version"]
        isCordoned = person?.isCordoned == true
        isDraining = person?.service == "draining" && state == "serving"
        seenBy = speaking.filter { $0.view?.members.contains { $0.name == name } == true }.map(\.node).sorted()
    }

    private static func state(_ own: Survey.Voice?, _ said: [String]) -> String {
        if let own, own.condition == .speaking { return own.status.standing }
        let opinions = Set(said).sorted().joined(separator: "/")
        switch own?.condition {
        case .stopped: return opinions.isEmpty ? "stopped" : "stopped, \(opinions)"
        case .gone: return opinions.isEmpty ? "gone" : opinions
        default: return opinions
        }
    }
}

extension Survey.Voice.Condition {
    /// The precedence among files for the same node; the lowest wins.
    fileprivate var rank: Int {
        switch self {
        case .speaking: 0
        case .stopped: 1
        case .gone: 2
        }
    }
}
