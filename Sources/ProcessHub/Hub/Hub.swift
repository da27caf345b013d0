// SPDX-License-Identifier: Apache-2.0

internal import Distributed
public import HubCore

/// A named group of processes with one configuration. Nodes that run a hub of the same id form its members.
///
/// ```swift
/// let hub = try Hub("carts", on: node) { $0.processes = [Cart.self] }
/// ```
///
/// Operations that are asked before the node runs wait for it, at most until their deadline. Lookups, lists and references
/// never wait and never touch the network: they show what this node knows.
public final class Hub: Sendable {
    public let id: HubID
    public let node: Node
    let runtime: HubRuntime
    let resolver: Resolver

    /// Prepares a hub; nothing runs before its node does.
    ///
    /// - Throws: ``HubError``: the id or a kind's name is invalid, two types claim one kind name, a kind is generic or
    ///   has two methods of one name, a child of the configuration breaks a limit or is named twice, two hooks of one key have
    ///   the same id, or the node has a hub of this id already; and what `configure` throws. The hub does not exist then; kinds that were found in order
    ///   before stay known to the node, which can call them.
    public init(
        _ id: HubID, on node: Node, _ configure: (inout HubConfiguration) throws -> Void = { _ in }
    ) throws {
        try id.validate()
        var configuration = HubConfiguration()
        try configure(&configuration)
        try configuration.validate()
        configuration.store = try configuration.store?.store(for: node.clusterName)
        var kinds: Set<ProcessKind> = []
        for type in configuration.processes { kinds.insert(try node.calls.kinds.register(type).kind) }
        self.id = id
        self.node = node
        resolver = Resolver(hub: id, actorSystem: node.actorSystem)
        runtime = HubRuntime(
            id, configuration, kinds: kinds, instances: node.instances, clock: node.components.clock(of: id),
            network: node.network)
        try runtime.hooks.add(
            configuration.distribution.hooks + configuration.migration.hooks + configuration.partition.hooks
                + configuration.synchronization.hooks + configuration.redundancy.hooks + configuration.hooks)
        try node.admit(runtime)
    }

    /// The same hub once more.
    init(_ runtime: HubRuntime, on node: Node) {
        id = runtime.id
        self.node = node
        self.runtime = runtime
        resolver = Resolver(hub: id, actorSystem: node.actorSystem)
    }

    /// A hub whose node has left.
    static func ended(_ id: HubID, on name: NodeName) -> Hub {
        let node = Node(name: name)
        let runtime = HubRuntime(id, HubConfiguration(), kinds: [], instances: node.instances)
        runtime.end()
        return Hub(runtime, on: node)
    }

    /// A typed reference to a child, whether or not it runs.
    ///
    /// Never waits and never touches the network. A call through the reference finds the process where it is then.
    ///
    /// - Throws: ``HubError``: the id is invalid, the child is known and of another kind, or the type cannot be a kind.
    public func process<P: HubProcess>(_ id: ChildID, as type: P.Type) throws(HubError) -> P {
        try resolver.process(id, as: type)
    }

    /// A typed reference to a child that begins when it is called, if it does not run.
    ///
    /// ```swift
    /// let cart = try hub.process("cart-17", as: Cart.self, orStart: .init(), idle: .seconds(600))
    /// try await cart.add("book")
    /// ```
    ///
    /// It begins once in the whole cluster, however many call at a time. This never waits and never touches the network. A reference
    /// that is sent to another node does not say how to start the child.
    ///
    /// - Parameters:
    ///   - id: unique in the hub.
    ///   - type: the kind of process.
    ///   - arguments: what it is made from, unless it runs or sleeps: then it keeps its own.
    ///   - metadata: its metadata, if a call starts it.
    ///   - tags: its tags, if a call starts it.
    ///   - idle: it ends when nobody has called it for so long, up to a quarter more, and the next call of any node wakes it. With a
    ///     ``HubConfiguration/store`` a process that conforms to ``Handover`` goes on with its state; any other begins anew, and only a
    ///     reference like this one wakes it.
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
