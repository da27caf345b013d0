// SPDX-License-Identifier: Apache-2.0

internal import HubCore
public import Logging
public import ProcessHub
internal import Synchronization

/// Real nodes in this OS process that a test can crash, cut off and replace. `withTestCluster` makes one.
///
/// Each method that changes the cluster returns when it has settled; see ``settle()``. It throws a `HubError` if a node
/// does not exist or is in the wrong state, and `CancellationError` if the task is cancelled.
public final class TestCluster: Sendable {
    /// The settings of a test cluster, apart from those of its hub.
    public struct Options: Sendable {
        /// Whether each `Handover` process that was called moves to another node before the test's call returns. A
        /// field that `prepareHandoverState` forgets is then lost at once. The call throws if the handover fails.
        public var movesAfterEveryCall: Bool
        /// Whether a call is treated as a remote one even if its process is on the same node. The method then sees neither
        /// the caller's task-local values nor its objects.
        public var callsAreRemote = false
        /// The id of the hub.
        public var hub: HubID
        /// The timeout of calls, in real time. It is longer than in production, because test machines are busy.
        public var callDeadline: Duration
        /// The `callDeadline` of your nodes in production; 5 seconds by default. The cluster warns of a send or a timer
        /// whose method takes longer, unless it has a longer deadline of its own.
        public var productionCallDeadline: Duration = Limits.callDeadline
        /// Where the nodes and the cluster log. By default the nodes log only errors.
        public var logger: Logger?

        /// Creates options; by default, the hub is named `test`, calls have 30 seconds and cause no moves.
        public init(
            movesAfterEveryCall: Bool = false, hub: HubID = "test", callDeadline: Duration = .seconds(30),
            logger: Logger? = nil
        ) {
            self.movesAfterEveryCall = movesAfterEveryCall
            self.hub = hub
            self.callDeadline = callDeadline
            self.logger = logger
        }

        /// The defaults, with ``movesAfterEveryCall``.
        public static var movingAfterEveryCall: Options { Options(movesAfterEveryCall: true) }

        /// The defaults, with ``callsAreRemote``.
        public static var remoteCalls: Options {
            var options = Options()
            options.callsAreRemote = true
            return options
        }
    }

    typealias Configure = @Sendable (inout HubConfiguration, NodeName) throws -> Void

    enum Fate { case crashed, left }

    struct State {
        var configure: Configure
        var nodes: [NodeName: TestNode] = [:]
        var fates: [NodeName: Fate] = [:]
        var traits: [NodeName: NodeTraits] = [:]
        /// The nodes that were launched since the cluster last settled after a start.
        var launched: [TestNode] = []
        /// Replaces the node that has crashed at a save.
        var replacement: Task<Void, Never>?
        /// How long the cluster has waited for each pending step of a timer, a send or an activity.
        var waits: [OwedWork: Duration] = [:]
        var isOver = false
    }

    /// The name of the node that runs ``hub``. It counts as a member for quorums and `minimumMembers`.
    public static let caller: NodeName = "caller"

    let options: Options
    let logger: Logger
    let name = ClusterName("test-\(UInt64.random(in: 0 ... .max))")
    let time = ManualClock()
    let network = TestNetwork()
    let calls: CallWatch
    let slowMethods: SlowMethods
    let shapes: ShapeWatch
    let crashRun = CrashRun.current
    let stores: TestStores
    let state: Mutex<State>
    /// Set before the test begins, and kept after it.
    let callerHub = Mutex<Hub?>(nil)

    /// The clock that the processes see as `context.clock`. It stands still except in ``advance(by:)``.
    public let clock: HubClock
    /// The test's own handle on the shared clock. Each node has another.
    private let hand: ManualClock.Hand

