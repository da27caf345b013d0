// SPDX-License-Identifier: Apache-2.0

/// The sending side of replication for one instance of a process. It decides when to take a snapshot, which nodes get
/// it, and which replies may be sent because all replicas have acknowledged it. A store counts as a replica with this
/// node's name. A *version* is a count of finished turns.
///
/// Each node has one snapshot in flight at a time. A slow node skips to the newest.
package struct CopySource: Equatable, Sendable {
    package struct Step: Hashable, Sendable {
        /// Whether to take a snapshot. Report it with ``CopySource/took(_:at:)`` or ``CopySource/notTaken(at:)``.
        package var takes = false
        package var receivers: [NodeName] = []
        /// The nodes whose copies are no longer needed.
        package var dismissed: [NodeName] = []
        /// When to ask again.
        package var wake: Instant?

        package init() {}
    }

    private struct Taken: Hashable, Sendable {
        var number: UInt64
        /// The turns that had finished.
        var version: UInt64
        /// The version at which the content last changed. Replicas keep that state, and are sent no unchanged one.
        var kept: UInt64
        var at: Instant
    }

    private struct Replica: Equatable, Sendable {
        let node: NodeName
        /// An unwanted replica is kept until all wanted replicas have a copy.
        var isWanted = true
        var acknowledged: Taken?
        var sent: Taken?
        var sentAt = Instant.zero
    }

    private let interval: Duration
    /// The turns that had finished when the state changed last.
    package private(set) var version: UInt64
    /// The highest version that all copies have held. No synchronous reply reflects a later one.
    package private(set) var confirmed: UInt64
    /// The version up to which replies have failed.
    private var unanswered: UInt64 = 0
    /// The version that must be copied without waiting for the interval.
    private var urgentVersion: UInt64 = 0
    private var taken: Taken?
    private var lastNumber: UInt64 = 0
    private var lastChangedVersion: UInt64 = 0
    private var isTaking = false
    private var takeFrom = Instant(nanoseconds: .min)
    /// Until when the first snapshot of a synchronous process waits for a call.
    private var callAwaitedUntil = Instant(nanoseconds: .min)
    /// No snapshot is asked for before this time, because the last one has failed.
    private var retryFrom = Instant(nanoseconds: .min)
    private var unsavable: UInt64?
    private var replicas: [Replica] = []

    /// - Parameters:
    ///   - interval: the time between snapshots; zero for synchronous replication.
    ///   - version: the turns that had finished when the activation began.
    package init(every interval: Duration, version: UInt64) {
        self.interval = interval
        self.version = version
        confirmed = version
    }

    /// The nodes that have a copy or are about to.
    package var nodes: [NodeName] { replicas.map(\.node) }

    package var hasReplicas: Bool { !replicas.isEmpty }

    package func isReplica(_ node: NodeName) -> Bool { replicas.contains { $0.node == node } }

    /// The nodes that replies wait for.
    package var wanted: [NodeName] { replicas.filter(\.isWanted).map(\.node) }

    /// The wanted replicas that have not acknowledged the last snapshot.
    var lagging: [NodeName] { replicas.filter { $0.isWanted && $0.acknowledged?.number != taken?.number }.map(\.node) }

    package func hasAcknowledged(_ number: UInt64) -> Bool {
        replicas.allSatisfy { !$0.isWanted || $0.acknowledged?.number == number }
    }

    package func hasAcknowledged(_ number: UInt64, on node: NodeName) -> Bool {
        replicas.contains { $0.node == node && $0.acknowledged?.number == number }
    }

    package func hasAcknowledged(from number: UInt64, on node: NodeName) -> Bool {
        replicas.contains { $0.node == node && $0.acknowledged.map { $0.number >= number } ?? false }
    }

    /// Whether every wanted replica has acknowledged at least this version.
    package func isCopied(_ version: UInt64) -> Bool { copiedVersion.map { $0 >= version } ?? false }

    /// The version of the last snapshot; `nil` if the copies need a new one.
    var takenVersion: UInt64? { taken?.version }

    /// The highest version that every wanted replica has acknowledged; `nil` if one has no copy.
    var copiedVersion: UInt64? { least { $0.version } }

    /// The fewest turns of the states that the wanted replicas keep; `nil` if one has no copy.
    var keptVersion: UInt64? { least { $0.kept } }

    private func least(_ turns: (Taken) -> UInt64) -> UInt64? {
        var least = UInt64.max
        for index in replicas.indices where replicas[index].isWanted {
            guard let acknowledged = replicas[index].acknowledged else { return nil }
            least = min(least, turns(acknowledged))
        }
        return least
    }
}

