// SPDX-License-Identifier: Apache-2.0

internal import Distributed
public import HubCore

/// A named group of processes with one configuration. Nodes that run a hub of the same id form its members, and its
/// processes are also called its *children*.
///
/// ```swift
/// let hub = try Hub("carts", on: node) { $0.processes = [Cart.self] }
/// ```
///
/// Operations requested before the node runs wait for it, up to their deadline. Lookups, lists and references use local
/// data: they never wait or use the network.
public final class Hub: Sendable {
    /// The hub's name, which is the same on all its members and unique on a node.
    public let id: HubID
    /// The local node, on which this hub was created.
    public let node: Node
    let runtime: HubRuntime
    let resolver: Resolver

    /// Prepares a hub; nothing runs before its node does.
    ///
    /// - Parameters:
    ///   - id: the hub's name, the same on all members.
    ///   - node: the node that will run it.
    ///   - configure: sets ``HubConfiguration/processes`` and any other settings.
    /// - Throws: ``HubError``: the id or a kind's name is invalid, two types claim one kind name, a kind is generic or
    ///   has two methods of one name or lacks a dependency, a declared child exceeds a limit or appears twice, two
    ///   hooks of one key have the same id, entities have no store, or the node already has a hub with this id. Also
    ///   rethrows errors from
    ///   `configure`. No hub is created, but kinds registered before the error stay known to the node, which can call
    ///   them.
    public init(
        _ id: HubID, on node: Node, _ configure: (inout HubConfiguration) throws -> Void = { _ in }
    ) throws {
        try id.validate()
        var configuration = HubConfiguration()
        try configure(&configuration)
        let ownKinds = configuration.processes
        let jobs = try JobTable(addedTo: &configuration)
        try configuration.validate()
        // A store that belongs to one node needs a node name that stays the same across restarts.
        if configuration.store?.isShared == false, node.name == .automatic { throw HubError.needsLastingName }
        configuration.store = try configuration.store?.store(for: node.clusterName)
        var kinds: Set<ProcessKind> = []
        for type in configuration.processes { kinds.insert(try node.calls.kinds.register(type).kind) }
        try Histories.check(kinds.compactMap(node.calls.kinds.plan(of:)), in: configuration.store)
        // The library's own processes deliver the pending messages of stopped processes, and keep undeliverable ones.
        let systemProcesses = try [
            node.calls.kinds.register(OutboxDrainer.self), node.calls.kinds.register(DeadLetterBox.self),
        ]
        if !kinds.isEmpty { kinds.formUnion(systemProcesses.map(\.kind)) }
        self.id = id
        self.node = node
        resolver = Resolver(hub: id, actorSystem: node.actorSystem)
        runtime = HubRuntime(
            id, configuration, kinds: kinds, instances: node.instances, clock: node.components.clock(of: id),
            distance: MembershipSettings.distance(roundTrip: node.network.roundTrip))
        runtime.histories.keep(under: node.traits.labels["version"] ?? "")
        let hooks = [
            configuration.distribution.hooks, configuration.migration.hooks, configuration.partition.hooks,
            configuration.synchronization.hooks, configuration.redundancy.hooks, configuration.hooks,
        ]
        try runtime.hooks.add(Array(hooks.joined()))
        try jobs?.checkBackfills(in: self)
        if node.traits.weight > 0 { try configuration.requireStore(for: ownKinds) }
        try node.admit(runtime)
        jobs?.start(in: self)
    }

    init(_ runtime: HubRuntime, on node: Node) {
        id = runtime.id
        self.node = node
        self.runtime = runtime
        resolver = Resolver(hub: id, actorSystem: node.actorSystem)
    }

    /// Creates an empty hub that has already ended, as a stand-in where no running hub exists.
    static func ended(_ id: HubID, on name: NodeName) -> Hub {
        let node = Node(name: name)
        let runtime = HubRuntime(id, HubConfiguration(), kinds: [], instances: node.instances)
        runtime.end()
        return Hub(runtime, on: node)
    }

    /// A typed reference to a child, whether or not it runs.
    ///
    /// Never waits or uses the network. Each call through the reference goes to the process's current location.
    ///
    /// - Throws: ``HubError``: the id is invalid, the child is known and of another kind, or the type cannot be a kind.
    public func process<P: HubProcess>(_ id: ChildID, as type: P.Type) throws(HubError) -> P {
        try resolver.process(id, as: type)
    }

    /// A typed reference that starts the child on demand when it is called.
    ///
    /// ```swift
    /// let cart = try hub.process("cart-17", as: Cart.self, orStart: .init(), idle: .seconds(600))
    /// try await cart.add("book")
    /// ```
    ///
    /// The child starts once in the cluster, even if several calls race. This method never waits or uses the network. A
    /// reference sent to another node does not carry the information needed to start the child.
    ///
    /// - Parameters:
    ///   - id: unique in the hub.
    ///   - type: the kind of process.
    ///   - arguments: the initializer's arguments. A running or sleeping child keeps its original ones.
    ///   - metadata: its metadata, if a call starts it.
    ///   - tags: its tags, if a call starts it.
    ///   - idle: the instance ends after this long without a call (up to 25% later). The next call from any node
    ///     wakes a ``Handover`` process with its state, so without a ``HubConfiguration/store`` it stays awake. Any other
    ///     process starts fresh, and only through a reference like this one.
    /// - Throws: ``HubError`` as ``process(_:as:)`` does, and if the child breaks a limit.
    public func process<P: HubProcess>(
        _ id: ChildID, as type: P.Type, orStart arguments: P.Arguments, metadata: [String: MetadataValue] = [:],
        tags: Set<String> = [], idle: Duration? = nil
    ) throws(HubError) -> P {
        var child = Child(type, id: id, arguments, metadata: metadata, tags: tags)
        child.idle = idle
        try ChildRules.check(child)
        return try resolver.process(id, as: type, orStart: child)
    }
}
