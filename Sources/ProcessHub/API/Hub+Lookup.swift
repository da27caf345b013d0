// SPDX-License-Identifier: Apache-2.0

public import HubCore

/// Local lookups of the hub's processes. A child is desired from its start until its stop, even while no instance of it
/// runs. None uses the network, and only ``whenReady()`` waits.
extension Hub {
    /// Waits until this node is running and its lookups and lists include the hub's children on all members.
    ///
    /// You need not call this before calls and operations: they wait automatically, within their deadlines. The closure
    /// of ``Node/run(_:)`` starts when all hubs of the node are ready.
    ///
    /// - Throws: ``HubError``: ``HubError/Code/nodeStopped`` if the node has left, or could not run;
    ///   ``HubError/Code/cancelled`` if the task is cancelled.
    public func whenReady() async throws(HubError) { try await runtime.whenReady() }

    /// Returns a child's location, kind, tags and metadata, or `nil` if this node knows no desired child with this id.
    ///
    /// A start awaited on this node is visible immediately. Changes made on other nodes appear after a short delay.
    /// An entity that runs on another node may be unknown here. ``locate(_:)`` asks the other nodes too.
    public func knownChild(_ id: ChildID) -> RegistryEntry? {
        node.calls.table.registryEntry(ProcessID(hub: self.id, child: id)).map(withActiveReplicas)?
            .shown(under: runtime.handler.traps.quarantinesOfMembers)
    }

    /// The node that has a child's instance, even if that only keeps the state of a quarantined child.
    func nodeWithInstance(of id: ChildID) -> NodeName? {
        node.calls.table.registryEntry(ProcessID(hub: self.id, child: id))?.host?.node
    }

    /// The desired children that this node knows, unordered.
    ///
    /// Entities that run on other nodes may be missing. ``allChildren()`` asks the other nodes too.
    public func knownChildren() -> [RegistryEntry] {
        asShown(node.calls.table.registryEntries(of: id))
    }

    /// Those of ``knownChildren()`` that run on a node. Use `hub.knownChildren(on: hub.node.name)` for the local ones.
    public func knownChildren(on node: NodeName) -> [RegistryEntry] {
        if runtime.mayHaveSeveralActive { return knownChildren().filter { $0.runs(on: node) } }
        return asShown(self.node.calls.table.registryEntries(of: id, on: node)).filter { $0.quarantine == nil }
    }

    /// Those of ``knownChildren()`` that have a tag, unordered. The cost is proportional to the number of matches.
    public func knownChildren(tagged tag: String) -> [RegistryEntry] {
        asShown(node.calls.table.registryEntries(of: id, tagged: tag))
    }

    /// Those of ``knownChildren()`` that were started with this parent, unordered. The cost is proportional to their
    /// number.
    public func knownChildren(of parent: ChildID) -> [RegistryEntry] {
        asShown(node.calls.table.registryEntries(of: id, under: parent))
    }

    /// Those of ``knownChildren()`` whose metadata contains all of these values, such as `["region": "eu"]`.
    ///
    /// The cost is proportional to the number of children that have the rarest of these values.
    public func knownChildren(with metadata: [String: MetadataValue]) -> [RegistryEntry] {
        metadata.isEmpty ? knownChildren() : asShown(node.calls.table.registryEntries(of: id, with: metadata))
    }

    /// Returns a child's arguments, policies and recorded nodes, or `nil` if no child with this id is desired.
    /// `hub.specification(of: "cart-17")?.arguments(of: Cart.self)` decodes the original arguments.
    ///
    /// This queries the hub's state machine instead of the lookup table. For many children, use ``knownChildren()``.
    public func specification(of id: ChildID) -> Child? {
        var child = runtime.child(id)
        child?.link?.start = .zero  // So that it equals the child that was started.
        return child
    }

    /// Whether this node's children are being redistributed because a member joined or left. This blocks no operation.
    /// ``HookKey/lockChanged`` reports each change.
    public var isRedistributing: Bool { runtime.isRedistributing }

    /// The members that run this hub, including this node, sorted by name. Empty until this node has a membership view.
    public var members: [Member] { runtime.members }

    /// The entries as users see them: with their active replicas and quarantines, and without system processes.
    func asShown(_ entries: consuming [RegistryEntry]) -> [RegistryEntry] {
        var shown = entries
        shown.removeAll { $0.kind.isSystem }
        if runtime.mayHaveSeveralActive { shown = shown.map(withActiveReplicas) }
        let quarantines = runtime.handler.traps.quarantinesOfMembers
        return quarantines.isEmpty ? shown : shown.map { $0.shown(under: quarantines) }
    }

    private func withActiveReplicas(_ entry: RegistryEntry) -> RegistryEntry {
        guard runtime.mayHaveSeveralActive, let host = entry.host else { return entry }
        var all = entry
        all.others += runtime.activeReplicas(of: entry.id, besides: host).filter { !entry.runs(on: $0.node) }
        return all
    }
}
