// SPDX-License-Identifier: Apache-2.0

internal import HubCore
internal import HubWire
internal import Synchronization

// Tells a node of 1.0 from an older one, which is refused. Their hellos are alike: neither names a feature. But 1.0
// answers every inquiry, and older nodes drop it. Until the answer comes, this node knows nothing of the connection.
//
// Once 1.0 is refused too, a hello without `Features.systemProcesses` is reason enough.

/// A connection whose peer has yet to show that it runs 1.0.
struct ReleaseCheck {
    let greeting: Greeting
    /// The frames that have come meanwhile.
    var held = ByteWriter()
}

/// The incarnations that have passed the check. They are not asked again, because a busy node answers late.
final class CheckedPeers: Sendable {
    private let incarnations = Mutex<[NodeName: Incarnation]>([:])

    func contains(_ peer: Greeting) -> Bool { incarnations.withLock { $0[peer.node] == peer.incarnation } }

    func insert(_ peer: Greeting) {
        incarnations.withLock { incarnations in
            if incarnations.count >= Limits.peers { incarnations = [:] }
            incarnations[peer.node] = peer.incarnation
        }
    }
}
