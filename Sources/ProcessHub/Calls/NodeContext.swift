// SPDX-License-Identifier: Apache-2.0

internal import HubCore
internal import HubTransport
internal import Logging
internal import Synchronization

/// What the parts of a node share: its identity, clocks, tables and log. They read it through ``NodePart``.
final class NodeContext: Sendable {
    let name: NodeName
    let kinds: Kinds
    let table = ReadTable()
    let codec: Codec
    let stateCodec: Codec
    let deadlines = Deadlines()
    let links: PeerLinks
    let penalties = PenaltyBoard()
    let clocks = ClockBoard()
    let waits = Waits()
    let admissions: Admissions
    let waitingBytes: Budget
    /// The bytes of memory that the machine or container had at the node's last sample.
    let availableMemory: Atomic<UInt64>
    let logger: Logger
    let meters = Meters()
    let observatory: Observatory
    let callDeadline: Duration
    let testHooksSlot = AtomicLazyReference<TestHooks>()
    let isClosed = Atomic(false)
    /// The address of the task that runs the closure `services` before the node starts, or 0. Calls from that task are
    /// refused, because the start waits for it.
    let preparingTask = Atomic<UInt>(0)
    fileprivate let rawIncarnation: Atomic<UInt64>
    fileprivate let renewedAt = Mutex<Instant?>(nil)
    fileprivate let clock: Mutex<StampClock>
    fileprivate let epochLog = LogRate()
    fileprivate let home = Mutex(WeakHome())
    fileprivate let lastTurn = Atomic<UInt64>(0)
    fileprivate let lastRequest = Atomic<UInt64>(0)
    private let system = SystemBox()

    init(name: NodeName, incarnation: Incarnation, kinds: Kinds, logger: Logger, callDeadline: Duration) {
        self.name = name
        self.kinds = kinds
        self.logger = logger
        self.callDeadline = callDeadline
        rawIncarnation = Atomic(incarnation.rawValue)
        observatory = Observatory(of: name)
        links = PeerLinks(logger, meters)
        admissions = Admissions(OverloadWatch(logger, meters), deadlines)
        let memory = MachineMemory.available()
        availableMemory = Atomic(memory)
        waitingBytes = Budget(limit: MemoryLimits(available: memory).waitingBytes)
        codec = Codec { [system] in system.value }
        stateCodec = .ofStates { [system] in system.value }
        clock = Mutex(StampClock(incarnation: incarnation))
    }

    func bind(_ actorSystem: (any AnyObject & Sendable)?) { system.bind(actorSystem) }

    func belong(to home: any Home) { self.home.withLock { $0.value = home } }
}

/// Gives a class direct access to its node's ``NodeContext``.
///
/// Never use it as an existential: the speed of calls depends on these accessors being inlined.
protocol NodePart: AnyObject {
    var context: NodeContext { get }
}

extension NodePart {
    var name: NodeName { context.name }
    var kinds: Kinds { context.kinds }
    var table: ReadTable { context.table }
    var codec: Codec { context.codec }
    var stateCodec: Codec { context.stateCodec }
    var deadlines: Deadlines { context.deadlines }
    var links: PeerLinks { context.links }
    var penalties: PenaltyBoard { context.penalties }
    var waits: Waits { context.waits }
    var admissions: Admissions { context.admissions }
    var waitingBytes: Budget { context.waitingBytes }
    var availableMemory: UInt64 { context.availableMemory.load(ordering: .relaxed) }
    var logger: Logger { context.logger }
    var meters: Meters { context.meters }
    var observatory: Observatory { context.observatory }
    var callDeadline: Duration { context.callDeadline }
    /// The connections to other nodes; `nil` unless the node is running.
    var switchboard: Switchboard? { links.switchboard.withLock { $0 } }
    /// The owning node; `nil` once it is deallocated.
    var home: (any Home)? { context.home.withLock { $0.value } }
    var clusterName: ClusterName { home?.clusterName ?? "" }
    var isOver: Bool { context.isClosed.load(ordering: .relaxed) }
    /// The time on the clock that processes read.
    var wall: WallTime { testHooks?.hand.clock.now.since1970.wholeNanoseconds ?? context.clocks.wall }

    /// Whether the hub's initial sync is pending. A process missing from the table may then still be running.
    func isSyncPending(_ hub: HubID) -> Bool { home?.isSyncPending(hub) ?? false }

    /// Throws if the caller is the closure `services`, which runs before the node starts and so would wait forever.
    @inline(__always)
    func refuseBeforeStart(_ place: @autoclosure () -> String, as outcome: Outcome = .notExecuted) throws(HubError) {
        let task = context.preparingTask.load(ordering: .relaxed)
        guard task != 0, task == CurrentTask.address else { return }
        let why = "the hub has not started, and starts only after the closure `services` has returned"
        throw HubError(
            .invalidConfiguration, "\(place()): \(why): do this in the run() of a service", outcome: outcome)
    }

    /// Whether a partition bars this side of the cluster from running the hub's processes.
    func isPartitioned(_ hub: HubID) -> Bool { home?.isPartitioned(hub) ?? false }

    /// The node's current incarnation. Calls in flight keep their ids when it changes.
    var incarnation: Incarnation { Incarnation(rawValue: context.rawIncarnation.load(ordering: .relaxed)) }

