// SPDX-License-Identifier: Apache-2.0

internal import Foundation
internal import HubAdmin
internal import ProcessHub

// Formats a process's failures, replicas and pending work for `phub lookup`: its timers, sends, activities and watches.
extension ShownProcess {
    /// What `phub lookup` prints below the table.
    var details: [String] {
        var lines = [trouble()].compactMap(\.self)
        if let text = try? arguments.map(JSONEncoder.admin.encode) {
            lines.append("arguments: " + String(decoding: text, as: UTF8.self))
        }
        if let requires { lines.append("requires: \(requires.asLabels)") }
        if let parent { lines.append("parent: \(parent)") }
        if let children, let childCount {
            let more = childCount > children.count ? ", and \(childCount - children.count) more" : ""
            lines.append("children: " + children.joined(separator: ", ") + more)
        }
        if let replicas, replicas.count > 1 {
            lines.append("replicas: " + replicas.map { "\($0.node) (\($0.role))" }.joined(separator: ", "))
        }
        if let lastSaved { lines.append("last saved: \(lastSaved) (\(ShownTime.distance(of: lastSaved)))") }
        if let pendingFault { lines.append("its timers, sends and activities are not known: \(pendingFault)") }
        return (lines + (pending?.lines ?? [])).map(\.escaped)
    }
}

extension ShownPending {
    fileprivate var lines: [String] {
        func failed(_ count: Int, _ error: String?) -> String {
            error.map { count > 0 ? "; failed \(count) times: \($0)" : "; \($0)" } ?? ""
        }
        var lines = timers.map { timer in
            let period = timer.rule.map { ", \($0)" } ?? timer.periodSeconds.map { ", every \($0) s" } ?? ""
            let time = "\(timer.nextAttempt) (\(ShownTime.distance(of: timer.nextAttempt)))"
            return "timer \(timer.name): \(timer.method) at \(time)\(period)\(failed(timer.failures, timer.lastError))"
        }
        if timerCount > timers.count { lines.append("and \(timerCount - timers.count) more timers") }
        lines += sends.map { "send to \($0.to): \($0.method)\(failed($0.failures, $0.lastError))" }
        if sendCount > sends.count { lines.append("and \(sendCount - sends.count) more sends") }
        lines += (activities ?? []).map { "activity \($0.text)" }
        let more = (activityCount ?? 0) - (activities?.count ?? 0)
        if more > 0 { lines.append("and \(more) more activities") }
        lines += (watches ?? []).map { "watch of \($0.id): \($0.method)" }
        let unlisted = (watchCount ?? 0) - (watches?.count ?? 0)
        if unlisted > 0 { lines.append("and \(unlisted) more watches") }
        return lines
    }
}
