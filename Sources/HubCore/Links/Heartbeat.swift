// SPDX-License-Identifier: Apache-2.0

/// Detects half-open connections by pinging an idle peer and giving up after too long a silence.
///
/// The dialer pings earlier than the listener, so only one end of an idle connection pings. This matters because pings
/// are all the work of an idle node with many connections.
package struct Heartbeat: Equatable, Sendable {
    package enum Beat: Equatable, Sendable {
        case nothing
        case ping
        /// Nothing came for the whole silence limit.
        case giveUp
    }

    private var lastHeard: Instant
    private var heard = false
    private var lastBeat: Instant
    private let isDialer: Bool

    package init(at now: Instant, isDialer: Bool) {
        lastHeard = now
        lastBeat = now
        self.isDialer = isDialer
    }

    /// Records inbound traffic. Any traffic shows that the peer is alive.
    package mutating func hear() { heard = true }

    /// Called every ping interval.
    ///
    /// A long gap between beats means that this node was paused. The timeout then restarts, so that pending input is
    /// read before the peer is judged silent.
    package mutating func beat(
        at now: Instant, interval: Duration = Limits.pingInterval, silence: Duration = Limits.silence
    ) -> Beat {
        let gap = lastBeat.duration(to: now)
        lastBeat = now
        if heard || gap > max(silence / 2, interval + interval / 2) {
            heard = false
            lastHeard = now
            return .nothing
        }
        let quiet = lastHeard.duration(to: now)
        if quiet >= silence { return .giveUp }
        return quiet >= silence * (isDialer ? 3 : 7) / 10 ? .ping : .nothing
    }
}
