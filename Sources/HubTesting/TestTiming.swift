// SPDX-License-Identifier: Apache-2.0

internal import HubCore

/// The timeouts of a test cluster.
///
/// No node is ever declared dead by a timeout, which a busy machine would trigger. The cluster tells its nodes of each
/// fault instead, so everything that follows a fault can be short.
enum TestTiming {
    /// How long the members may take to agree on the membership before an operation fails.
    static let meeting: Duration = .seconds(60)
    /// How long the same work may stay unfinished before the cluster counts as settled despite it.
    static let stall: Duration = formerMembersTime + .seconds(3)
    /// How long one step of a timer, a send or an activity is waited for. It exceeds the call deadline of production.
    static let step: Duration = .seconds(6)
    /// The shorter wait for a step that may itself be waiting for the test: for its clock, or for the end of a fault.
    static let blockedStep: Duration = .seconds(2)
    /// How many times the cluster wakes the sleeping processes that are due, and how much the pause grows each time.
    static let sweeps = (count: 8, pause: Duration.milliseconds(50))
    /// How often one `advance` stops for restarts. A process that always fails would need 2 880 stops for a day.
    static let restartStops = 100
    /// The default of `HubConfiguration.formerMembersTime`.
    static let formerMembersTime: Duration = .seconds(5)
    /// How long code may run without sleeping on the clock before `advance` goes on without it.
    static let rest: Duration = .milliseconds(500)
    /// The longest such wait, while other code keeps starting.
    static let longestRest: Duration = .seconds(5)
    /// How long `advance` waits for a woken task whose end it cannot observe, such as the test's own.
    static let strayTask: Duration = .milliseconds(20)
    /// How long a snapshot waits for a running call to end, and how long it may take to be saved before another is
    /// taken.
    static let snapshot: Duration = .milliseconds(100)
    /// How long a node has to notice by itself that a member has restarted, before the cluster tells it.
    static let succession: Duration = .seconds(1)
    /// How long the members have to note that a lost node's replicas are replaced.
    static let replacement: Duration = .seconds(1)
    /// How long the calls under way may delay the replacement of the caller's hub.
    static let lastCalls: Duration = .seconds(2)
    /// The deadline of a move after a call.
    static let move: Duration = .seconds(30)

    private static let never: Duration = .seconds(86_400)

    static var nodes: (membership: MembershipSettings, links: LinkLimits, distance: Double) {
        var membership = MembershipSettings()
        membership.suspicionMinimum = never
        membership.suspicionMaximum = never
        membership.aloneAfter = never
        membership.settleTime = .milliseconds(10)
        membership.leastRenewalTime = meeting
        membership.gossipInterval = .milliseconds(20)
        membership.flapsPerMinute = .max

        var links = LinkLimits()
        links.silence = never
        links.handshakeTime = meeting
        links.seedTimeout = never
        links.dialBackoffMinimum = .milliseconds(5)
        links.dialBackoffMaximum = .milliseconds(200)
        return (membership, links, distance: 0.1)
    }
}

/// Paces a loop that polls for a condition.
///
/// It counts the time that it asked to sleep, not the time that passed, so its limits stretch on a busy machine.
struct Poller {
    private(set) var waited = Duration.zero

    mutating func pause() async throws {
        let time = min(max(waited / 16, .milliseconds(1)), .milliseconds(20))
        try await Task.sleep(for: time)
        waited += time
    }
}
