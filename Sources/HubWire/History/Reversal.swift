// SPDX-License-Identifier: Apache-2.0

/// Decides whether a property of one entity can go back to its value before a release. It reads the entries from the
/// newest to the release's first.
package struct Reversal<Value: Equatable> {
    package enum Verdict: Equatable {
        /// The release has not changed the property, or it has the earlier value again.
        case untouched
        case revert(from: Value, to: Value)
        case skip(why: String)
    }

    package static var changedAgain: String { "it has changed again" }
    private static var incomplete: String { "its history is incomplete" }

    private let release: String
    private let method: String?
    private var current: Value?
    /// The value before the last entry that was read, and before the release's earliest change so far.
    private var later: Value?
    private var original: Value?
    /// What would be lost by going back beyond the entries so far, and by going back to `original`.
    private var obstacle: String?
    private var loss: String?
    private var lacksBeginning = false

    /// - Parameter method: only its calls count as the release's.
    package init(release: String, method: String?) {
        self.release = release
        self.method = method
    }

    /// - Parameter values: those of the property; `nil` for a stop, or if the states are lost.
    package mutating func read(_ step: PastStep, values: (before: Value, after: Value)?) {
        let change = step.change
        let isSuspect = change.release == release && change.hasCall(of: method)
        lacksBeginning = step.previous.map { $0.release == release && $0.entries > 0 } ?? (change.release == release)
        guard let (before, after) = values else {
            obstacle = obstacle ?? (change.isStop ? "it was stopped" : Self.incomplete)
            if isSuspect, !change.isStop { loss = obstacle }
            return
        }
        if obstacle == nil, current == nil { current = after }
        if let later, later != after { obstacle = obstacle ?? Self.changedAgain }
        later = before
        if before == after { return }
        guard isSuspect else { return obstacle = obstacle ?? Self.changedAgain }
        if let method, !change.calls.allSatisfy({ $0.isOf(method) }) {
            obstacle = obstacle ?? "another method has shared the save"
        }
        original = before
        loss = obstacle
    }

    package var verdict: Verdict {
        if original != nil, original == current { return .untouched }
        if let loss { return .skip(why: loss) }
        guard let original, let current else { return .untouched }
        return lacksBeginning ? .skip(why: Self.incomplete) : .revert(from: current, to: original)
    }
}

extension PastChange {
    /// - Parameter method: with or without its labels; `nil` for any.
    package func hasCall(of method: String?) -> Bool { method.map { name in calls.contains { $0.isOf(name) } } ?? true }
}

extension PastCall {
    fileprivate func isOf(_ name: String) -> Bool { method == name || method.hasPrefix(name + "(") }
}
