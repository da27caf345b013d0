// SPDX-License-Identifier: Apache-2.0

// Expiry of an entity that gets no calls. It is a timer, so that the store wakes a sleeping entity for it. The timer's
// argument is an upper bound for the time of the last call, so that a release with another expiry can compute the time
// left.
extension SavedTimer {
    package static let expiryName = "(expiry)"
    /// The pseudo-method that the expiry timer calls. No real method can have this name.
    package static let expiryMethod: MethodName = "(expire)"

    /// Creates the expiry timer. The timer is periodic, so that it fires again if the node crashes between its turn and
    /// the stop.
    fileprivate init(expiry: Duration, after lastCall: WallTime) {
        // A CBOR array of one 64-bit integer.
        let arguments = [0x81, 0x1B] + withUnsafeBytes(of: lastCall.bigEndian, Array.init)
        self.init(
            Self.expiryName, SavedCall(Self.expiryMethod, arguments), at: lastCall.later(by: expiry),
            every: expiry.eighth)
    }

    fileprivate var lastCall: WallTime { call.arguments.suffix(8).reduce(0) { $0 << 8 | WallTime($1) } }
}

extension Scheduler {
    /// Sets the expiry timer if there is none. The state may be saved although no method runs, as when a key is
    /// repeated.
    mutating func beginExpiry(at wall: WallTime) {
        guard let expiry = settings.expiry, state.timers[SavedTimer.expiryName] == nil, !state.isStopAsked else {
            return
        }
        renew(expiry: expiry, at: wall)
    }

    /// Postpones the expiry because of a call. To avoid a save for each call, the timer is set an eighth of the expiry
    /// too late, and calls within that eighth change nothing.
    package mutating func renew(expiry: Duration, at wall: WallTime) {
        if let timer = state.timers[SavedTimer.expiryName], wall <= timer.lastCall, timer.period == expiry.eighth {
            return
        }
        // A process that has all the timers it may have does not expire until it has fewer.
        try? schedule(SavedTimer(expiry: expiry, after: wall.later(by: expiry.eighth)))
    }

    /// Whether the entity has expired. Call this in the turn of the expiry timer.
    ///
    /// - Parameters:
    ///   - expiry: the kind's expiry in this release.
    ///   - doubt: how far the clock may be ahead. The timer's next tick then checks again.
    package mutating func hasExpired(after expiry: Duration?, at wall: WallTime, doubt: Duration = .zero) -> Bool {
        guard let expiry, let lastCall = state.timers[SavedTimer.expiryName]?.lastCall else {
            cancel(timer: SavedTimer.expiryName)
            return false
        }
        if lastCall.later(by: expiry) <= wall { return lastCall.later(by: expiry + doubt) <= wall }
        try? schedule(SavedTimer(expiry: expiry, after: lastCall))
        return false
    }

    /// Whether the system state holds nothing but the expiry timer, and no initializer has ever set a timer.
    package var isBlank: Bool {
        var rest = state
        rest.apply(.timerRemoved(SavedTimer.expiryName))
        return rest.isEmpty && initialTimers.isEmpty
    }
}

extension SystemState {
    /// Whether an entity with this system state is removed as soon as it wakes, unless its expiry has changed.
    package func hasExpired(at wall: WallTime) -> Bool { timers[SavedTimer.expiryName].map { $0.due <= wall } == true }

    /// Whether a call has set a timer, made a send or a watch, or published an event. Cached answers to repeated calls
    /// do not count.
    package var hasTimersSendsOrEvents: Bool {
        !sends.isEmpty || !endedSends.isEmpty || events.end != .start || !watches.isEmpty
            || timers.values.contains { $0.setter != .initializer && $0.name != SavedTimer.expiryName }
    }
}

extension Duration {
    /// An eighth, rounded to whole nanoseconds so that it equals a saved period.
    fileprivate var eighth: Duration { .nanoseconds(wholeNanoseconds / 8) }
}
