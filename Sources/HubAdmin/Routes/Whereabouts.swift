// SPDX-License-Identifier: Apache-2.0

internal import ProcessHub

/// The response of `GET /v1/processes/{id}/why`: why a process runs on its node, or why it does not run.
package struct Whereabouts: Codable, Hashable, Sendable {
    package var id: String
    package var hub: String
    @Nullable package var node: String?
    package var state: ProcessState
    package var reason: Reason
    /// The node that the placement rules choose; null if the process stays wherever it is.
    @Nullable package var place: String?
    /// The nodes recorded for the process by a move, its start or the hub's distribution.
    package var recorded: [String]
    package var failures: Int
    /// The reason in plain words.
    package var why: String
    /// `why` without the sentences about failures, stalls and pending work.
    package var placement: String?
    /// The last failure, why the process may not run after a fatal error, and what it has long been waiting for.
    package var failure: ShownFailure?
    package var hasGivenUp: Bool?
    package var held: String?
    package var stalled: String?

    package enum Reason: String, Codable, Hashable, Sendable, CaseIterable {
        /// The node was chosen by hashing the id over the members that accept processes.
        case hashed
        /// Placed by a move, its start, its root or the hub's distribution.
        case placed
        /// Running, but due to move to another node.
        case moving
        /// Stays on its node, although the placement rules would not have started it there.
        case staying
        /// Not running because it failed. It will be retried, unless it has given up.
        case failing
        /// Not running at the moment.
        case waiting
        /// This side of a partition is not allowed to run processes.
        case partitioned
        /// Only in the store, until a call wakes it.
        case asleep
    }
}

extension Whereabouts {
    init(of process: ShownProcess, in hub: Hub) {
        let id = ChildID(process.id)
        let child = hub.specification(of: id)
        let requires = child?.requires ?? [:]
        let takers = hub.members.filter {
            $0.service == .inService && $0.traits.weight > 0 && $0.traits.labels.meet(requires)
        }
        let facts = Facts(
            id: process.id, node: process.node, place: hub.home(of: id)?.rawValue,
            recorded: child?.nodes.map(\.rawValue) ?? [], failures: process.failures,
            takers: takers.map(\.name.rawValue),
            isHashed: hub.isHashed, isPartitioned: hub.isPartitioned, isAsleep: process.state == .asleep,
            hasGivenUp: process.hasGivenUp == true, isQuarantined: process.isQuarantined == true,
            root: hub.root(of: id)?.rawValue, awaited: hub.awaitedForPlacement(by: id), requires: requires)
        self.init(
            id: process.id, hub: process.hub, node: process.node, state: process.state, reason: facts.reason,
            place: facts.place, recorded: facts.recorded, failures: facts.failures, why: facts.why)
        placement = facts.why
        failure = process.failure
        hasGivenUp = process.hasGivenUp
        held = process.held
        stalled = process.stalled
        if let trouble = process.trouble() {
            why = reason == .failing ? "\(process.id) is not running. \(trouble)" : "\(why) \(trouble)"
        }
        why = ([why] + (process.pending?.troubles ?? [])).joined(separator: " ")
    }

    /// The inputs from which the reason and its wording are derived.
    struct Facts: Hashable, Sendable {
        var id: String
        var node: String?
        var place: String?
        var recorded: [String] = []
        var failures = 0
        /// The members that accept processes, and have the labels that it requires.
        var takers: [String] = []
        /// Whether the hub places processes by hashing their ids.
        var isHashed = true
        var isPartitioned = false
        var isAsleep = false
        var hasGivenUp = false
        var isQuarantined = false
        /// The root of its tree, if that places it.
        var root: String?
        /// What keeps it from having a node to run on.
        var awaited: String?
        var requires: [String: String] = [:]
    }
}

extension Whereabouts.Facts {
    var reason: Whereabouts.Reason {
        if isAsleep { return .asleep }
        guard let node else {
            return isPartitioned ? .partitioned : failures > 0 || isQuarantined ? .failing : .waiting
        }
        guard let place else { return .staying }
        if place != node { return .moving }
        return recorded.contains(node) || !isHashed || root != nil ? .placed : .hashed
    }

    var why: String {
        let node = node ?? "no node"
        let target = place.map { " on \($0)" } ?? ""
        if let awaited, reason == .waiting || reason == .staying {
            return
                "\(id) \(reason == .waiting ? "is not running" : "still runs on \(node)"): it waits for \(awaited)."
        }
        if let root, reason == .placed { return "\(id) runs on \(node) because its root \(root) belongs there." }
        let members = requires.isEmpty ? "that take processes" : "with the labels \(requires.asLabels)"
        return switch reason {
        case .hashed:
            "\(id) runs on \(node): hashing its id over the members \(members) (\(list)) selects \(node). "
                + "It stays there until members join or leave, or it is moved."
        case .placed where isHashed:
            "\(id) runs on \(node) because it was moved there. It stays there until \(node) leaves or is drained."
        case .placed:
            "\(id) runs on \(node): its start, a move or the hub's distribution placed it there."
        case .moving: "\(id) runs on \(node) but belongs\(target): it moves there as soon as it can."
        case .staying: "\(id) runs on \(node) and stays there: no move is planned."
        case .failing where isQuarantined: "\(id) is not running: it is quarantined."
        case .failing where hasGivenUp: "\(id) is not running: it has given up, and waits for a restart."
        case .failing:
            "\(id) is not running: it failed \(failures) times in a row. It is retried\(target) after a delay that "
                + "grows with its failures, or at once by a restart."
        case .waiting where takers.isEmpty: "\(id) is not running: no member takes processes."
        case .waiting: "\(id) is not running at the moment: it is being started, moved or restarted\(target)."
        case .asleep: "\(id) is asleep: it is only in the store, and the next call wakes it."
        case .partitioned: "\(id) is not running here: this side of the split cluster may not run processes."
        }
    }

    private var list: String { takers.prefix(8).joined(separator: ", ") + (takers.count > 8 ? ", …" : "") }
}
