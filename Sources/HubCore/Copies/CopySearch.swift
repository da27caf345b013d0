// SPDX-License-Identifier: Apache-2.0

/// Finds the best copy of a child that restarts after a failure or the loss of its host. Every member is asked, because
/// any of them may have the newest.
package struct CopySearch: Hashable, Sendable {
    private var unheard: Set<NodeName>
    /// May be a tombstone.
    private var latest: FoundCopy?
    /// `false` if a member left or timed out without replying.
    package private(set) var isComplete = true
    /// Older copies are ignored: the child has been stopped and started again since.
    private let since: Stamp
    private var givenUp = 0

    package init(asking nodes: Set<NodeName>, since: Stamp) {
        unheard = nodes
        self.since = since
    }

    /// The newest state; `nil` if there is none or the child was stopped after it.
    package var best: FoundCopy? { latest.flatMap { $0.hasState ? $0 : nil } }
    /// How many members have not answered, including those that were given up on.
    package var silent: Int { unheard.count + givenUp }
    package var isOver: Bool { unheard.isEmpty }
    package func awaits(_ node: NodeName) -> Bool { unheard.contains(node) }

    /// A node answered.
    ///
    /// - Parameter copy: `nil` if it has none.
    package mutating func heard(_ copy: FoundCopy?, from node: NodeName?) {
        if let node { unheard.remove(node) }
        guard let copy, copy.state.gate.epoch.stamp > since, latest.map(copy.isNewer) ?? true else { return }
        latest = copy
    }

    /// Stops waiting for nodes that are no longer members.
    package mutating func see(_ members: Set<NodeName>) {
        if !unheard.isSubset(of: members) { isComplete = false }
        unheard.formIntersection(members)
    }

    /// Whether the newest state of a sleeping child may be only on disks that cannot be read now.
    ///
    /// - Parameters:
    ///   - isOwnDiskSilent: this node's store failed.
    ///   - lost: how many members were lost so recently that their states have no new copies yet.
    ///   - isReplicated: every stored state is believed to be on two current members.
    package func mayMissSleeper(isOwnDiskSilent: Bool, lost: Int, isReplicated: Bool) -> Bool {
        let disks = silent + (isOwnDiskSilent ? 1 : 0)
        return disks + lost > 1 || (disks == 1 && !isReplicated)
    }

    /// The same for a child that was running, whose copies were kept up to date.
    ///
    /// - Parameter isHolder: its last host sent its states to this node. Any other disk may have an outdated one.
    package func mayMissState(lost: Int, isHolder: Bool) -> Bool {
        silent > (latest == nil ? 0 : 1) || (lost > 1 && !isHolder)
    }

    /// Stops waiting for all remaining members.
    package mutating func giveUp() {
        if !unheard.isEmpty { isComplete = false }
        givenUp += unheard.count
        unheard = []
    }
}
