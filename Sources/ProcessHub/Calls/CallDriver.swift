// SPDX-License-Identifier: Apache-2.0

internal import Distributed
internal import HubCore
internal import HubTransport
internal import Logging
internal import Synchronization

/// Carries the calls of one node: those its code makes and those that reach its processes.
///
/// The decisions are the core's, in ``Gate`` and ``OutgoingCall``; this is what asks them and does what they say, never
/// under a lock.
@usableFromInline
final class CallDriver: Sendable {
    let name: NodeName
    private let life: Atomic<UInt64>
    let kinds: Kinds
    let table = ReadTable()
    let codec: Codec
    let deadlines = Deadlines()
    let memory: ReplyMemory
    let pending = Pending()
    let waiting = WaitingCallers()
    let waitingBytes: Budget
    let underWay = Budget(limit: Limits.callsUnderWay)
    let pause = CallPause()
    let watch: TurnWatch
    private let clock: Mutex<StampClock>
    let logger: Logger
    /// How long a call may take whose caller set no limit.
    let callDeadline: Duration
    let meters = Meters()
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
        life = Atomic(incarnation.rawValue)
        self.logger = logger
        self.callDeadline = callDeadline
        self.kinds = kinds
        self.system = system
        let limits = MemoryLimits(available: MachineMemory.available)
        memory = ReplyMemory(limit: limits.replyBytes)
        waitingBytes = Budget(limit: limits.waitingBytes)
        codec = Codec { system.value }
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

    /// Tells in which actor system references are decoded.
    func bind(_ actorSystem: any DistributedActorSystem & AnyObject & Sendable) {
        system.bind(actorSystem)
    }

    // MARK: Names for what happens

    /// The life of the node. It may take a new one; what is under way keeps the ids it has.
    var incarnation: Incarnation { Incarnation(rawValue: life.load(ordering: .relaxed)) }

    func become(_ incarnation: Incarnation) {
        life.store(incarnation.rawValue, ordering: .relaxed)
        clock.withLock { $0.become(incarnation) }
    }

    func mintEpoch() -> Epoch {
        Epoch(clock.withLock { $0.mint(at: Clock.now()) })
    }

    /// Takes note of an epoch of another node, so that every epoch minted here from now on is above it.
    ///
    /// - Returns: `false` for one that lies more than a year ahead, which is no epoch to follow: it was counted.
    func observe(_ epoch: Epoch) -> Bool {
        let isPlausible = clock.withLock { $0.observe(epoch.stamp, at: Clock.now()) }
        if !isPlausible {
            meters.count(.refusedEpoch)
            if epochLog.admits(at: Clock.elapsed()) {
                logger.warning("an epoch lies too far ahead", metadata: ["epoch": "\(epoch)"])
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

    // MARK: The node's life

    /// The way to other nodes, while the node runs.
    var switchboard: Switchboard? { switchboardSlot.withLock { $0 } }

    func connect(_ switchboard: Switchboard) {
        switchboardSlot.withLock { $0 = switchboard }
    }

    /// Tells who else hears what the transport reports.
    func onReport(_ report: @escaping @Sendable (TransportNews) -> Void) {
        reports.withLock { $0 = Callback(report) }
    }

    /// The node, while there is one.
    var home: (any Home)? { homeSlot.withLock { $0.value } }

    func belong(to home: any Home) { homeSlot.withLock { $0.value = home } }

    /// Whether a hub of this node is yet to hear what runs: what the table does not show may run all the same.
    func isLearning(_ hub: HubID) -> Bool { home?.isLearning(hub) ?? false }

    /// Whether a process that runs nowhere is about to begin, because it is called.
    func isWaking(_ id: ProcessID) -> Bool { home?.isWaking(id) ?? false }

    /// Whether this node's side of the cluster may run nothing of a hub.
    func isPartitioned(_ hub: HubID) -> Bool { home?.isPartitioned(hub) ?? false }

    var clusterName: ClusterName { home?.clusterName ?? "" }

    var isOver: Bool { isClosed.load(ordering: .relaxed) }

    /// The node leaves: what its own callers still wait for ends now.
    func shutDown() {
        isClosed.store(true, ordering: .relaxed)
        switchboardSlot.withLock { $0 = nil }
        for call in pending.removeAll().map(\.call) + waiting.removeAll() { abandon(call) }
    }

    /// Breaks the circles through which a node that is gone would stay in memory.
    func dissolve() {
        system.bind(nil)
        deadlines.onDue(nil)
        watch.end()
        reports.withLock { $0 = nil }
    }
}

/// A node, as its calls know it.
protocol Home: AnyObject, Sendable {
    var clusterName: ClusterName { get }
    /// Whether the node has this hub, and the hub is yet to hear what runs on the members.
    func isLearning(_ hub: HubID) -> Bool
    /// Somebody calls a process that runs nowhere. Whether it is about to begin for that; if not, and whenever that changes, who
    /// waits for it is told.
    func isWaking(_ id: ProcessID) -> Bool
    /// Why it could not.
    func wakingFault(of id: ProcessID) -> HubError?
    /// Whether its side of the cluster may run nothing of the hub.
    func isPartitioned(_ hub: HubID) -> Bool
}

/// The node owns its calls.
private struct WeakHome {
    weak var value: (any Home)?
}

/// The actor system, in which references are decoded. It owns the driver, so this is a circle until the node ends; a
/// weak reference would make every retain of the system take the slow path.
private final class SystemBox: Sendable {
    private let system = Mutex<(any AnyObject & Sendable)?>(nil)

    var value: (any Sendable)? { system.withLock { $0 } }

    func bind(_ system: (any AnyObject & Sendable)?) {
        self.system.withLock { $0 = system }
    }
}
