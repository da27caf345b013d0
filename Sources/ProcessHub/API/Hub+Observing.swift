// SPDX-License-Identifier: Apache-2.0

package import HubCore

// What the admin API shows about single processes: their failures, recent events and instances.

extension Hub {
    /// Returns a child's last failure, and what keeps it from making progress. Asks the node that hosts the child, or
    /// all members while it has no host.
    package func trouble(of id: ChildID) async -> (failure: ProcessFailure?, stall: ProcessStall?) {
        let inquiry = Inquiry.past(ProcessID(hub: self.id, child: id), hasEvents: false)
        if let host = nodeWithInstance(of: id) {
            let past = try? await node.ask(host, inquiry) as ProcessPast
            return (past?.failure, past?.stall)
        }
        let answers: [NodeName: ProcessPast] = await node.gather(inquiry)
        let failure = answers.values.compactMap(\.failure).max { $0.time < $1.time }
        return (failure, answers.values.compactMap(\.stall).max { $0.seconds < $1.seconds })
    }

    /// The recent events that the members remember about a child, grouped by node.
    package func history(of id: ChildID) async -> [PastEvent] {
        let answers: [NodeName: ProcessPast] = await node.gather(
            .past(ProcessID(hub: self.id, child: id), hasEvents: true))
        return answers.values.flatMap(\.events)
    }

    /// Returns the processes whose timers are due soonest, whether they run or sleep in the store. Wakes none of them.
    package func nextDue() async -> [ChildID] {
        let answers: [NodeName: [String: UInt64]] = await node.gather(.due(id))
        let times = answers.values.reduce(into: [String: UInt64]()) { $0.merge($1, uniquingKeysWith: min) }
        let ids = times.sorted { ($0.value, $0.key) < ($1.value, $1.key) }.map { ChildID($0.key) }
        return Array(ids.filter { !$0.isSystem }.prefix(ObservationLimits.dueProcesses))
    }

    /// Adds an operator's edit of a state to this node's recent events. `token` names the operator's API token.
    package func noteEdit(of child: ChildID, by token: String?) {
        node.calls.observatory.noteEdit(of: child, in: id, by: token)
    }

    /// Returns why a child may not run after its code has crashed a node: a quarantine, or else a back-off.
    package func penalty(of id: ChildID, _ kind: ProcessKind) -> (reason: String, isQuarantine: Bool)? {
        let entry = knownChild(id)
        if let quarantine = entry?.quarantine { return (quarantine.reason, true) }
        // A quarantine on this node does not apply to a child that runs on another release.
        guard let own = runtime.calls.penalties[self.id].penalty(of: id, kind),
            own.cause == .backoff || entry?.host == nil
        else { return nil }
        return (own.reason, own.cause != .backoff)
    }

    /// The nodes that have an instance of a child, starting with the one that receives calls.
    package func instances(of id: ChildID) -> [(node: NodeName, role: Role)] { runtime.replicas(of: id) }

    /// Returns up to `count` children that are down after a failure, without scanning the whole registry.
    package func failingChildren(atMost count: Int) -> [RegistryEntry] {
        node.calls.table.failing(of: id, atMost: count)
    }

    package var partCount: Int { node.calls.table.partCount }

    /// One part of the children, so that a search need not hold all of them in memory at once.
    package func children(inPart part: Int) -> [RegistryEntry] {
        asShown(node.calls.table.registryEntries(of: id, inPart: part))
    }
}
