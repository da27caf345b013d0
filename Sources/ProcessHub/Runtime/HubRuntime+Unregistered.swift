// SPDX-License-Identifier: Apache-2.0

internal import HubCore

// Finds unregistered entities. On a shared store there may be millions of entities, so a running one is normally only
// in its host's registry. A search for such an entity makes its host register it with all members.
extension HubRuntime {
    /// Whether the child may be running on another node without being in this node's registry.
    func mayRunUnregistered(_ child: ChildID) -> Bool { hasUnregistered && (isOfEntity(child) || child.isDrainer) }

    /// Makes the hosts register the running entities among these children. They stay registered until they sleep.
    func register(_ children: [ChildID]) async {
        let unseen = children.filter(mayRunUnregistered)
        if unseen.isEmpty { return }
        let (results, continuation) = AsyncStream<SearchResult>.makeStream()
        for child in unseen { search(child) { continuation.yield($0) } }
        for await _ in results.prefix(unseen.count) {}
    }
}
