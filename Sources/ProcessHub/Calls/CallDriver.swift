// SPDX-License-Identifier: Apache-2.0

internal import Distributed
internal import HubCore
internal import HubTransport
internal import Logging
internal import Synchronization

/// Handles a node's outgoing and incoming calls.
///
/// ``Gate`` and ``OutgoingCall`` make the decisions. This class performs the resulting actions, never under a lock.
@usableFromInline
final class CallDriver: Sendable {
    let name: NodeName
    private let rawIncarnation: Atomic<UInt64>
    private let renewedAt = Mutex<Instant?>(nil)
    let kinds: Kinds
    let table = ReadTable()
    let codec: Codec
    let stateCodec: Codec
    let deadlines = Deadlines()
    let memory: ReplyMemory
    let pending = Pending()
    let openCalls = OpenCalls()
    let waiting = WaitingCallers()
    let waits = Waits()
    let waitingBytes: Budget
    let outbound = OutboundShares()
    let holds = HoldBoard()
    let underWay = Budget(limit: Limits.callsUnderWay)
    let pause = CallPause()
    let watch: TurnWatch
    private let clock: Mutex<StampClock>
    let logger: Logger
    /// The default call timeout.
    let callDeadline: Duration
    let meters = Meters()
    let observatory: Observatory
    let wrongPorts = WrongPorts()
    /// Whether any hub of this node has had an interceptor.
    let hasInterceptors = Atomic(false)
    let rigSlot = AtomicLazyReference<TestRig>()
    let overdueLog = LogRate()
    private let epochLog = LogRate()
    let transportLog = LogRate()

    private let system: SystemBox
    private let switchboardSlot = Mutex<Switchboard?>(nil)
    let reports = Mutex<Callback<TransportNews>?>(nil)
    private let homeSlot = Mutex(WeakHome())
    private let isClosed = Atomic<Bool>(false)
    private let lastTurn = Atomic<UInt64>(0)
    private let lastRequest = Atomic<UInt64>(0)

    init(
        name: NodeName, incarnation: Incarnation, kinds: Kinds, logger: Logger, callDeadline: Duration
    ) {
        let system = SystemBox()
        self.name = name
        rawIncarnation = Atomic(incarnation.rawValue)
        self.logger = logger
        self.callDeadline = callDeadline
        self.kinds = kinds
        observatory = Observatory(of: name)
        self.system = system
        let limits = MemoryLimits(available: MachineMemory.available)
        memory = ReplyMemory(limit: limits.replyBytes)
        waitingBytes = Budget(limit: limits.waitingBytes)
        codec = Codec { system.value }
        stateCodec = .ofStates { system.value }
        clock = Mutex(StampClock(incarnation: incarnation))
        watch = TurnWatch(table, callDeadline: callDeadline)
        deadlines.onDue { item in self.due(item) }
        watch.onOverdue { place in self.overdue(place) }
    }

    private func due(_ item: Deadlines.Item) {
        switch item {
        case .turn(let turn, let instance): withdraw(turn, of: instance, .deadlinePassed)
        case .wire(let call): expire(call)
        case .remote(let call): wake(call)
        case .action(let action): action()
        }
    }

    /// Sets the actor system used to decode references.
    func bind(_ actorSystem: any DistributedActorSystem & AnyObject & Sendable) {
        system.bind(actorSystem)
    }

    // MARK: Identifiers

    /// The node's current incarnation. Calls in flight keep their ids when it changes.
    var incarnation: Incarnation { Incarnation(rawValue: rawIncarnation.load(ordering: .relaxed)) }

    func become(_ incarnation: Incarnation) {
        rawIncarnation.store(incarnation.rawValue, ordering: .relaxed)
        clock.withLock { $0.become(incarnation) }
        renewedAt.withLock { $0 = Clock.elapsed() }
    }

    /// Whether the node has just taken a new incarnation, as it does when a partition heals.
    func isRejoining(at now: Instant) -> Bool {
        renewedAt.withLock { $0.map { now < $0.advanced(by: Limits.rejoinTime) } ?? false }
    }

