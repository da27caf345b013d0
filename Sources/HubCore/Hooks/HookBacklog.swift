// SPDX-License-Identifier: Apache-2.0

/// The calls of hooks that wait for their turn. They run in the order of their events, but once the backlog is
/// ``Limits/hookLag`` behind, the cluster's events go first, so that a flood of others cannot keep them from running.
package struct HookBacklog<Call: Sendable>: Sendable {
    private typealias Entry = (call: Call, number: UInt64, since: Instant)

    private var ofCluster = ChunkedQueue<Entry>()
    private var others = ChunkedQueue<Entry>()
    /// The number of the latest call. The first has 1.
    package private(set) var lastNumber: UInt64 = 0

    package init() {}

    /// The number of the oldest call that waits.
    package var firstNumber: UInt64 { min(ofCluster.first?.number ?? .max, others.first?.number ?? .max) }

    /// Adds the calls for one event of a key.
    ///
    /// - Returns: `false` if there is no room for them.
    package mutating func add(_ calls: [Call], of key: String, at now: Instant) -> Bool {
        let isOfCluster = clusterKeys.contains(key)
        guard (isOfCluster ? ofCluster.count : others.count) < Limits.waitingHooks else { return false }
        for call in calls {
            lastNumber += 1
            if isOfCluster { ofCluster.append((call, lastNumber, now)) } else { others.append((call, lastNumber, now)) }
        }
        return true
    }

    package mutating func next(at now: Instant) -> (call: Call, number: UInt64)? {
        let isBehind = others.first.map { $0.since.duration(to: now) >= Limits.hookLag } ?? true
        let isClusterNext = ofCluster.first.map { isBehind || $0.number == firstNumber } ?? false
        return (isClusterNext ? ofCluster.popFirst() : others.popFirst()).map { ($0.call, $0.number) }
    }

    /// Removes and returns the calls that `drops` selects. It is also told whether the event is the cluster's.
    package mutating func drop(where drops: (Call, _ isOfCluster: Bool) -> Bool) -> [Call] {
        func drop(from queue: inout ChunkedQueue<Entry>, isOfCluster: Bool) -> [Call] {
            var dropped: [Call] = []
            for _ in 0..<queue.count {
                guard let entry = queue.popFirst() else { break }
                if drops(entry.call, isOfCluster) { dropped.append(entry.call) } else { queue.append(entry) }
            }
            return dropped
        }
        return drop(from: &ofCluster, isOfCluster: true) + drop(from: &others, isOfCluster: false)
    }
}

/// The keys of the cluster's events. These are rare, however many processes there are.
private let clusterKeys: Set<String> = [
    HookKey.preClusterJoin.name, HookKey.postClusterJoin.name, HookKey.preClusterLeave.name,
    HookKey.postClusterLeave.name, HookKey.preNodesRedistribution.name, HookKey.postNodesRedistribution.name,
    HookKey.lockChanged.name, HookKey.partitionChanged.name, HookKey.processTrapped.name,
    HookKey.quarantineBegan.name, HookKey.hubShutdown.name,
]
