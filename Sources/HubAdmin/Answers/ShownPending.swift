// SPDX-License-Identifier: Apache-2.0

internal import ProcessHub

/// What a process has yet to do.
package struct ShownPending: Codable, Hashable, Sendable {
    package struct Timer: Codable, Hashable, Sendable {
        package var name: String
        package var method: String
        package var due: String
        /// Later than `due` if its method has failed.
        package var nextAttempt: String
        package var periodSeconds: Double?
        package var failures: Int
        package var lastError: String?
    }

    package struct Send: Codable, Hashable, Sendable {
        package var id: String
        package var hub: String
        package var to: String
        package var method: String
        package var failures: Int
        package var lastError: String?
    }

    /// The first of them, and the numbers of all.
    package var timers: [Timer]
    package var timerCount: Int
    package var sends: [Send]
    package var sendCount: Int
}

extension ShownPending.Send {
    init(_ send: PendingSend) {
        self.init(
            id: send.id, hub: send.receiver.hub.rawValue, to: send.receiver.child.rawValue,
            method: send.method.rawValue, failures: send.failures, lastError: send.lastError)
    }
}

extension ShownPending {
    init(_ pending: PendingActions) {
        func text(_ time: HubClock.Instant) -> String { ShownTime.text(time.since1970.wholeNanoseconds / 1_000_000) }
        let timers = pending.timers.map {
            Timer(
                name: $0.name, method: $0.method.rawValue, due: text($0.due), nextAttempt: text($0.nextAttempt),
                periodSeconds: $0.period.map { $0 / .seconds(1) }, failures: $0.failures, lastError: $0.lastError)
        }
        let sends = pending.sends.map(Send.init)
        self.init(timers: timers, timerCount: pending.timerCount, sends: sends, sendCount: pending.sendCount)
    }
}

extension ShownPending {
    /// What holds its work up, in sentences.
    var troubles: [String] {
        // Only the first send to each receiver is attempted, so only that has an error.
        let stuck = sends.filter { $0.lastError != nil }
        guard let send = stuck.first else { return [] }
        return ["Its send \(send.id) of \(send.method) to \(send.to) is stuck: \(send.lastError ?? "")."]
            + (stuck.count > 1 ? ["Other sends are stuck too."] : [])
    }
}
