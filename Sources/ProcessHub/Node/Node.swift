// SPDX-License-Identifier: Apache-2.0

public import HubCore
internal import HubTransport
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
/// A node is the `Service` of its hubs: add it, and not them, to a `ServiceGroup`. Making one starts nothing; it runs
/// once. Calls that are made before it runs wait for it, until their deadline.
public final class Node: Service, Home {
    /// How long a call waits, is routed and is sent again if neither its caller nor its node says otherwise: 5 s.
    public static let defaultCallDeadline = Limits.callDeadline

    public let name: NodeName
    /// Resolves references to the processes of all hubs of this node.
    public let actorSystem: HubActorSystem

    let calls: CallDriver
    let instances: Instances
    let plan: TransportPlan
    let life: NodeLife
    let board = ViewBoard()
    let traits: NodeTraits
    let network: Network
    let statusDirectory: StatusDirectory?
    let membership = Mutex<NodeDriver?>(nil)
    let components = NodeComponents()
    let companions = Companions()
    let logger: Logger
    /// It is to find others by DNS names, and none of them had an address yet.
    let lacksAddresses = Atomic(false)

    /// Prepares a node. Settings are checked when it runs.
    ///
    /// - Parameters:
    ///   - name: unique in the cluster; with TLS the DNS name in the node's certificate.
    ///   - listen: where other nodes connect to; a free loopback port by default.
    ///   - advertise: the address `host:port` that others are told to connect to, where that is another one than the node
    ///     listens on: behind a mapped port, or on a machine in several networks. Without it others find out by themselves.
    ///   - discovery: whom to connect to.
    ///   - cluster: nodes of different clusters refuse each other.
    ///   - tls: required for every address but a loopback one.
    ///   - network: how far apart the nodes are; for regions that are far from each other.
    ///   - traits: what strategies may want to know about the node.
    ///   - status: where the node keeps a file for `phub nodes`; by default it keeps none.
    ///   - callDeadline: how long the calls made on this node may take where ``withDeadline(_:isolation:_:)`` sets no limit; more
    ///     than zero. A turn of a caller on this node that takes longer is told in the log.
    ///   - turnsOnEventLoops: without effect: no code of a process ever runs on an event loop.
    ///   - logger: where the node and its hubs log.
    public init(
        name: NodeName, listen: Listen = .loopback(0), advertise: String? = nil, discovery: Discovery = .none,
        cluster: ClusterName = "default", tls: TLS? = nil, network: Network = .sameRegion,
        traits: NodeTraits = NodeTraits(), status: StatusDirectory? = nil,
        callDeadline: Duration = Node.defaultCallDeadline, turnsOnEventLoops: Bool = true,
        logger: Logger = Logger(label: "ProcessHub")
    ) {
        var logger = logger
        logger[metadataKey: "node"] = "\(name)"
        let incarnation = Incarnation(rawValue: .random(in: 1...UInt64.max))
        self.name = name
        self.logger = logger
        self.traits = traits
        self.network = network
        statusDirectory = status
        plan = TransportPlan(
            identity: NodeIdentity(cluster: cluster, node: name, incarnation: incarnation), listen: listen,
            advertise: advertise, discovery: discovery, tls: tls)
        calls = CallDriver(
            name: name, incarnation: incarnation, kinds: .ofProcesses, logger: logger,
            callDeadline: callDeadline)
        actorSystem = HubActorSystem(calls: calls)
        calls.bind(actorSystem)
        instances = Instances(calls: calls, actorSystem: actorSystem, logger: logger)
        life = NodeLife(name: name)
        calls.belong(to: self)
    }

    deinit {
        // A node that never ran leaves components that still hold what they would have used.
        components.end()
        calls.dissolve()
    }

    /// Takes in a hub, before the node runs or while it does.
    ///
    /// - Throws: ``HubError`` with ``HubError/Code/invalidConfiguration`` if the node has a hub of this id, or too many.
    func admit(_ component: any NodeComponent) throws(HubError) {
        if let view = board.view { component.viewChanged(view) }
        // A node that runs tells the members, and the hub's first view follows; one that is yet to run does so when it begins.
        try components.admit(component) { [weak self] in
            self?.membership.withLock { $0 }?.post(.hubStarted(component.id))
        }
    }

    /// The living node goes on under a new incarnation: calls under way keep their ids, what is minted later is of the
    /// new life.
    func become(_ incarnation: Incarnation) {
        calls.become(incarnation)
    }

    func isLearning(_ hub: HubID) -> Bool { components[hub].map { !$0.isInformed } ?? false }
    func isWaking(_ id: ProcessID) -> Bool { components[id.hub]?.isWaking(id) ?? false }
    func wakingFault(of id: ProcessID) -> HubError? { components[id.hub]?.wakingFault(of: id.child) }
    func isPartitioned(_ hub: HubID) -> Bool { components[hub]?.isPartitioned ?? false }

    func mintEpoch() -> Epoch { calls.mintEpoch() }

    /// Takes note of an epoch of another node, so that every epoch minted here from now on is above it.
    ///
    /// - Returns: `false` for one that lies more than a year ahead, which is no epoch to follow: it was counted.
    func observe(_ epoch: Epoch) -> Bool { calls.observe(epoch) }
}
