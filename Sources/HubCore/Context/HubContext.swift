// SPDX-License-Identifier: Apache-2.0

/// What the parts of a hub's machine share: what this node knows, what waits to be done, and the step that they add to.
struct HubContext: Hashable, Sendable {
    let node: NodeName
    let settings: HubSettings
    var incarnation: Incarnation
    var random: SeededGenerator

    // What is known.
    var registry: Registry
    var view: MemberView?
    /// Of the members in the view.
    var memberLives: Set<Incarnation> = []
    var otherMembers = 0
    var candidates: Candidates
    /// Whom a user's strategy named for children of which no place is recorded.
    var namedOwners = NamedOwners()
    /// What this node decided as an owner, and who waits for it.
    var decided = DecidedChunks()

    // What this node may do.
    var quorum: QuorumWatch
    var isAuthorityLost = false
    var drain: Drain?
    var formerMembers = FormerMembers()
    /// Activations of before belong to a life that was declared dead.
    var lifeBegan = Stamp.zero
    /// When members that have not compared their copies stop keeping this node from starting what was lost.
    var confirmedAnyway = Instant(nanoseconds: .min)
    /// Until then the children of members that fell silent are left to them.
    var takeoverFrom = Instant(nanoseconds: .min)

    // What is to be done.
    /// Rows that this batch may still look at.
    var budget = Limits.batchWork
    var intake = PiecedQueue<Intake>()
    var due = DueQueue<Due>()
    /// A move came a step further in this batch: its other side is to hear of it at once.
    var hasUrgentNews = false

    // The event that is being handled.
    var now = Instant.zero
    var step = HubStep()

    init(node: NodeName, incarnation: Incarnation, seed: UInt64, settings: HubSettings, clock: StampClock?) {
        self.node = node
        self.incarnation = incarnation
        self.settings = settings
        registry = Registry(node: node, incarnation: incarnation, at: .zero, settings: settings.registry, clock: clock)
        candidates = Candidates(settings.distribution, node: node)
        quorum = QuorumWatch(settings.partition, minimumMembers: settings.minimumMembers)
        random = SeededGenerator(seed: seed)
    }
}

/// A message that waits for its turn.
struct Intake: Hashable, Sendable {
    var message: HubMessage
    var node: NodeName
    /// `nil` for a message of this node to itself.
    var incarnation: Incarnation?

    /// What it costs to handle, in rows.
    var weight: Int {
        switch message {
        case .registry(let message): message.rows
        case .operation(.asked(let request)): request.work.count
        case .operation(.answered(_, _, let items)): items.count
        case .operation(.abandoned), .move, .lacking, .cluster, .load, .declares, .copy, .unknown: 1
        }
    }
}

/// What is to be looked at when its time has come.
enum Due: Hashable, Sendable {
    case child(SlotReference)
    case operation(UInt64)
    case arrivals
    case confirmation
    case drain
    /// Stops of declared children may have to be renewed.
    case declared
    /// Children may have been declared by nobody for long enough.
    case undeclared
    /// The others are told again what this node cannot run, and so often after that.
    case lacking(Int)
}

/// Everything goes off this node.
struct Drain: Hashable, Sendable {
    var deadline: Instant
    var moved = 0
    var failed: [ChildID] = []
    /// The deadline passed, or there is nobody to take anything: what is left is stopped.
    var isStopping = false
    /// Nobody can take anything. If that is so until then, it counts: a member may be about to say that it does again.
    var stopsAt: Instant?
    var isTold = false
    /// The node goes when this is over. If not, what could not be moved goes on.
    var leaves = true
    /// What a node that stays keeps, because no member can take it or its strategy says so.
    var kept: Set<Slot> = []

    /// Whether the node is about to go. Until then its callers and what still runs here start, change and stop children as ever:
    /// others own them.
    var asksNoMore: Bool { leaves && (isStopping || isTold) }
}

/// Members that this node knew in an earlier life, and that may have later states of what it is to begin.
struct FormerMembers: Hashable, Sendable {
    var missing: Set<NodeName> = []
    /// Nobody waits for them any longer.
    var until = Instant.distantFuture

    /// Whether all are there, or had the time to come.
    func areBack(at now: Instant) -> Bool { missing.isEmpty || now >= until }
}
