// SPDX-License-Identifier: Apache-2.0

package import HubCore

// Diagnostics for operators: whether this node can serve a hub, and where the hub's processes belong.

extension Node {
    package var hubs: [Hub] { components.all.compactMap { ($0 as? HubRuntime).map { Hub($0, on: self) } } }
}

extension Hub {
    /// Whether this node knows what the hub runs on all members.
    package var isInformed: Bool { runtime.isInformed }

    /// Whether this node has left its processes to the other members, because it cannot save while a majority can.
    package var hasSteppedAside: Bool { runtime.hasSteppedAside }

    /// Why this node hosts nothing, if its store or its clock is wrong.
    package var misconfiguration: String? { runtime.handler.fitness.misconfiguration?.text }

    /// Why this node has no quorum; `nil` if it has one.
    package var quorumRefusal: String? {
        isInformed && !isPartitioned ? nil : runtime.driver.inspect { $0.quorumRefusal }
    }

    /// The store's error when this node last requested the quorum votes that a shared store holds, or else when the hub
    /// first read its store.
    var storeFault: String? { runtime.handler.votes?.fault ?? runtime.recallFault }

    /// Whether votes in the shared store decide which side of a partition serves. The cluster then has no set size.
    package var countsVotes: Bool { runtime.driver.inspect { $0.countsVotes } }

    /// Returns once lookups find the child, or no member runs it.
    ///
    /// - Throws: ``HubError/Code/partitioned`` if the members cannot be asked.
    package func search(_ id: ChildID) async throws(HubError) { try await runtime.search(id) }

    /// Whether a child's restart begins from its arguments, because nothing keeps its state. `nil` if this node does
    /// not know the child or its kind.
    package func startsOver(_ id: ChildID, isFresh: Bool = false) -> Bool? {
        guard let kind = knownChild(id).flatMap({ node.calls.kinds.plan(of: $0.kind) }) else { return nil }
        if !isFresh { return kind.handover == nil }
        // The state survives if it is saved in a store, or replicated to at least one other node.
        if kind.handover != nil, runtime.storage != nil { return false }
        return kind.replication == nil || runtime.replicas(of: id).count < 2
    }
}

extension Hub {
    /// The node that the hub's rules currently assign to a child; `nil` if the child stays where it is.
    package func home(of id: ChildID) -> NodeName? { runtime.home(of: id) }

    package var isHashed: Bool { runtime.isHashed }

    /// The root that places a child; `nil` if the child has no parent, or while a member runs 1.6.
    package func root(of id: ChildID) -> ChildID? {
        runtime.driver.inspect { $0.placesByRoots ? $0.registry.ancestors(of: id).last : nil }
    }

    /// What keeps a child from having a node to run on, in words that follow "waits for".
    package func awaitedForPlacement(by id: ChildID) -> String? {
        let now = Clock.elapsed()
        return runtime.driver.inspect { $0.awaitedForPlacement(by: id, at: now) }
    }
}
