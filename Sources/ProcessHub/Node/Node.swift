// SPDX-License-Identifier: Apache-2.0

public import HubCore
public import Logging
public import ServiceLifecycle
internal import Synchronization

/// One member of a cluster: it listens, connects to others and runs the processes of its hubs.
///
/// ```swift
/// let node = Node(name: "a", listen: .loopback(7946), discovery: .seeds(["127.0.0.1:7947"]))
/// let hub = try Hub("carts", on: node) { $0.processes = [Cart.self] }
/// try await node.run {
///     let cart = try hub.process("cart-17", as: Cart.self)
///     print(try await cart.total)
/// }
/// ```
///
/// Add the node, not its hubs, to a `ServiceGroup`. Creating a node starts nothing, and a node can run only once. Calls
/// made before it runs wait for it, up to their deadline.
public final class Node: Service, Home {
    /// The default timeout for a call, including queueing, routing and retries: 5 seconds.
    public static let defaultCallDeadline = Limits.callDeadline

    /// The node's name, which must be unique in its cluster.
    public let name: NodeName
    /// Resolves references to the processes of all hubs of this node.
    public let actorSystem: HubActorSystem

    let calls: CallDriver
    let sampler = Sampler()
    let inquiries = Inquiries()
    let instances: Instances
    let plan: TransportPlan
    let lifecycle: NodeLifecycle
    /// Holds the latest view.
    let board = ViewBoard()
    let traits: NodeTraits
    let network: Network
    let statusDirectory: StatusDirectory?
    /// Runs the membership protocol; `nil` unless the node runs.
    let membership = Mutex<NodeDriver?>(nil)
    let addedSeeds = Mutex<[PeerAddress]>([])
    /// The addresses that this node publishes in a shared store, for discovery.
    let storedAddresses = Mutex<[PeerAddress]>([])
    let allowedShutdown = Mutex(Limits.usualShutdownTime)
    let components = NodeComponents()
    let backgroundTasks = BackgroundTasks()
    let logger: Logger
    /// DNS discovery is configured, but no name has resolved to an address yet.
    let lacksAddresses = Atomic(false)
    /// The outer `nil` means that ``contain(_:)`` was not called.
    let containment = Mutex<Containment??>(nil)
    let cordonReasons = Mutex(CordonReasons())
    let downtimes = Mutex(KnownDowntimes())

    /// Prepares a node. Settings are checked when it runs.
    ///
    /// - Parameters:
    ///   - name: unique in the cluster, such as `.automatic`; with TLS files the DNS name in the node's certificate.
    ///   - listen: where other nodes connect to; a free loopback port by default.
    ///   - advertise: the `host:port` that other nodes should connect to, if it differs from the listen address, such
    ///     as behind a port mapping or on a multi-homed machine. By default, peers determine the address.
    ///   - discovery: how to find other nodes.
    ///   - cluster: nodes of different clusters refuse each other.
    ///   - tls: required for every address but a loopback one.
    ///   - network: the expected latency between nodes; set it for clusters that span regions.
    ///   - traits: properties of the node that strategies can use.
    ///   - status: where the node keeps a file for `phub nodes`; by default it keeps none.
    ///   - callDeadline: the timeout for calls made on this node outside ``withCallDeadline(_:isolation:_:)``; must be
    ///     positive. A local turn that runs longer is logged.
    ///   - logger: where the node and its hubs log.
    public init(
        name: NodeName, listen: Listen = .loopback(0), advertise: String? = nil, discovery: Discovery = .none,
        cluster: ClusterName = "default", tls: TLS? = nil, network: Network = .sameRegion,
        traits: NodeTraits = NodeTraits(), status: StatusDirectory? = nil,
        callDeadline: Duration = Node.defaultCallDeadline, logger: Logger = Logger(label: "ProcessHub")
    ) {
        var logger = logger
        logger[metadataKey: "node"] = "\(name)"
        let incarnation = Incarnation(rawValue: .random(in: 1...UInt64.max))
        self.name = name
        self.logger = logger
        self.traits = traits
        self.network = network
        statusDirectory = status
        var identity = NodeIdentity(cluster: cluster, node: name, incarnation: incarnation)
        identity.features = .required
        plan = TransportPlan(
            identity: identity, listen: listen,
            advertise: advertise, discovery: discovery, tls: tls)
        calls = CallDriver(
            NodeContext(
                name: name, incarnation: incarnation, kinds: .ofProcesses, logger: logger,
                callDeadline: callDeadline))
        actorSystem = HubActorSystem(calls: calls)
        calls.context.bind(actorSystem)
        instances = Instances(calls: calls, actorSystem: actorSystem, logger: logger)
        lifecycle = NodeLifecycle(name: name)
        calls.context.belong(to: self)
    }