    func become(_ incarnation: Incarnation) {
        context.rawIncarnation.store(incarnation.rawValue, ordering: .relaxed)
        context.clock.withLock { $0.become(incarnation) }
        context.renewedAt.withLock { $0 = Clock.elapsed() }
    }

    /// Whether the node has just taken a new incarnation, as it does when a partition heals.
    func isRejoining(at now: Instant) -> Bool {
        context.renewedAt.withLock { $0.map { now < $0.advanced(by: Limits.rejoinTime) } ?? false }
    }

    func mintEpoch() -> Epoch {
        Epoch(context.clock.withLock { $0.mint(at: Clock.now()) })
    }

    /// Observes another node's epoch, so that all later local epochs are higher.
    ///
    /// - Returns: `false` if the epoch is more than a year ahead. It is then counted and must be ignored.
    func observe(_ epoch: Epoch) -> Bool {
        let isPlausible = context.clock.withLock { $0.observe(epoch.stamp, at: Clock.now()) }
        if !isPlausible {
            meters.count(.refusedEpoch)
            if context.epochLog.admits(at: Clock.elapsed()) {
                logger.warning(
                    "rejected an epoch too far in the future: check the clocks", metadata: ["epoch": "\(epoch)"])
            }
        }
        return isPlausible
    }

    func mintTurn() -> TurnID {
        TurnID(incarnation: incarnation, sequence: context.lastTurn.add(1, ordering: .relaxed).newValue)
    }

    func mintRequest() -> RequestID {
        RequestID(caller: incarnation, sequence: context.lastRequest.add(1, ordering: .relaxed).newValue)
    }

}

/// The interface that calls need from their node.
protocol Home: AnyObject, Sendable {
    var calls: CallDriver { get }
    var clusterName: ClusterName { get }
    var shutdownPlan: ShutdownPlan { get }
    /// The addresses that the node publishes in the store, so that other nodes can find it.
    var addressesForStore: [PeerAddress] { get }
    /// Passes on the addresses that other nodes have published in the store.
    func foundInStore(_ addresses: [PeerAddress])
    /// Ends the node, whose `run()` then throws this reason.
    func leave(forSetupFault why: String)
    /// Does the same to a node that has joined. It leaves gracefully, because processes may have moved to it.
    func refuseToRun(because why: String)
    /// The error for that reason, if there is one.
    var refusalToRun: HubError? { get }
    /// `nil` if the node has no such hub.
    func environment(of hub: HubID) -> HubEnvironment?
    func systemStates(of hub: HubID) -> (any SystemStateDelegate)?
    func isSyncPending(_ hub: HubID) -> Bool
    func routing(for call: MissedCall, in hub: HubID) -> Routing?
    /// Requests an on-demand start of a process that is not running. Waiting callers are notified when it has ended.
    func wakeIfPossible(_ id: ProcessID, calledAt: Instant, priority: CallPriority?) -> WakeProgress
    func likelyOwner(of id: ProcessID) -> NodeName?
    func mayMixReleases(_ hub: HubID) -> Bool
    func allLack(_ method: MethodName, of kind: ProcessKind, in hub: HubID) -> Bool
    /// Moves an entity to a member that has a method, unless its host has it.
    ///
    /// - Returns: whether to call it now.
    /// - Throws: ``HubError/Code/deadlineExceeded`` if a member has not answered in time, so that a retry may succeed.
    func move(_ id: ProcessID, toRun method: MethodName, of kind: ProcessKind, by end: Instant) async throws(HubError)
        -> Bool
    /// Where an unregistered process, which only its host knows, ran when this node last asked.
    func recentRoute(of id: ProcessID, calledAt: Instant) -> Route?
    func raiseRecentRoute(of id: ProcessID, to route: Route)
    /// Whether a partition bars this side of the cluster from running the hub's processes.
    func isPartitioned(_ hub: HubID) -> Bool
    /// Whether the hub's store leaves this node's reads unanswered.
    func isStoreSilent(_ hub: HubID) -> Bool
    /// Whether the node or hub is shutting down, and no member takes the process.
    func hasNoSuccessor(_ id: ProcessID) -> Bool
    /// The error for a call that would wait in vain for a process that has failed. Waiting callers are notified when
    /// more becomes known.
    func refusal(of call: RemoteCall, toFailed entry: RegistryEntry) -> HubError?
    /// The turns and the `terminate` that must end on this node before the process gets its next instance.
    func lastTurns(of id: ProcessID) -> [TurnID]
}

/// Weak because the node owns the call driver.
private struct WeakHome {
    weak var value: (any Home)?
}

/// Holds the actor system used to decode references. The system owns the driver, so this is a retain cycle until the
/// node ends. A weak reference would make every retain of the system take the slow path.
private final class SystemBox: Sendable {
    private let system = Mutex<(any AnyObject & Sendable)?>(nil)

    var value: (any Sendable)? { system.withLock { $0 } }

    func bind(_ system: (any AnyObject & Sendable)?) {
        self.system.withLock { $0 = system }
    }
}

enum WakeProgress: Sendable {
    case underWay
    /// No member runs the process, it is not asleep, and the caller did not say how to start it.
    case unknown
    case unsure(ViewDoubt)
    case failed(HubError)
}
