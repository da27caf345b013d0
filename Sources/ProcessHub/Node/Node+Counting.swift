// SPDX-License-Identifier: Apache-2.0

internal import HubCore

extension Node {
    /// Counts the cluster's processes by member and kind. Unlike ``childCounts``, it asks the members, and so includes
    /// the entities that are in no registry and that only their hosts know.
    package func countChildren() async -> ChildCounts {
        var counts = childCounts
        guard hubs.contains(where: \.runtime.hasUnregistered) else { return counts }
        for (member, kinds) in await gather(.counts) as [NodeName: [String: Int]] {
            counts.running[member] = Dictionary(kinds.map { (ProcessKind($0), $1) }) { first, _ in first }
        }
        return counts
    }

    /// Counts the processes that this node's registries list, on whichever member they run.
    package var childCounts: ChildCounts {
        var counts = ChildCounts()
        for hub in hubs {
            var own = ChildCounts()
            calls.table.tally(hub.id, into: &own)
            counts.add(own, of: hub)
        }
        return counts
    }
}
