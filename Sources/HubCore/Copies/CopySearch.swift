// SPDX-License-Identifier: Apache-2.0

/// Looks for the best copy of a child that begins after its host was lost, or after it failed: every member is asked, for any
/// of them may have the newest.
package struct CopySearch: Hashable, Sendable {
    private var unheard: Set<NodeName>
    /// Also what is left of a stop.
    private var latest: FoundCopy?
    /// Nobody who was asked left without a word.
    package private(set) var isComplete = true
    /// Copies of before count for nothing: the child was stopped since, and started anew.
    private let since: Stamp
    private var givenUp = 0

    package init(asking nodes: Set<NodeName>, since: Stamp) {
        unheard = nodes
        self.since = since
    }

    /// The newest that holds a state; `nil` also if the child was stopped after it.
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

    /// Who is no member any more will not answer.
    package mutating func see(_ members: Set<NodeName>) {
        if !unheard.isSubset(of: members) { isComplete = false }
        unheard.formIntersection(members)
    }

    /// Whether the newest state may be on silent members alone, so that starting the child could overwrite it.
    ///
    /// - Parameter isReplicated: every stored state is believed to be on two current members.
    package func isInconclusive(isReplicated: Bool) -> Bool { silent > (isReplicated || latest != nil ? 1 : 0) }

    /// Nobody waits any longer.
    package mutating func giveUp() {
        if !unheard.isEmpty { isComplete = false }
        givenUp += unheard.count
        unheard = []
    }
}