    init(store: TestStore, options: Options, configure: @escaping Configure) {
        var errors = Logger(label: "HubTesting")
        errors.logLevel = .error
        self.options = options
        logger = options.logger ?? errors
        calls = CallWatch(time)
        let warnings = options.logger ?? Logger(label: "HubTesting")
        slowMethods = SlowMethods(time, deadline: options.productionCallDeadline, warnings)
        shapes = ShapeWatch { type, why in
            warnings.warning(
                "the schema is wrong about a type with hand-written coding: declare its shape with ShapeDeclaring",
                metadata: ["type": "\(type)", "why": "\(why)"])
        }
        stores = TestStores(store)
        state = Mutex(State(configure: configure))
        hand = ManualClock.Hand(time)
        clock = HubClock(hand)
    }

    /// The hub on the node ``caller``, which runs no processes and cannot crash.
    ///
    /// ``deploy(_:)`` and ``restartAll(crashing:)`` replace it, so do not keep it. References to processes stay valid.
    public var hub: Hub {
        guard let hub = callerHub.withLock({ $0 }) else { preconditionFailure("a test begins after the caller's hub") }
        return hub
    }

    /// The nodes that run or are paused, sorted by name, without ``caller``.
    public var nodes: [NodeName] { workers.map(\.name) }

    /// The hub of a node, to call or look from there.
    public func hub(on name: NodeName) throws(HubError) -> Hub {
        if name == Self.caller { return hub }
        guard let hub = try worker(name).hub else { throw HubError(misuse: "node \(name) has no hub") }
        return hub
    }

    /// The node that runs a process. During a partition, the side of ``caller`` comes first.
    ///
    /// - Parameter id: the child id; for an entity, its reference's `id.child`.
    /// - Throws: `HubError` with `unknownProcess` if no node runs it, for example because it sleeps.
    public func host(of id: ChildID) throws(HubError) -> NodeName {
        let hosts = live.filter { $0.runs(id) }.map(\.name)
        guard let host = hosts.first(where: { network.connects(Self.caller, $0) }) ?? hosts.first else {
            throw HubError(.unknownProcess, "no node of the test cluster runs \(id)", outcome: .notExecuted)
        }
        return host
    }

    // MARK: Nodes by name

    var live: [TestNode] { state.withLock { Array($0.nodes.values) }.sorted { $0.name < $1.name } }

    /// The live nodes that host processes: all but `caller`.
    var workers: [TestNode] { live.filter { $0.name != Self.caller } }

    func worker(_ name: NodeName) throws(HubError) -> TestNode {
        try checkKnown(name)
        guard let node = state.withLock({ $0.nodes[name] }) else {
            throw HubError(.nodeStopped, "node \(name) has crashed or left", outcome: .notExecuted)
        }
        return node
    }

    /// - Throws: `HubError` unless the name is that of a node, past or present, that runs processes.
    func checkKnown(_ name: NodeName) throws(HubError) {
        try checkRunning()
        guard name != Self.caller else { throw HubError(misuse: "the node \(name) runs the test, and has no faults") }
        guard state.withLock({ $0.traits[name] != nil }) else {
            throw HubError(.unknownNode, "the test cluster has no node \(name), only \(nodes)", outcome: .notExecuted)
        }
    }

    func checkRunning() throws(HubError) {
        guard state.withLock({ $0.isOver }) else { return }
        throw HubError(.nodeStopped, "the test cluster has ended", outcome: .notExecuted)
    }

    // MARK: Beginning and end

    func begin(nodes count: Int) async throws {
        if options.movesAfterEveryCall { calls.moveCalledProcesses(of: options.hub) { try await self.moveOn($0) } }
        for _ in 0..<count { try await launch(prepare(reserveName(NodeTraits()))) }
        state.withLock { $0.traits[Self.caller] = NodeTraits(weight: 0) }
        let caller = try prepare(Self.caller)
        callerHub.withLock { $0 = caller.hub }
        try await launch(caller)
        try await settleAfterStart()
    }

    func end() async {
        state.withLock { $0.isOver = true }
        await untilReplaced()
        calls.end()
        let all = live
        for node in all { node.access.end() }
        for node in all { node.node.halt(isCrash: node.phase == .paused) }
        for node in all { time.end(node.testHooks.hand) }
        time.end(hand)
        for node in all { await node.untilEnded() }
    }
}