// MARK: - Events

extension CopySource {
    package mutating func turnEnded(_ version: UInt64) {
        if version > self.version { stopAwaitingCall() }
        self.version = max(self.version, version)
    }

    /// Sets the nodes that should hold copies.
    ///
    /// - Parameter awaited: former members that replies keep waiting for.
    package mutating func choose(_ nodes: [NodeName], present: Set<NodeName>, awaited: Set<NodeName> = []) {
        replicas.removeAll { !present.contains($0.node) && !awaited.contains($0.node) }
        for index in replicas.indices where !awaited.contains(replicas[index].node) {
            replicas[index].isWanted = nodes.contains(replicas[index].node)
        }
        for node in nodes where !isReplica(node) { replicas.append(Replica(node: node)) }
    }

    /// Records that a node has a copy from an earlier host. If the node is not wanted, it is told to drop that copy
    /// once all wanted replicas have acknowledged a snapshot.
    package mutating func inherit(_ node: NodeName) {
        if !isReplica(node) { replicas.append(Replica(node: node, isWanted: false)) }
    }

    /// Records a snapshot taken after `version` turns.
    ///
    /// - Parameter isNews: whether it differs from the previous snapshot.
    /// - Returns: the snapshot's number.
    package mutating func took(_ version: UInt64, isNews: Bool = true, at now: Instant) -> UInt64 {
        isTaking = false
        retryFrom = Instant(nanoseconds: .min)
        unsavable = nil
        stopAwaitingCall()
        takeFrom = version < urgentVersion ? now : now.advanced(by: interval)
        if isNews || version != taken?.version { lastNumber += 1 }
        if isNews { lastChangedVersion = version }
        taken = Taken(number: lastNumber, version: version, kept: lastChangedVersion, at: now)
        return lastNumber
    }

    /// The snapshot failed, for example because the process is moving or busy.
    package mutating func notTaken(at now: Instant) {
        isTaking = false
        let isUrgent = urgentVersion > taken?.version ?? 0
        takeFrom = now.advanced(by: isUrgent ? Limits.copyRetry : max(interval, Limits.copyRetry))
    }

    /// Backs off after a failed snapshot, because each attempt may cost the encoding of a large state. With
    /// `isLasting`, the failure will repeat until the state changes.
    mutating func cannotTake(isLasting: Bool, at now: Instant) {
        retryFrom = now.advanced(by: Limits.unsavableRetry)
        unsavable = isLasting ? version : nil
    }

    /// The turns so far are copied without waiting for the interval.
    mutating func skipInterval() {
        stopAwaitingCall()
        if interval > .zero { urgentVersion = version; takeFrom = Instant(nanoseconds: .min) }
    }

    /// Puts off the next snapshot, but not beyond the interval. A synchronous process waits briefly for a call instead.
    mutating func postpone(by time: Duration, at now: Instant) {
        takeFrom = now.advanced(by: min(time, interval))
        if interval == .zero { callAwaitedUntil = now.advanced(by: min(time, Limits.copyRetry)) }
    }

    /// Delays the next snapshot until `end`, unless a call comes first.
    mutating func awaitCall(until end: Instant) { callAwaitedUntil = end }

    /// Reserves a snapshot number for a transaction's state, which reaches the store with the commit.
    mutating func reserveNumber() -> UInt64 {
        lastNumber += 2
        return lastNumber - 1
    }

    mutating func stopAwaitingCall() { callAwaitedUntil = Instant(nanoseconds: .min) }

