// SPDX-License-Identifier: Apache-2.0

internal import HubAdmin
internal import ProcessHub
internal import phubSupport

// Formats the tables of `phub set-aside`, which lists what awaits an operator's decision: states that were set aside,
// sends whose delivery keeps failing, and dead letters.
extension AsidesAnswer {
    var lines: [String] {
        let rows = states.filter { $0.replacedBy == nil }.map { [$0.id, $0.process, $0.kind, $0.hub, "\($0.turns)"] }
        let first =
            states.isEmpty ? ["no states are set aside"] : table(["id", "process", "kind", "hub", "calls"], rows)
        return [first, replacedLines, stuckSends?.lines ?? [], letterLines].filter { !$0.isEmpty }.joined(separator: [
            ""
        ]).map(\.self)
    }

    private var replacedLines: [String] {
        let rows = states.compactMap { state in
            state.replacedBy.map { [state.id, state.process, state.hub, $0, state.replacedAt ?? ""] }
        }
        return table(["replaced state", "process", "hub", "by", "at"], rows)
    }

    private var letterLines: [String] {
        let rows: [[String]] = (deadLetters ?? []).map {
            [$0.send.id, $0.sender, $0.receiverWords, $0.send.method, $0.hub, $0.time, $0.outcome]
                + [$0.retryWords, $0.send.lastError ?? ""]
        }
        var lines = table(["dead letter", "from", "to", "method", "hub", "given up", "outcome", "retry", "why"], rows)
        if deadLetters?.contains(where: \.hasThrown) == true {
            lines.append(
                "a method that ran and threw was undone in an entity, but its outside effects may have happened")
        }
        if hasMoreDeadLetters == true { lines.append("there are more dead letters: raise --limit") }
        return lines
    }
}

extension ShownDeadLetter {
    /// Whether the receiver's method has run and thrown. Erased letters and activities do not count.
    fileprivate var hasThrown: Bool { send.failures > 0 && isErased != true && activityKey == nil }

    fileprivate var receiverWords: String { activityKey.map { "activity with the key \($0)" } ?? send.to }

    /// The column `retry`: whether a retry is safe, needs `--force`, or is impossible because the data is erased.
    fileprivate var retryWords: String {
        if isErased == true { return "erased" }
        guard hasThrown else { return needsForce ? "--force" : "safe" }
        return "\(needsForce ? "--force; " : "")ran and threw \(send.failures == 1 ? "once" : "\(send.failures) times")"
    }
}

extension [ShownStuckSend] {
    var lines: [String] {
        let rows: [[String]] = map {
            let sender = ($0.sender ?? "(a retry)") + ($0.isSenderStopped ? " (stopped)" : "")
            return [$0.send.id, sender, $0.send.to, $0.send.method, $0.hub, "\($0.seconds) s", $0.send.lastError ?? ""]
        }
        return table(["stuck send", "from", "to", "method", "hub", "for", "why"], rows)
    }
}

private func table(_ header: [String], _ rows: [[String]]) -> [String] {
    rows.isEmpty ? [] : aligned([header] + rows.map { $0.map(\.escaped) })
}