    deinit {
        // If the node never ran, its components still hold resources.
        components.end()
        calls.dissolve()
    }

    /// Adds a hub, before or while the node runs.
    ///
    /// - Throws: ``HubError`` with ``HubError/Code/invalidConfiguration`` if the node has a hub of this id, or too
    ///   many.
    func admit(_ component: any NodeComponent) throws(HubError) {
        if let view = board.view { component.viewChanged(view) }
        // A running node announces the hub, which then gets its first view. Otherwise this happens at startup.
        try components.admit(component) { [weak self] in
            self?.membership.withLock { $0 }?.post(.hubStarted(component.id))
        }
    }

    /// Runs code that must finish before the node starts. A call from this task fails at once, because it could only
    /// time out.
    package func beforeRunning<Value>(_ body: () async throws -> Value) async rethrows -> Value {
        calls.context.preparingTask.store(CurrentTask.address, ordering: .relaxed)
        defer { calls.context.preparingTask.store(0, ordering: .relaxed) }
        return try await body()
    }

    /// Switches the running node to a new incarnation after the members have declared it dead. Calls in flight keep
    /// their ids; new ids use the new incarnation.
    func become(_ incarnation: Incarnation) {
        calls.become(incarnation)
    }

    // The methods from here to `hasNoSuccessor` implement `Home`, the interface through which calls reach their node's
    // hubs. Most only forward to the hub.
    func environment(of hub: HubID) -> HubEnvironment? { components[hub]?.environment }
    func systemStates(of hub: HubID) -> (any SystemStateDelegate)? {
        (components[hub] as? HubRuntime)?.handler.systemStates
    }

    func isSyncPending(_ hub: HubID) -> Bool { components[hub].map { !$0.isInformed } ?? false }
    func routing(for call: MissedCall, in hub: HubID) -> Routing? { components[hub]?.routing(for: call) }
    func wakeIfPossible(_ id: ProcessID, calledAt: Instant, priority: CallPriority?) -> WakeProgress {
        components[id.hub]?.wakeIfPossible(id, calledAt: calledAt, priority: priority) ?? .unknown
    }
    func likelyOwner(of id: ProcessID) -> NodeName? {
        (components[id.hub] as? HubRuntime)?.wakes.likelyOwner(of: id.child)
    }
    func mayMixReleases(_ hub: HubID) -> Bool { (components[hub] as? HubRuntime)?.deploys.isFullyDeployed == false }
    func allLack(_ method: MethodName, of kind: ProcessKind, in hub: HubID) -> Bool {
        (components[hub] as? HubRuntime)?.deploys.allLack(method, of: kind) == true
    }
    func move(_ id: ProcessID, toRun method: MethodName, of kind: ProcessKind, by end: Instant) async throws(HubError)
        -> Bool
    {
        try await (components[id.hub] as? HubRuntime)?.deploys.move(id.child, toRun: method, of: kind, by: end) == true
    }
    func recentRoute(of id: ProcessID, calledAt: Instant) -> Route? {
        (components[id.hub] as? HubRuntime)?.recentRoute(of: id.child, calledAt: calledAt)
    }
    func raiseRecentRoute(of id: ProcessID, to route: Route) {
        (components[id.hub] as? HubRuntime)?.wakes.redirected(id.child, to: route)
    }
    func isPartitioned(_ hub: HubID) -> Bool { components[hub]?.isPartitioned ?? false }

    func lastTurns(of id: ProcessID) -> [TurnID] { instances.lastTurns(of: id) }

    func isStoreSilent(_ hub: HubID) -> Bool { components[hub]?.isStoreSilent == true }

    func hasNoSuccessor(_ id: ProcessID) -> Bool {
        instances.isLeaving || components[id.hub]?.hasNoSuccessor(id.child) == true
    }

    /// Returns a new epoch. It is higher than all that this node has seen.
    func mintEpoch() -> Epoch { calls.mintEpoch() }
}