    func mintEpoch() -> Epoch {
        Epoch(clock.withLock { $0.mint(at: Clock.now()) })
    }

    /// Observes another node's epoch, so that all later local epochs are higher.
    ///
    /// - Returns: `false` if the epoch is more than a year ahead. It is then counted and must be ignored.
    func observe(_ epoch: Epoch) -> Bool {
        let isPlausible = clock.withLock { $0.observe(epoch.stamp, at: Clock.now()) }
        if !isPlausible {
            meters.count(.refusedEpoch)
            if epochLog.admits(at: Clock.elapsed()) {
                logger.warning(
                    "rejected an epoch too far in the future: check the clocks", metadata: ["epoch": "\(epoch)"])
            }
        }
        return isPlausible
    }

    func mintTurn() -> TurnID {
        TurnID(incarnation: incarnation, sequence: lastTurn.add(1, ordering: .relaxed).newValue)
    }

    func mintRequest() -> RequestID {
        RequestID(caller: incarnation, sequence: lastRequest.add(1, ordering: .relaxed).newValue)
    }

    // MARK: Node lifecycle

    /// The connections to other nodes; `nil` unless the node is running.
    var switchboard: Switchboard? { switchboardSlot.withLock { $0 } }

    func connect(_ switchboard: Switchboard) {
        switchboardSlot.withLock { $0 = switchboard }
    }

    /// Sets an observer for transport events.
    func onReport(_ report: @escaping @Sendable (TransportNews) -> Void) {
        reports.withLock { $0 = Callback(report) }
    }

    /// The owning node; `nil` once it is deallocated.
    var home: (any Home)? { homeSlot.withLock { $0.value } }

    func belong(to home: any Home) { homeSlot.withLock { $0.value = home } }

    /// Whether the hub's initial sync is pending. A process missing from the table may then still be running.
    func isLearning(_ hub: HubID) -> Bool { home?.isLearning(hub) ?? false }

    /// Whether a partition bars this side of the cluster from running the hub's processes.
    func isPartitioned(_ hub: HubID) -> Bool { home?.isPartitioned(hub) ?? false }

    var clusterName: ClusterName { home?.clusterName ?? "" }

    var isOver: Bool { isClosed.load(ordering: .relaxed) }

    /// Fails all outstanding outgoing calls when the node leaves.
    func shutDown() {
        isClosed.store(true, ordering: .relaxed)
        switchboardSlot.withLock { $0 = nil }
        for call in pending.removeAll().map(\.call) + waiting.removeAll() { abandon(call) }
    }

    /// Breaks the retain cycles that would keep a stopped node in memory.
    func dissolve() {
        system.bind(nil)
        deadlines.onDue(nil)
        watch.end()
        reports.withLock { $0 = nil }
    }
}

/// The interface that `CallDriver` needs from its node.
protocol Home: AnyObject, Sendable {
    var clusterName: ClusterName { get }
    /// `nil` if the node has no such hub.
    func environment(of hub: HubID) -> HubEnvironment?
    /// Whether the node has this hub and the hub's initial sync is pending.
    func isLearning(_ hub: HubID) -> Bool
    /// Requests an on-demand start of a process that is not running. Waiting callers are notified when it has ended.
    func wakeIfPossible(_ id: ProcessID, calledAt: Instant) -> WakeProgress
    /// Whether a partition bars this side of the cluster from running the hub's processes.
    func isPartitioned(_ hub: HubID) -> Bool
    /// Whether the node or hub is shutting down, and no member takes the process.
    func hasNoSuccessor(_ id: ProcessID) -> Bool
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

/// Where the on-demand start of a process stands.
enum WakeProgress: Sendable {
    case underWay
    /// No member runs it, it is not asleep, and the caller did not say how to start it.
    case unknown
    case unsure(ViewDoubt)
    case failed(HubError)
}
