// SPDX-License-Identifier: Apache-2.0

internal import ProcessHub

// Merges the recent events that the members report, such as joins, moves and failures, and words them for operators.
extension [PastEvent] {
    /// The newest events. If several nodes have reported the same event, only the first report is kept.
    var shown: [ShownPastEvent] {
        var keys: Set<String> = []
        // The sort is stable, so the events of one millisecond keep their order.
        return sorted { $0.time < $1.time }.filter { event in event.key.map { keys.insert($0).inserted } ?? true }
            .suffix(ObservationLimits.events).reversed().map(ShownPastEvent.init)
    }
}

extension ShownPastEvent {
    init(_ event: PastEvent) {
        let sort = PastEvent.Sort(rawValue: event.sort)
        let bad: [PastEvent.Sort?] = [
            .died, .partitioned, .notMoved, .failed, .trapped, .quarantined, .duplicated, .gaveUp,
        ]
        self.init(
            event: event.sort, time: ShownTime.text(event.time), node: event.node, hub: event.hub, id: event.id,
            count: event.count, text: Self.text(of: event, sort), isBad: bad.contains(sort))
    }

    private static func text(of event: PastEvent, _ sort: PastEvent.Sort?) -> String {
        let node = event.node
        let id = event.id ?? ""
        let detail = event.detail ?? ""
        let who = event.count == 1 ? id : "\(id) and \(event.count - 1) more"
        return switch sort {
        case .joined: "\(node) joined"
        case .left: "\(node) left"
        case .died: "\(node) died: \(detail)"
        case .partitioned: "\(node) has no quorum and runs no processes: it sees \(detail)"
        case .reunited: "\(node) has a quorum: it sees \(detail)"
        case .deployed: "Release \(detail) was deployed, first on \(node)"
        case .edited: editText(of: event)
        case .started: "\(who) started on \(node)"
        case .restarted: "\(who) restarted on \(node)"
        case .recovered: "\(who) went on at \(node) after a node was lost"
        case .moved: "\(who) moved from \(node) to \(detail)"
        case .notMoved: "\(who) could not move from \(node) to \(ErrorText.afterColon(detail))"
        case .ended: "\(who) ended on \(node)"
        case .failed:
            "\(id) failed\(event.count == 1 ? "" : " \(event.count) times") on \(node): \(ErrorText.shown(detail))"
        case .gaveUp: "\(who) gave up on \(node)"
        case .trapped: "\(id) trapped in \(detail) on \(node)"
        case .quarantined: "\(id) is quarantined: \(detail)"
        case .duplicated: "\(who) ran twice, as after a partition; \(node) ended one instance"
        case nil: "\(event.id ?? node): \(event.sort)"
        }
    }

    private static func editText(of event: PastEvent) -> String {
        let id = event.id ?? ""
        let token = event.detail.map { " with the token \($0)" } ?? ""
        // A revert names only its kind.
        let subject = id.contains(":") ? "The state of \(id) was" : "States of \(id) were"
        return "\(subject) edited\(token)\(event.count == 1 ? "" : ", as the last of \(event.count) edits")"
    }
}
