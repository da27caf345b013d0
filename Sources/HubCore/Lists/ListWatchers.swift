// SPDX-License-Identifier: Apache-2.0

/// The nodes that have lists of each kind, and the changes on this node that they have yet to be told.
struct ListWatchers: Sendable {
    private var leases: [ProcessKind: [NodeName: Instant]] = [:]
    private var untold: [ProcessKind: [UInt64: ChangeHint.Fields]] = [:]
    private var nextMessage = Instant(nanoseconds: .min)

    var isEmpty: Bool { leases.isEmpty }
    var nextTick: Instant? { untold.isEmpty ? nil : nextMessage }

    func kinds(watchedBy node: NodeName) -> [ProcessKind] { leases.filter { $1[node] != nil }.keys.sorted() }

    /// - Returns: the kinds that the node did not watch until now.
    mutating func set(_ kinds: [ProcessKind], for node: NodeName, at now: Instant) -> [ProcessKind] {
        let new = kinds.filter { leases[$0]?[node] == nil }
        leases = leases.mapValues { $0.filter { $0.key != node } }.filter { !$1.isEmpty }
        for kind in kinds { leases[kind, default: [:]][node] = now.advanced(by: Limits.watching.lease) }
        return new
    }

    mutating func changed(_ child: ChildID, _ fields: @autoclosure () -> ChangeHint.Fields) {
        guard let kind = child.entityName?.kind, leases[kind] != nil else { return }
        untold[kind, default: [:]][ChangeHint.entity(child)] = fields()
    }

    mutating func takeMessages(at now: Instant) -> [(message: ListMessage, to: NodeName)] {
        guard !untold.isEmpty, nextMessage <= now else { return [] }
        nextMessage = now.advanced(by: Limits.hintSpacing)
        leases = leases.mapValues { $0.filter { $1 > now } }.filter { !$1.isEmpty }
        return exchange(&untold, with: [:]).sorted { $0.key < $1.key }.flatMap { kind, changes in
            let hints = changes.sorted { $0.key < $1.key }.map { ChangeHint(entity: $0.key, $0.value) }
            let message = ListMessage.changed(kind, hints.count > Limits.hints.entities ? nil : hints)
            return (leases[kind] ?? [:]).keys.sorted().map { (message, $0) }
        }
    }
}
