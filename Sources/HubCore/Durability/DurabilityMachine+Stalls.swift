// SPDX-License-Identifier: Apache-2.0

// Instances that cannot commit, and what they wait for.

extension DurabilityMachine {
    /// Sets a timer if the flow has turns to commit. A busy flow has one timer at a time.
    mutating func watchCommit(_ flow: inout Flow) {
        guard !flow.isWatched, flow.policy.hasState, !isCopied(flow.source.version, flow) else { return }
        flow.isWatched = true
        let since = now.advanced(by: flow.policy.interval)
        due.add(.commit(flow.id, turns: flow.source.version, since: since), at: now.advanced(by: Limits.stallCheck))
    }

    mutating func checkCommit(of turns: UInt64, since: Instant, _ flow: inout Flow) {
        guard !isCopied(turns, flow) else { return (flow.isWatched, stalled[flow.id]) = (false, nil) }
        if since.duration(to: now) >= Limits.stall { stalled[flow.id] = since }
        due.add(.commit(flow.id, turns: turns, since: since), at: max(now, since).advanced(by: Limits.stallCheck))
    }

    /// The children that have been unable to commit, in no order.
    package var stalledChildren: [ChildID] { stalled.keys.compactMap { flows[$0]?.child.id } }

    package func stalls(of children: [ChildID]) -> [Stall] {
        children.compactMap { child in
            guard let id = current[child], let since = stalled[id], let flow = flows[id] else { return nil }
            return Stall(child: child, work: .commit, since: since, awaited: awaited(by: flow))
        }
    }

    private func awaited(by flow: Flow) -> String {
        guard placement.hasQuorum else { return ViewDoubt.noQuorum.awaited }
        if case .outranked = flow.standing { return "a new epoch, or the end of a later instance" }
        if flow.standing == .outdated { return "its restart from a later state" }
        if let unsavable = flow.unsavable, unsavable.turns != nil {
            return "a state that can be saved: \(unsavable.why)"
        }
        let lagging = flow.source.lagging
        if let fence = flow.fence.flatMap({ fences.open[$0] }),
            flow.standing != .serving || lagging.contains(where: { !isReached($0, flow.reach) })
        {
            return awaited(by: fence)
        }
        if !lagging.isEmpty {
            return lagging.map { $0 == node ? "the store" : "its copy on \($0)" }.joined(separator: " and ")
        }
        return flow.isShort ? "another member to hold a copy" : "a snapshot of its state"
    }
}
