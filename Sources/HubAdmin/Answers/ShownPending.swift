// SPDX-License-Identifier: Apache-2.0

package import ProcessHub

/// A process's pending work, as the admin API shows it: its timers, sends, activities and watches.
package struct ShownPending: Codable, Hashable, Sendable {
    package struct Timer: Codable, Hashable, Sendable {
        package var name: String
        package var method: String
        package var due: String
        /// Later than `due` if its method has failed.
        package var nextAttempt: String
        package var periodSeconds: Double?
        /// A calendar's rule, in words.
        package var rule: String?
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

    package struct Activity: Codable, Hashable, Sendable {
        package var key: String
        package var name: String
        package var attempts: Int
        package var isRunning: Bool
        package var isCancelled: Bool
        package var lastError: String?
        /// When the back-off after a failure ends.
        package var nextAttempt: String?
        /// When the running attempt began.
        package var began: String?
    }

    package struct Watch: Codable, Hashable, Sendable {
        package var id: String
        package var method: String
    }

    /// Each list has only the first items, and its count is the total.
    package var timers: [Timer]
    package var timerCount: Int
    package var sends: [Send]
    package var sendCount: Int
    package var activities: [Activity]?
    package var activityCount: Int?
    package var watches: [Watch]?
    package var watchCount: Int?
}

extension ShownPending.Send {
    init(_ send: PendingSend) {
        self.init(
            id: send.id, hub: send.receiver.hub.rawValue, to: send.receiver.child.rawValue,
            method: send.method.rawValue, failures: send.failures, lastError: send.lastError.map(ErrorText.shown))
    }
}

extension ShownPending.Timer {
    init(_ timer: ScheduledTimer) {
        self.init(
            name: timer.name, method: timer.method.rawValue, due: timer.due.shown, nextAttempt: timer.nextAttempt.shown,
            periodSeconds: timer.period.map { $0 / .seconds(1) }, rule: timer.rule, failures: timer.failures,
            lastError: timer.lastError.map(ErrorText.shown))
    }
}

extension HubClock.Instant {
    fileprivate var shown: String { ShownTime.text(since1970.wholeNanoseconds / 1_000_000) }
}

extension ShownPending {
    init(_ pending: PendingActions) {
        let activities = pending.activities.map(Activity.init)
        self.init(
            timers: pending.timers.map(Timer.init), timerCount: pending.timerCount, sends: pending.sends.map(Send.init),
            sendCount: pending.sendCount, activities: activities, activityCount: pending.activityCount,
            watches: pending.watches.map { Watch(id: $0.id.rawValue, method: $0.method.rawValue) },
            watchCount: pending.watchCount)
    }
}

extension ShownPending {
    /// Sentences for an operator about a failing timer, a stuck send and an open activity.
    var troubles: [String] {
        var sentences: [String] = []
        if let timer = timers.first(where: { $0.failures > 0 }) {
            let next = ShownTime.distance(of: timer.nextAttempt)
            sentences.append("Its timer \(timer.name) fails: \(timer.lastError ?? ""). Next try \(next).")
        }
        // Only the first send to each receiver is attempted, so only that has an error.
        let stuck = sends.filter { $0.lastError != nil }
        if let send = stuck.first {
            sentences.append("Its send \(send.id) of \(send.method) to \(send.to) is stuck: \(send.lastError ?? "").")
            if stuck.count > 1 { sentences.append("Other sends are stuck too.") }
        }
        if let activity = activities?.first(where: { $0.lastError != nil }) ?? activities?.first {
            sentences.append("Its activity \(activity.text).")
            if let count = activityCount, count > 1 { sentences.append("It has \(count) activities in all.") }
        }
        return sentences
    }
}

extension ShownPending.Activity {
    package init(_ activity: PendingActivity) {
        self.init(
            key: activity.key, name: activity.name, attempts: activity.attempts, isRunning: activity.isRunning,
            isCancelled: activity.isCancelled, lastError: activity.lastError.map(ErrorText.shown),
            nextAttempt: activity.nextAttempt?.shown,
            began: activity.began.map(ShownTime.text))
    }

    /// The activity's name, key and progress, in words.
    package var text: String {
        "\(name) with the key \(key) \(progress)\(lastError.map { "; last error: \($0)" } ?? "")"
    }

    package var progress: String {
        if isRunning { return "runs attempt \(attempts)\(isCancelled ? ", and is cancelled" : "")" }
        let past = attempts == 0 ? "" : ", after \(attempts) attempt\(attempts == 1 ? "" : "s")"
        if isCancelled { return "is cancelled\(past)" }
        guard let nextAttempt, nextAttempt > ShownTime.now else { return "waits for a place\(past)" }
        return "is tried again \(ShownTime.distance(of: nextAttempt))\(past)"
    }
}
