// SPDX-License-Identifier: Apache-2.0

internal import Foundation
internal import ProcessHub

/// An event of a hub, such as a start or a move of a process or a change of members, as the JSON fields of
/// `GET /v1/events`.
struct ShownEvent: Sendable {
    let fields: [String: JSONValue]

    /// - Parameter node: the reporting node, which is not always the subject of the event.
    init(_ event: HookEvent, in hub: HubID, on node: NodeName, at time: Date = .now) {
        var fields = Self.fields(of: event.payload)
        fields["event"] = .string(event.key)
        fields["node"] = .string(node.rawValue)
        fields["hub"] = .string(hub.rawValue)
        fields["time"] = .string(time.formatted(Date.ISO8601FormatStyle(includingFractionalSeconds: true)))
        if event.missed > 0 { fields["missed"] = .integer(Int64(event.missed)) }
        self.fields = fields
    }

    private static func fields(of payload: any Sendable) -> [String: JSONValue] {
        if let fields = fieldsOfOne(payload) ?? fieldsOfMany(payload) { return fields }
        switch payload {
        case let member as Member: return ["member": .string(member.name.rawValue)]
        case let change as NodesRedistribution:
            return ["member": .string(change.member.name.rawValue), "change": .string("\(change.change)")]
        case let state as LockState: return ["isLocked": .bool(state.isLocked)]
        case let state as PartitionState:
            return [
                "isPartitioned": .bool(state.isPartitioned), "members": .integer(Int64(state.members)),
                "size": .integer(Int64(state.size)),
            ]
        case let update as ScoreboardUpdate:
            return ["member": .string(update.node.rawValue), "load": .number(update.load)]
        default: return [:]
        }
    }

    /// The fields of an event about one process.
    private static func fieldsOfOne(_ payload: any Sendable) -> [String: JSONValue]? {
        switch payload {
        case let child as RegisteredChild:
            [
                "id": .string(child.child.rawValue), "on": .string(child.node.rawValue),
                "epoch": .string("\(child.epoch)"),
            ]
        case let child as ActivatedChild:
            [
                "id": .string(child.child.rawValue), "cause": .string("\(child.cause)"),
                "epoch": .string("\(child.epoch)"),
            ]
        case let child as DeactivatedChild:
            [
                "id": .string(child.child.rawValue), "reason": .string(child.reason.words),
                "epoch": .string("\(child.epoch)"),
            ]
        case let child as FailingChild:
            [
                "id": .string(child.child.rawValue), "failures": .integer(Int64(child.failures)),
            ]
        case let trap as ProcessTrap:
            [
                "id": .string(trap.child.rawValue), "kind": .string(trap.kind.rawValue), "method": .string(trap.method),
                "on": .string(trap.node.rawValue),
            ]
        case let quarantine as Quarantine:
            [
                "id": .string(quarantine.lastTrap.child.rawValue), "kind": .string(quarantine.kind.rawValue),
                "why": .string(quarantine.reason),
            ]
        case let conflict as ResolvedConflict:
            [
                "id": .string(conflict.child.rawValue), "kept": .string("\(conflict.kept)"),
                "ended": .string("\(conflict.ended)"),
            ]
        case let child as Child: ["id": .string(child.id.rawValue), "kind": .string(child.kind.rawValue)]
        case let id as ChildID: ["id": .string(id.rawValue)]
        default: nil
        }
    }

    /// The fields of an event about several processes.
    private static func fieldsOfMany(_ payload: any Sendable) -> [String: JSONValue]? {
        switch payload {
        case let start as ChildrenStart:
            return ids(start.children.map(\.id)).merging(["cause": .string("\(start.cause)")]) { $1 }
        case let started as ChildrenStarted:
            let failed = started.failed.prefix(AdminLimits.shownIDs).map { failure in
                JSONValue.object(["id": .string(failure.child.rawValue), "why": .string(ErrorText.shown(failure.why))])
            }
            return ids(started.started).merging(["failed": .array(failed)]) { $1 }
        case let moved as ChildrenMigrated:
            return ids(moved.children).merging(
                ["from": .string(moved.from.rawValue), "to": .string(moved.to.rawValue)]
            ) { $1 }
        case let moving as ChildrenRedistribution:
            return ids(moving.children).merging(["to": .string(moving.to.rawValue)]) { $1 }
        case let passed as ForwardedStart:
            return ids(passed.children).merging(["to": .string(passed.to.rawValue)]) { $1 }
        case let activated as [ActivatedChild]: return ids(activated.map(\.child))
        default: return nil
        }
    }

    /// The first ids and the total count.
    private static func ids(_ children: [ChildID]) -> [String: JSONValue] {
        [
            "ids": .array(children.prefix(AdminLimits.shownIDs).map { .string($0.rawValue) }),
            "count": .integer(Int64(children.count)),
        ]
    }
}

extension ExitReason {
    fileprivate var words: String {
        switch self {
        case .normal: "normal"
        case .failed(let why): "failed: \(ErrorText.shown(why))"
        case .stopped: "stopped"
        }
    }
}
