// SPDX-License-Identifier: Apache-2.0

public import HubCore

/// What this node knows. Nothing here touches the network, and only ``whenReady()`` waits.
extension Hub {
    /// Waits until this node runs and knows what the hub runs on all members: from then on lookups and lists show it.
    ///
    /// Calls and operations need not wait for that: they do so by themselves, within their deadlines. The closure of
    /// ``Node/run(_:)`` begins when all hubs of the node are ready.
    ///
    /// - Throws: ``HubError``: ``HubError/Code/nodeStopped`` if the node has left, or could not run;
    ///   ``HubError/Code/cancelled`` if the task is cancelled.
    public func whenReady() async throws(HubError) { try await runtime.whenReady() }

    /// Where a child runs, of which kind it is, its tags and metadata; `nil` if none of this id is desired, as far as
    /// this node knows.
    ///
    /// A start that was awaited on this node is seen; what others did arrives within moments.
    public func lookup(_ id: ChildID) -> RegistryEntry? {
        node.calls.table.listing(ProcessID(hub: self.id, child: id))
    }

    /// Every child that is desired, in no order.
    public func children() -> [RegistryEntry] {
        node.calls.table.listings(of: id)
    }

    /// The children that run on a node, in no order: `hub.children(on: hub.node.name)` are those of this one.
    public func children(on node: NodeName) -> [RegistryEntry] {
        self.node.calls.table.listings(of: id, on: node)
    }

    /// The children that carry a tag, in no order; takes as long as they are many, however many there are without it.
    public func tagged(_ tag: String) -> [RegistryEntry] {
        node.calls.table.listings(of: id, tagged: tag)
    }

    /// The children whose metadata have all of these values, in no order: `hub.children(with: ["region": "eu"])`. Takes as long as
    /// those with metadata or tags are many.
    public func children(with metadata: [String: MetadataValue]) -> [RegistryEntry] {
        metadata.isEmpty ? children() : node.calls.table.listings(of: id, with: metadata)
    }

    /// What a child is made from: its arguments, policies and the nodes that were recorded for it; `nil` if none of this id is
    /// desired. `hub.specification(of: "cart-17")?.arguments(of: Cart.self)` gives the arguments as they were.
    ///
    /// This asks what decides in the hub, and not what calls read: for many children use ``children()``.
    public func specification(of id: ChildID) -> Child? { runtime.child(id) }

    /// Whether children of this node change places, because a member came or went. Nothing waits for that:
    /// ``HookKey/lockChanged`` tells when it begins and ends.
    public var isLocked: Bool { runtime.isLocked }

    /// The members that run this hub, as this node sees them, itself among them; sorted by name. Empty until it knows.
    public var members: [Member] { runtime.members }
}
