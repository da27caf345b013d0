// SPDX-License-Identifier: Apache-2.0

/// Options for starting one or more children.
public struct StartOptions: Hashable, Sendable {
    /// Ten seconds.
    public static let defaultDeadline = Limits.operationDeadline

    /// The time limit for the whole operation, across all nodes.
    public var deadline: Duration
    /// Whether the other children keep running when one fails to start; by default they do.
    public var onFailure: FailurePolicy
    /// Whether an already started child is an error. If not, the start ensures that the child runs.
    public var existing: ExistingPolicy
    /// The nodes for each child, in order of preference, for a strategy such as ``GuidedDistribution``. Overrides the
    /// nodes set on the child itself.
    public var nodes: [ChildID: [NodeName]]
    package var isDeclared = false
    /// Whether the start wakes sleepers. It needs no lookup, and waits for no other operation.
    package var isWake = false
    /// Whether the store may have sleepers, so that the children must be looked up first.
    package var mayBeAsleep = false
    /// Whether the caller's request had an invalid child, which was left out. With a rollback, no child starts.
    package var hasInvalidChild = false
    /// Whether the children come from a caller's specification, before the stored one was read.
    package var isSpeculative = false
    /// The priority of the waiting calls, if only calls wait for the children.
    package var priority: CallPriority?
    /// The children that are asleep. Their nodes were recorded earlier, perhaps by another strategy, and may be absent.
    /// The value is ``StartItem/sleptUnder``.
    package var sleepers: [ChildID: Epoch] = [:]

    /// Creates options; by default, a start has ten seconds, refuses existing children and rolls nothing back.
    public init(
        deadline: Duration = Self.defaultDeadline, onFailure: FailurePolicy = .continue,
        existing: ExistingPolicy = .refuse, nodes: [ChildID: [NodeName]] = [:]
    ) {
        self.deadline = deadline
        self.onFailure = onFailure
        self.existing = existing
        self.nodes = nodes
    }

    /// What happens to the other children when one fails to start.
    public enum FailurePolicy: UInt8, Hashable, Sendable, CaseIterable {
        /// The other children start and keep running.
        case `continue` = 0
        /// The children that this operation started are stopped again.
        case rollBack = 1
    }

    /// What a start does about a child whose id is already started.
    public enum ExistingPolicy: UInt8, Hashable, Sendable, CaseIterable {
        /// The existing child fails with `alreadyStarted`. The other children continue.
        case refuse = 0
        /// The existing child counts as started if it is of the same kind, and has not given up.
        case keep = 1
        /// An existing child of the same kind hands its state to a new instance with the new arguments, unless they are
        /// equal. Tags that the start gives replace the child's. Its metadata and its other settings stay.
        ///
        /// If the initializer throws, the start fails, and the child goes on with its state and its old arguments. It
        /// cannot be combined with ``StartOptions/FailurePolicy/rollBack``.
        case update = 4  // On the wire, 2 and 3 stand for declared and speculative starts.
    }
}

/// Options for stopping one or more children.
public struct StopOptions: Hashable, Sendable {
    /// Ten seconds.
    public static let defaultDeadline = Limits.operationDeadline

    /// The time limit for the whole operation, across all nodes.
    public var deadline: Duration
    /// The running methods (turns) on other nodes that wait for the stop.
    package var chain: [TurnID] = []
    /// Whether the children's idempotency keys are handed to the outbox drainers, as when a process stops itself.
    package var leavesKeys = false
    /// Who asks for the stop, as a history names it.
    package var origin: String?

    /// Creates options; by default, a stop has ten seconds.
    public init(deadline: Duration = Self.defaultDeadline) { self.deadline = deadline }
}
