// SPDX-License-Identifier: Apache-2.0

/// The start of a node with a release, which is its label `version`. It is part of a ``NodeReport``.
package struct ReleaseStart: Codable, Hashable, Sendable {
    package var release: String
    package var node: String
    package var time: Int64

    /// The last starts that had another release than the start before, oldest first.
    static func changes(among starts: [ReleaseStart]) -> [ReleaseStart] {
        var changes: [ReleaseStart] = []
        for start in starts.sorted(by: { ($0.time, $0.node) < ($1.time, $1.node) }) {
            if start.release != changes.last?.release { changes.append(start) }
        }
        return changes.suffix(ObservationLimits.releases)
    }

    /// Oldest first. A rollback is a deploy too, and the first start of a cluster is none.
    package static func deploys(among starts: [ReleaseStart]) -> [PastEvent] {
        changes(among: starts).dropFirst().map {
            PastEvent(sort: PastEvent.Sort.deployed.rawValue, time: $0.time, node: $0.node, detail: $0.release)
        }
    }
}
