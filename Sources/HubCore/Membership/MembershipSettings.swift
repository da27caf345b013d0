// SPDX-License-Identifier: Apache-2.0

/// Timing and gossip parameters of ``Membership``, which follows SWIM: a member that fails a direct probe is probed
/// through other members, then suspected, and declared dead after a timeout. The defaults come from ``Limits``.
package struct MembershipSettings: Hashable, Sendable {
    /// In each interval, a member probes two ring predecessors and one random member.
    package var probeInterval = Limits.probeInterval
    package var probeTimeout = Limits.probeTimeout
    package var indirectProbes = Limits.indirectProbes
    /// The timeout of a fully confirmed suspicion.
    package var suspicionMinimum = Limits.suspicionMinimum
    /// The timeout of an unconfirmed suspicion.
    package var suspicionMaximum = Limits.suspicionMaximum
    /// The confirmations that shorten a suspicion to its minimum.
    package var confirmations = Limits.suspicionConfirmations
    /// The time between gossip rounds while updates are queued.
    package var gossipInterval = Limits.gossipInterval
    package var gossipFanout = Limits.gossipFanout
    /// Retransmissions per update, multiplied by the logarithm of the cluster size.
    package var gossipRepeats = Limits.gossipRepeats
    /// Differing tables are compared at least this often, even while they keep changing.
    package var antiEntropyInterval = Limits.antiEntropyInterval
    /// How long a member must be stable before its change enters the view.
    package var settleTime = Limits.settleTime
    /// A lower bound for `renewalTime`, which otherwise follows `settleTime`.
    package var leastRenewalTime = Duration.zero
    /// An address that leads to no member expires this long after discovery last returned it.
    package var discoveredTime = Limits.discoveredTime
    /// A node whose seeds are all silent for this long is alone.
    package var aloneAfter = Limits.aloneAfter
    /// How long a node that has just joined waits for the members that it has heard of to enter its view.
    package var newcomerTimeout = Limits.newcomerTimeout
    package var leaveTime = Limits.leaveTime
    /// A member that rejoins more often than this is excluded from placement.
    package var flapsPerMinute = Limits.flapsPerMinute
    /// The bounds of how long such a member is excluded. The time doubles with each repetition.
    package var dampingMinimum = Limits.dampingMinimum
    package var dampingMaximum = Limits.dampingMaximum
    package var deadRemembered = Limits.deadRemembered
    /// Whether the node looks for others in DNS or in a store, so that it cannot know how many there are.
    package var discoversNodes = false

    package init() {}

    /// Scales the timeouts for a network with high latency.
    ///
    /// - Parameter roundTrip: The longest expected round trip. The defaults assume almost none.
    package init(roundTrip: Duration) {
        let factor = Self.distance(roundTrip: roundTrip)
        probeInterval = probeInterval * factor
        probeTimeout = probeTimeout * factor
        suspicionMinimum = suspicionMinimum * factor
        suspicionMaximum = suspicionMaximum * factor
        settleTime = settleTime * factor
        aloneAfter = aloneAfter * factor
        newcomerTimeout = newcomerTimeout * factor
    }

    /// The timeout multiplier. It allows one more round trip for a direct probe and three for an indirect one.
    package static func distance(roundTrip: Duration) -> Double {
        1 + min(max(roundTrip, .zero), .seconds(1)) / .milliseconds(150)
    }

    /// A longer gap between ticks counts as a pause, during which peers may have declared this node dead.
    package var pauseTime: Duration { suspicionMinimum }

    /// How long the view waits for the next incarnation of a member that was declared dead but is still connected.
    package var renewalTime: Duration { max(settleTime * 3, leastRenewalTime) }
}
