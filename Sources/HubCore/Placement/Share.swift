// SPDX-License-Identifier: Apache-2.0

/// The ids that hash to a node among these candidates. Only they may run there without being listed.
package struct Share: Hashable, Sendable {
    /// With only their names and weights.
    package let candidates: [PlacementView.Candidate]
    private let table: RendezvousTable

    package static let empty = Share([])

    package init(_ candidates: [PlacementView.Candidate]) {
        self.candidates = candidates.map { PlacementView.Candidate(name: $0.name, weight: $0.weight) }
        table = RendezvousTable(PlacementView(version: 0, node: "", members: candidates))
    }

    package func owner(ofHash hash: UInt64) -> NodeName? { table.owner(ofHash: hash).map { candidates[$0].name } }

    package func hash(into hasher: inout Hasher) { hasher.combine(candidates) }
}

/// A node's share. The sender has listed all that it may not keep, by this share and by the receiver's.
package struct ShareNews: Hashable, Sendable {
    package var share: Share
    /// Rises with each of the sender's shares.
    package var stamp: Stamp
    /// The stamp of the receiver's share that the sender has obeyed.
    package var heard: Stamp
    /// The news counts once the receiver has the sender's slice up to this number.
    package var slice: UInt64
    package var wantsAnswer: Bool

    package init(_ share: Share, stamp: Stamp, heard: Stamp, slice: UInt64, wantsAnswer: Bool) {
        (self.share, self.stamp, self.heard, self.slice, self.wantsAnswer) = (share, stamp, heard, slice, wantsAnswer)
    }
}
