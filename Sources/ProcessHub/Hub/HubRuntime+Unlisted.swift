// SPDX-License-Identifier: Apache-2.0

internal import HubCore
internal import Synchronization

// Finds the entities that only their hosts list.
extension HubRuntime {
    var hasUnlisted: Bool { handler.hasUnlisted.load(ordering: .relaxed) }

    /// Whether the id has the form of an entity's, and names no kind that is known to be something else.
    func isOfEntity(_ child: ChildID) -> Bool {
        guard !child.isSystem, let kind = child.entityName?.kind else { return false }
        return calls.kinds.plan(of: kind).map { $0.entity != nil } ?? hasUnlisted
    }

    func mayRunUnlisted(_ child: ChildID) -> Bool { hasUnlisted && (isOfEntity(child) || child.isHeir) }

    /// Has the hosts list those of the children that are awake, which they then are until they sleep.
    func list(_ children: [ChildID]) async {
        let unseen = children.filter(mayRunUnlisted)
        if unseen.isEmpty { return }
        let (results, continuation) = AsyncStream<SearchResult>.makeStream()
        for child in unseen { search(child) { continuation.yield($0) } }
        for await _ in results.prefix(unseen.count) {}
    }
}
