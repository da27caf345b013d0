// SPDX-License-Identifier: Apache-2.0

/// Carries starts, stops and changes to the owners of the children, and the results back.
///
/// An operation is identified by the requester's incarnation and a number. It is sent in chunks of at most
/// ``Limits/operationChunk`` children; a `place` is a child's position in its chunk. Retries are safe: owners cache
/// their decisions, and each registry entry names the operation that wrote it, so a new owner also recognizes a retry.
package enum OperationMessage: Equatable, Sendable {
    indirect case asked(OperationRequest)
    case answered(RequestID, chunk: UInt32, [ItemAnswer])
    /// The requester gave up, so the operation's state may be discarded.
    case abandoned(RequestID)
}

/// Some children of one chunk of an operation.
package struct OperationRequest: Equatable, Sendable {
    package var operation: RequestID
    package var chunk: UInt32
    package var asker: NodeName
    /// How often the request was forwarded by nodes that see another owner.
    package var hops: UInt8
    /// When the request was made. An owner with a newer entry answers `outdated` instead of overwriting it.
    package var stamp: Stamp
    package var remaining: Duration
    /// Members that forwarded the request because they cannot run its kind.
    package var lacking: [NodeName]
    /// The children are declared in a configuration: those stopped by a user stay stopped, and failed starts are
    /// retried.
    package var isDeclared = false
    /// The requester has not looked up the stored specifications. The owner answers `unknown` if one is needed.
    package var isSpeculative = false
    /// The nodes in a start's items only name their owners, and are not to be recorded. 2.0 would record them.
    package var namesOwners = false
    /// Set if only calls wait for the children: the time that they have left, and how urgent they are.
    package var callersWait: Duration?
    package var urgency = Urgency.new
    /// Whether a stop hands the children's idempotency keys to their outbox drainers.
    package var leavesKeys = false
    /// Who asks for the stop, as a history names it.
    package var origin: String?
    /// The running method calls that wait for the operation. A process that is stopped while it runs one of them ends
    /// after that call.
    package var chain: [TurnID] = []
    package var work: Work

    package init(
        operation: RequestID, chunk: UInt32, asker: NodeName, stamp: Stamp, remaining: Duration, work: Work
    ) {
        self.operation = operation
        self.chunk = chunk
        self.asker = asker
        self.hops = 0
        self.stamp = stamp
        self.remaining = remaining
        self.lacking = []
        self.work = work
    }

    /// Whether the start is neither a declaration nor the wake of a child that may be stored.
    func isByUser(_ item: StartItem) -> Bool { !isDeclared && !isSpeculative && item.sleptUnder == .none }

    func priority(at now: Instant) -> CallPriority? {
        callersWait.map { CallPriority(urgency, since: now, until: now.advanced(by: $0)) }
    }

    package enum Work: Equatable, Sendable {
        case start([StartItem], StartOptions.ExistingPolicy)
        case stop([StopItem])
        /// Stop only the children that this operation started.
        case undo([StopItem])
        case change(ChangeItem)

        package var count: Int {
            switch self {
            case .start(let items, _): items.count
            case .stop(let items), .undo(let items): items.count
            case .change: 1
            }
        }
    }
}

package struct StartItem: Equatable, Sendable {
    package var place: UInt8
    package var child: Child
    /// The nodes that a strategy chose for the child, if any.
    package var placedOn: [NodeName]
    /// For a start that only wakes the child, the epoch of its stored state. It fails if the child was stopped since.
    package var sleptUnder = Epoch.none

    package init(place: UInt8, child: Child, placedOn: [NodeName] = []) {
        self.place = place
        self.child = child
        self.placedOn = placedOn
    }
}

package struct StopItem: Equatable, Sendable {
    package var place: UInt8
    package var child: ChildID
    /// The stamp of the child's registry entry on the requester. An owner that is behind waits for that entry.
    package var known: Stamp
    /// The child has a stored state to erase, although the owner may have no entry for it.
    package var isAsleep = false

    package init(place: UInt8, child: ChildID, known: Stamp) {
        self.place = place
        self.child = child
        self.known = known
    }
}

package struct ChangeItem: Hashable, Sendable {
    package var child: ChildID
    /// See ``StopItem/known``.
    package var known: Stamp
    /// `nil` keeps the current value.
    package var metadata: [String: MetadataValue]?
    /// The child's current ones. They are sent with the metadata, because an owner that runs 1.6 would drop them.
    package var reserved = ReservedFields()
    package var tags: Set<String>?
    package var host: NodeName?
    /// The move pins the child only for a deploy, and gives way to any other placement. Without a host, the change
    /// removes such a pin.
    package var isTemporary = false
    /// The move is the load balancer's. It does not pin the child, and is refused for one that is pinned.
    package var isRebalancing = false
    package var isRestart = false
    /// The restart discards the child's unsaved state.
    package var isFresh = false

    package init(moving child: ChildID, to host: NodeName?, isTemporary: Bool = false, isRebalancing: Bool = false) {
        self.child = child
        self.host = host
        self.isTemporary = isTemporary
        self.isRebalancing = isRebalancing
        known = .zero
    }

    package init(restarting child: ChildID, isFresh: Bool = false) {
        self.child = child
        self.isFresh = isFresh
        known = .zero
        isRestart = true
    }

    package init(child: ChildID, known: Stamp, metadata: [String: MetadataValue]?, tags: Set<String>?) {
        self.child = child
        self.known = known
        self.metadata = metadata
        self.tags = tags
    }
}

package struct ItemAnswer: Equatable, Sendable {
    package var place: UInt8
    package var result: ItemResult

    package init(place: UInt8, result: ItemResult) {
        self.place = place
        self.result = result
    }
}

package enum ItemResult: Equatable, Sendable {
    /// `stamp` identifies the registry entry. The requester answers its caller once its own registry has that entry.
    case decided(ChildOutcome, stamp: Stamp)
    /// The owner has a newer entry with this stamp. A pending operation retries with a new stamp.
    case outdated(Stamp)
}
