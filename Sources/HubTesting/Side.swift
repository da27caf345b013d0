// SPDX-License-Identifier: Apache-2.0

internal import HubCore
internal import ProcessHub

/// One side of a partition in a test cluster: nodes that reach each other. Its checks describe why the side has not
/// *settled* yet, that is, agreed on its members and on where each process runs.
struct Side {
    private(set) var nodes: [TestNode]

    /// Paused nodes are on no side.
    static func all(of nodes: [TestNode], _ network: TestNetwork) -> [Side] {
        var sides: [Side] = []
        for node in nodes where node.phase != .paused {
            if let index = sides.firstIndex(where: { network.connects($0.nodes[0].name, node.name) }) {
                sides[index].nodes.append(node)
            } else {
                sides.append(Side(nodes: [node]))
            }
        }
        return sides
    }

    // MARK: Members

    /// Describes how the nodes' membership views differ. Returns `nil` if each view lists exactly this side's nodes,
    /// with the details that each of them reports about itself.
    func disagreement(on hub: HubID) -> String? {
        var members: [Member] = []
        for node in nodes {
            guard node.phase == .running else { return "node \(node.name) is \(node.phase)" }
            guard let view = node.node.view, view.status == .serving, let own = view[node.name],
                own.incarnation == node.node.incarnation, own.hubs.contains(hub) == (node.hub != nil)
            else { return "node \(node.name) or its hub has not joined" }
            members.append(own)
        }
        for node in nodes {
            let seen = node.node.members
            guard seen.elementsEqual(members, by: Self.isSame) else {
                return "node \(node.name) sees \(seen.map(\.name)), and not all of \(members.map(\.name)) as they are"
            }
            if let peer = nodes.first(where: { $0 !== node && !node.node.isLinked(to: $0.name) }) {
                return "node \(node.name) is not connected to \(peer.name)"
            }
        }
        return nil
    }

    private static func isSame(_ one: Member, _ other: Member) -> Bool {
        (one.name, one.incarnation, one.hubs, one.service) == (other.name, other.incarnation, other.hubs, other.service)
    }

    // MARK: Processes

    /// What is still in progress; `nil` if every process that can run has one instance, where it belongs, and every
    /// node knows that.
    var unfinishedWork: String? {
        let hubs = nodes.compactMap(\.hub)
        for hub in hubs {
            if let work = hub.unfinishedWork { return "on node \(hub.node.name), \(work)" }
        }
        guard let first = hubs.first else { return nil }
        if hubs.contains(where: { $0.isPartitioned != first.isPartitioned }) { return "the nodes differ on the quorum" }
        if first.isPartitioned { return nil }
        let children = first.childrenAndSystemProcesses.sorted { $0.id < $1.id }
        let hosts = Self.hosts(of: children)
        if let other = hubs.dropFirst().first(where: { Self.hosts(of: $0.childrenAndSystemProcesses) != hosts }) {
            return "nodes \(first.node.name) and \(other.node.name) list different processes or hosts"
        }
        return children.firstValue { child in unfinishedWork(of: child).map { "\(child.id) \($0)" } }
    }

    private static func hosts(of children: [RegistryEntry]) -> [ChildID: ChildHost?] {
        Dictionary(children.map { ($0.id, $0.host) }) { first, _ in first }
    }

    /// Describes why one process has not settled; `nil` if it has.
    private func unfinishedWork(of child: RegistryEntry) -> String? {
        let running = nodes.filter { $0.runs(child.id) }
        guard let registered = child.host else {
            let named = nodes.firstValue { $0.hub?.specification(of: child.id) }?.nodes ?? []
            let canRun = nodes.contains { node in
                guard node.takesProcesses, let hub = node.hub, hub.kinds.contains(child.kind) else { return false }
                return hub.isHashed || named.isEmpty || named.contains(node.name)
            }
            // A process without a host counts as settled if it keeps failing, or if no node can run it.
            let waitsForNode = nodes.contains { $0.hub?.awaitedForPlacement(by: child.id) != nil }
            return running.isEmpty && (child.failures > 0 || !canRun || waitsForNode) ? nil : "has no host"
        }
        guard running.count == 1, let host = running.first, let hub = host.hub, host.name == registered.node,
            hub.epoch(ofInstance: child.id) == registered.epoch
        else { return "is listed on \(registered.node), and runs on \(running.map(\.name))" }
        if let home = hub.home(of: child.id), home != host.name, willMove(child, from: host, to: home) {
            return "has not moved to \(home)"
        }
        let unready = hub.standbyNodes(of: child.id).first { name in
            nodes.first { $0.name == name }?.hub?.hasStandby(of: child.id) == false
        }
        return unready.map { "has no replica on \($0)" }
    }

    /// Returns whether the hub will move the process without delay to `home`, the node that its rules assign it to.
    private func willMove(_ child: RegistryEntry, from host: TestNode, to home: NodeName) -> Bool {
        guard host.takesProcesses, host.hub?.defersMoves(child.id) != true, let target = host.node.view?[home] else {
            return false
        }
        let moving = MovingChild(
            id: child.id, kind: child.kind, metadata: child.metadata, tags: child.tags,
            handsOver: host.hub?.type(of: child.kind) is any Handover.Type)
        return host.migration?.plan(moving, to: target, because: .ownerChanged).wait == nil
    }
}

extension Sequence {
    /// The first result that is not `nil`. A lazy `compactMap` would ask twice, and trap if the answer has changed.
    func firstValue<Value>(_ transform: (Element) -> Value?) -> Value? {
        for element in self {
            if let value = transform(element) { return value }
        }
        return nil
    }
}