    /// Records an acknowledgement. Its number may be higher than scheduled, because the newest state is always sent.
    package mutating func acknowledged(_ number: UInt64, by node: NodeName) {
        guard let index = replicas.firstIndex(where: { $0.node == node }), let sent = replicas[index].sent,
            sent.number <= number
        else { return }
        replicas[index].acknowledged = sent
        replicas[index].sent = nil
    }

    /// Notes that the waiting replies were failed. Their turns count as confirmed only once a later turn is.
    package mutating func noteRepliesFailed() { unanswered = version }

    /// Schedules a resend, because a snapshot in flight to the node may be lost.
    ///
    /// - Parameter isNew: whether the node has also lost its copy, as a new incarnation has.
    package mutating func linked(_ node: NodeName, isNew: Bool) {
        guard let index = replicas.firstIndex(where: { $0.node == node }) else { return }
        replicas[index].sent = nil
        if isNew { replicas[index].acknowledged = nil }
    }

    /// Shortens the wait for an acknowledgement that will not come.
    package mutating func resend(to node: NodeName, at now: Instant) {
        guard let index = replicas.firstIndex(where: { $0.node == node }) else { return }
        replicas[index].sentAt = min(replicas[index].sentAt, now.advanced(by: Limits.pauseLimit - Limits.copyResend))
    }

    /// Caps the version when the instance has ended, because no snapshot will include more turns.
    package mutating func end(at version: UInt64) { self.version = min(self.version, version) }

    /// Invalidates all copies, for example after a new epoch or a merge.
    package mutating func renewed() {
        taken = nil
        stopAwaitingCall()
        for index in replicas.indices { replicas[index].acknowledged = nil; replicas[index].sent = nil }
    }

    // MARK: Actions

    /// Returns the actions that are due.
    ///
    /// - Parameter changesWithoutCalls: whether the state can change without calls, so that it needs periodic
    ///   snapshots.
    package mutating func next(changesWithoutCalls: Bool = false, at now: Instant) -> Step {
        var step = Step()
        let acknowledged = replicas.lazy.filter(\.isWanted).map { $0.acknowledged?.version ?? 0 }.min() ?? version
        if acknowledged > max(confirmed, unanswered) { confirmed = acknowledged }
        guard !replicas.isEmpty else { return step }
        if !isTaking { take(&step, changesWithoutCalls, at: now) }
        if replicas.allSatisfy({ !$0.isWanted || $0.acknowledged != nil }), replicas.contains(where: { !$0.isWanted }) {
            step.dismissed = replicas.filter { !$0.isWanted }.map(\.node)
            replicas.removeAll { !$0.isWanted }
        }
        if let taken { send(taken, &step, at: now) }
        return step
    }

    /// Asks for a snapshot if one is due, or else sets the time to check again.
    private mutating func take(_ step: inout Step, _ changesWithoutCalls: Bool, at now: Instant) {
        var due: Instant
        if let taken, taken.version >= version {
            guard changesWithoutCalls else { return }
            due = max(takeFrom, taken.at.advanced(by: Limits.copyIdle))
        } else {
            due = max(takeFrom, callAwaitedUntil)
        }
        due = max(
            due,
            unsavable == version && !changesWithoutCalls ? retryFrom.advanced(by: Limits.unchangedRetry) : retryFrom)
        if due <= now {
            isTaking = true
            step.takes = true
        } else {
            Instant.lower(&step.wake, to: due)
        }
    }

    /// Adds the replicas that lack the snapshot, unless one is in flight to them and has not timed out.
    private mutating func send(_ taken: Taken, _ step: inout Step, at now: Instant) {
        for index in replicas.indices where replicas[index].acknowledged?.number != taken.number {
            guard replicas[index].isWanted || replicas[index].acknowledged != nil else { continue }
            let due = replicas[index].sentAt.advanced(by: Limits.copyResend)
            if replicas[index].sent != nil, now < due {
                Instant.lower(&step.wake, to: due)
                continue
            }
            replicas[index].sent = taken
            replicas[index].sentAt = now
            step.receivers.append(replicas[index].node)
            Instant.lower(&step.wake, to: now.advanced(by: Limits.copyResend))
        }
    }
}
