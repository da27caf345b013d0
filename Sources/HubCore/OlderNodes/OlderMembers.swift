// SPDX-License-Identifier: Apache-2.0

// This folder has what only nodes of 1.0 and 1.1 need, as have those of this name in `ProcessHub` and `HubTransport`.
// A release forms one cluster with the two before it. So what is for 1.0 can go in 1.3, and the rest in 1.4.

package enum OlderRelease: Equatable, Sendable {
    /// It has no heirs.
    case version1
    /// Its owners and requesters announce a stop, and it finds an unlisted process only by having it listed.
    case version1Point1
}

/// The peers that run an older release.
struct OlderMembers: Equatable, Sendable {
    var releases: [NodeName: OlderRelease] = [:]
    /// When a host of 1.1 has said that a child owes nothing, by the hash of the child's id.
    var settled: [UInt64: Instant] = [:]

    func contains(_ node: NodeName) -> Bool { !releases.isEmpty && releases[node] != nil }

    /// - Returns: whether this is news.
    mutating func see(_ node: NodeName, _ release: OlderRelease?) -> Bool {
        exchange(&releases[node], with: release) != release
    }
}
