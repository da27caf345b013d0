// SPDX-License-Identifier: Apache-2.0

/// The half of replication that lies where a child runs: when its state is taken, which nodes get it, and which answers may
/// leave because all of them have it.
///
/// Each node has one state on its way at a time: who is slow gets the newest next, and not all in between.
package struct CopySource: Hashable, Sendable {
    /// What is to be done now.
    package struct Step: Hashable, Sendable {
        /// Take the state; ``CopySource/took(_:at:)`` or ``CopySource/notTaken(at:)`` answers.
        package var takes = false
        /// Send the newest state there.
        package var receivers: [NodeName] = []
        /// Their copies are not needed any more.
        package var dismissed: [NodeName] = []
        /// When to ask again.
        package var wake: Instant?

        package init() {}

        package var isEmpty: Bool { self == Step() }
    }

    private struct Taken: Hashable, Sendable {
        var number: UInt64
        /// The turns that had finished.
        var version: UInt64
        var at: Instant
    }

    private struct Holder: Hashable, Sendable {
        let node: NodeName
        /// It stays until those that are to have a copy have one.
        var isWanted = true
        var held: Taken?
        var sent: Taken?
        var sentAt = Instant.zero
    }

    private let interval: Duration
    /// The turns that had finished when the state changed last.
    package private(set) var version: UInt64
    /// The turns whose effects all copies had at some time: no synchronous answer tells of a later one.
    package private(set) var confirmed: UInt64
    private var unanswered: UInt64 = 0
    private var taken: Taken?
    private var lastNumber: UInt64 = 0
    private var isTaking = false
    private var takeFrom = Instant(nanoseconds: .min)
    private var holders: [Holder] = []

    /// - Parameters:
    ///   - interval: between two states; none if each answer waits for its own.
    ///   - version: the turns that had finished when the activation began.
    package init(every interval: Duration, version: UInt64) {
        self.interval = interval
        self.version = version
        confirmed = version
    }

    /// The nodes that have a copy or are about to.
    package var nodes: [NodeName] { holders.map(\.node) }

    package func isHolder(_ node: NodeName) -> Bool { holders.contains { $0.node == node } }

    /// Whether each node that is to have a copy has one in which so many turns had finished.
    package func isHeld(_ version: UInt64) -> Bool {
        holders.allSatisfy { !$0.isWanted || ($0.held.map { $0.version >= version } ?? false) }
    }
}

// MARK: - What happens

extension CopySource {
    /// A turn ended that may have changed the state.
    package mutating func turnEnded(_ version: UInt64) { self.version = max(self.version, version) }

    /// The nodes that are to have copies changed.
    ///
    /// - Parameter awaited: former members that answers go on waiting for, if they did.
    package mutating func choose(_ nodes: [NodeName], present: Set<NodeName>, awaited: Set<NodeName> = []) {
        holders.removeAll { !present.contains($0.node) && !awaited.contains($0.node) }
        for place in holders.indices where !awaited.contains(holders[place].node) {
            holders[place].isWanted = nodes.contains(holders[place].node)
        }
        for node in nodes where !isHolder(node) { holders.append(Holder(node: node)) }
    }

    /// A node has a copy from an earlier host. If it is not to have one, it is dismissed once the others do.
    package mutating func inherit(_ node: NodeName) {
        if !isHolder(node) { holders.append(Holder(node: node, isWanted: false)) }
    }

    /// The state was taken after so many turns.
    ///
    /// - Parameter isNews: whether it is another one than before.
    /// - Returns: its number.
    package mutating func took(_ version: UInt64, isNews: Bool = true, at now: Instant) -> UInt64 {
        isTaking = false
        takeFrom = now.advanced(by: interval)
        if isNews || version != taken?.version { lastNumber += 1 }
        taken = Taken(number: lastNumber, version: version, at: now)
        return lastNumber
    }

    /// The process moves, or did not come to rest.
    package mutating func notTaken(at now: Instant) {
        isTaking = false
        takeFrom = now.advanced(by: max(interval, Limits.copyRetry))
    }

    /// A node has the state of this number. That may be a later one than was to be sent: the newest always goes.
    package mutating func held(_ number: UInt64, by node: NodeName) {
        guard let place = holders.firstIndex(where: { $0.node == node }), let sent = holders[place].sent,
            sent.number <= number
        else { return }
        holders[place].held = sent
        holders[place].sent = nil
    }

    /// The answers that waited were failed: their turns count as confirmed only once a later one is.
    package mutating func answersFailed() { unanswered = version }

    /// What is on its way to a node may not arrive.
    ///
    /// - Parameter isNew: it is another process, and has nothing of what the former held.
    package mutating func linked(_ node: NodeName, isNew: Bool) {
        guard let place = holders.firstIndex(where: { $0.node == node }) else { return }
        holders[place].sent = nil
        if isNew { holders[place].held = nil }
    }

    /// The process goes on under another epoch, or merged another state into its own: whoever has a state of before has none.
    package mutating func renewed() {
        taken = nil
        for place in holders.indices { (holders[place].held, holders[place].sent) = (nil, nil) }
    }

    // MARK: What follows

    /// - Parameter isRestless: the process also changes while nobody calls it.
    package mutating func next(isRestless: Bool = false, at now: Instant) -> Step {
        var step = Step()
        let held = holders.lazy.filter(\.isWanted).map { $0.held?.version ?? 0 }.min() ?? version
        if held > max(confirmed, unanswered) { confirmed = held }
        guard !holders.isEmpty else { return step }
        if !isTaking { take(&step, isRestless, at: now) }
        if holders.allSatisfy({ !$0.isWanted || $0.held != nil }), holders.contains(where: { !$0.isWanted }) {
            step.dismissed = holders.filter { !$0.isWanted }.map(\.node)
            holders.removeAll { !$0.isWanted }
        }
        if let taken { send(taken, &step, at: now) }
        return step
    }

    private mutating func take(_ step: inout Step, _ isRestless: Bool, at now: Instant) {
        let due: Instant
        if let taken, taken.version >= version {
            guard isRestless else { return }
            due = max(takeFrom, taken.at.advanced(by: Limits.copyIdle))
        } else {
            due = takeFrom
        }
        if due <= now {
            isTaking = true
            step.takes = true
        } else {
            Instant.lower(&step.wake, to: due)
        }
    }

    private mutating func send(_ taken: Taken, _ step: inout Step, at now: Instant) {
        for place in holders.indices where holders[place].held?.number != taken.number {
            guard holders[place].isWanted || holders[place].held != nil else { continue }
            let due = holders[place].sentAt.advanced(by: Limits.copyResend)
            if holders[place].sent != nil, now < due {
                Instant.lower(&step.wake, to: due)
                continue
            }
            holders[place].sent = taken
            holders[place].sentAt = now
            step.receivers.append(holders[place].node)
            Instant.lower(&step.wake, to: now.advanced(by: Limits.copyResend))
        }
    }
}
