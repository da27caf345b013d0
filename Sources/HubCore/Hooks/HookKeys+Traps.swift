// SPDX-License-Identifier: Apache-2.0

// Hooks for traps: fatal errors in a process's code, which end its node.

extension HookKey where Payload == ProcessTrap {
    /// A process has just trapped. Fires on every member.
    public static var processTrapped: Self { Self("processTrapped") }
}

/// A trap in the code of a process.
public struct ProcessTrap: Hashable, Sendable {
    /// The process whose code trapped.
    public let child: ChildID
    /// The kind of that process, which is quarantined as a whole if several of its processes keep trapping.
    public let kind: ProcessKind
    /// Where it happened, such as `withdraw(_:)`, `run()` or `init`.
    public let method: String
    /// The node that the trap ended.
    public let node: NodeName

    package init(_ trap: Trap) {
        child = trap.child
        kind = trap.kind
        method = trap.site.name
        node = trap.node
    }
}

extension HookKey where Payload == Quarantine {
    /// A process or a kind was quarantined after traps. Fires on every member of that release, also one that joins.
    public static var quarantineBegan: Self { Self("quarantineBegan") }
}

/// A process, or a whole kind, that does not run because it keeps trapping.
public struct Quarantine: Hashable, Sendable {
    /// The process; `nil` if all processes of the kind are quarantined.
    public let child: ChildID?
    /// The quarantined kind, or the kind of the quarantined process.
    public let kind: ProcessKind
    /// The most recent of the traps that led to the quarantine.
    public let lastTrap: ProcessTrap
    /// What callers are told.
    public let reason: String
    /// How long after the last trap the quarantine ends by itself; `nil` for that of one process, which does not.
    public let pause: Duration?

    package init(_ penalty: Penalty) {
        child = penalty.cause == .kind ? nil : penalty.last.child
        kind = penalty.last.kind
        lastTrap = ProcessTrap(penalty.last)
        reason = penalty.reason
        pause = penalty.pause
    }
}
