// SPDX-License-Identifier: Apache-2.0

/// The state that all parts of ``HubMachine`` share: what is known of the cluster, the pending work, and the output of
/// the current event. The parts get it as `hub`.
struct HubContext: Equatable, Sendable {
    let node: NodeName
    let settings: HubSettings
    var incarnation: Incarnation
    var random: SeededGenerator

    // Cluster state.
    var registry: Registry
    var view: MemberView?
    var memberIncarnations: Set<Incarnation> = []
    var otherMembers = 0
    /// Whether there are any ``Registry/membersWithoutParents``.
    var hasMemberWithoutParents = false
    /// Whether a member runs 2.0 or earlier, which moves each process of a tree by itself.
    var hasMemberWithoutOrder = false
    var candidates: Candidates
    /// Which ids each member says that it owns.
    var hashRanges: HashRanges
    /// The cached answers of a custom strategy for children without a recorded placement.
    var namedOwners = NamedOwners()
    /// The operations that this node decided as an owner.
    var decided = DecidedChunks()
    var traps = TrapWatch()
    var failingKinds = FailingKinds()
    var restore = RestoreStatus()
    /// A node whose shared store is away starts without the entries that it has.
    var hasReadStore = false

    // What this node may do.
    var quorum: QuorumWatch
    var isAuthorityLost = false
    var selfFencing = SelfFencing()
    /// This node is still comparing its store and clock with the members'. See ``FitnessWatch/isWaiting``.
    var awaitsVerdict = false
    var drain: Drain?
    var formerMembers = FormerMembers()
    var lostMembers = LostMembers()
    var gracePeriods = GracePeriods()
    /// Instances older than this may have been replaced, as when this node was declared dead. They need a new epoch.
    var incarnationBegan = Stamp.zero
    /// When failover stops waiting for members that have not reported what they run.
    var confirmationDeadline = Instant(nanoseconds: .min)
    /// When the wait for the members' first reports ends, if that wait has delayed anything.
    var reportsDue: Instant?
    /// When all children are rechecked, because a takeover waits for copies that are on their way.
    var copiesDue = Instant(nanoseconds: .min)
    /// The earliest time to take over the children of unreachable members, who need time to notice their lost quorum.
    var takeoverFrom = Instant(nanoseconds: .min)
    /// Until then, a child without a known host is not restarted, because its host's report may still be on the way.
    var failoverFrom = Instant(nanoseconds: .min)

    // Pending work.
    /// The work, in registry rows, that the machine may still do before it lets other events in.
    var budget = Limits.batchWork
    /// The received messages that are not handled yet.
    var intake = ChunkedQueue<Intake>()
    var stops = StopMachine()
    /// The parents on this node that wait for their descendants to end, or have done so and are ending.
    var treeEnds: [Slot: TreeEnd] = [:]
    /// The timers.
    var due = DueQueue<Due>()
    /// A move advanced in this batch, so changes are flushed without delay.
    var hasUrgentNews = false

    // The event that is being handled.
    var now = Instant.zero
    var step = HubStep()

    init(node: NodeName, incarnation: Incarnation, seed: UInt64, settings: HubSettings, clock: StampClock?) {
        self.node = node
        self.incarnation = incarnation
        self.settings = settings
        var registrySettings = settings.registry
        registrySettings.entities = settings.entities
        registrySettings.declared = Set(settings.declared)
        registry = Registry(node: node, incarnation: incarnation, at: .zero, settings: registrySettings, clock: clock)
        candidates = Candidates(settings.distribution, node: node)
        hashRanges = HashRanges(node: node)
        quorum = QuorumWatch(settings.partition, minimumMembers: settings.minimumMembers)
        quorum.mayFound = !settings.doubtsEmptyStart
        random = SeededGenerator(seed: seed)
    }
}

struct Intake: Equatable, Sendable {
    var message: HubMessage
    var node: NodeName
    /// `nil` for a message of this node to itself.
    var incarnation: Incarnation?

    /// The processing cost, in rows.
    var weight: Int {
        switch message {
        case .registry(let message): message.rows
        case .operation(.asked(let request)): request.work.count
        case .operation(.answered(_, _, let items)): items.count
        case .sought(_, let children), .registered(_, let children, _), .follows(let children): children.count
        case .signals(let signals, _): signals.count
        case .grace(let news): news.children.count
        case .operation(.abandoned), .move, .lacking, .cluster, .load, .declares, .copy, .traps, .systemState,
            .selfFenced, .kinds,
            .saving, .fitness, .votes, .hashRange, .unknown:
            1
        }
    }
}

/// What to do when a timer of the hub's machine fires.
enum Due: Equatable, Sendable {
    case child(SlotReference)
    /// Check the deadline and the retries of this operation.
    case operation(UInt64)
    /// Evaluate or repeat this question to the members.
    case search(UInt64)
    /// Drop the expired reservations for incoming moves.
    case arrivals
    /// Recheck all children, because a wait before a failover or a move has ended.
    case confirmation
    /// Stop waiting for the members' first reports.
    case firstReports
    /// Report that this new node has no quorum, if it has still not found its cluster.
    case founding
    case drain
    /// Renew the tombstones of declared children.
    case declared
    case undeclared
    /// End the grace periods that are over.
    case grace
    /// Announce the kinds that this node cannot run, with the number of repeats left.
    case lacking(Int)
    /// Repeat that this node is unable to host, and expire such reports of others.
    case selfFencing
    /// Resend this node's hash range to the members that have not answered.
    case hashRange
    /// End more of the idle instances that go to sleep instead of moving.
    case passivations
    /// Repeat which processes this node follows, and expire those of others.
    case follows
    /// Ask again about the ends of watched processes that could not be confirmed.
    case watches
}

/// The progress of moving all children off this node.
struct Drain: Equatable, Sendable {
    var deadline: Instant
    var moved = 0
    var failed: [ChildID] = []
    /// The remaining children are being stopped, because the deadline passed or no member accepts them.
    var isStopping = false
    /// When to give up if still no member accepts children. The delay allows for a member's return to service.
    var stopsAt: Instant?
    var isReported = false
    /// Whether the node leaves afterwards. If not, children that could not move keep running.
    var leaves = true
    /// Children kept by a node that is not leaving, because no member can take them or the strategy says so.
    var kept: Set<Slot> = []

    /// When the moves begin that have waited for a deferral or a parent.
    var lastMoves: Instant { deadline.advanced(by: .zero - Limits.deferredMove) }

    /// Whether the node is about to exit and rejects new operations. Until then, local callers and instances can start,
    /// change and stop children, which other nodes own.
    var rejectsOperations: Bool { leaves && (isStopping || isReported) }
}

/// Members that an earlier incarnation of this node knew. They may hold newer state for its children.
struct FormerMembers: Equatable, Sendable {
    var missing: Set<NodeName> = []
    /// When to stop waiting for them.
    var until = Instant.distantFuture
    /// The latest start that this node recalled from its store.
    var lastStart = Stamp.zero
    /// Whether the cluster has gone on without this node, so that it need not wait.
    var haveGoneOn = false
    /// What the members in the store were last derived from.
    var recorded: Recorded?

    struct Recorded: Equatable, Sendable {
        let view: UInt64
        let isOver: Bool
    }

    func areBack(at now: Instant) -> Bool { missing.isEmpty || haveGoneOn || now >= until }
}
