// SPDX-License-Identifier: Apache-2.0

/// Decides how many nodes have an instance of a child, and which instances are active.
///
/// The primary instance receives calls and is placed by the hub's distribution. The replicas run on the nodes that
/// would own the child next. The built-in strategies are ``single``, ``replicated(_:model:signal:)`` and
/// ``everywhere(model:signal:)``.
///
/// A strategy must be pure: it gives the same answers on all members, every time.
public protocol RedundancyStrategy: Sendable {
    /// Registered with the hub for as long as it uses the strategy; none by default.
    var hooks: [Hook] { get }
    /// The roles that processes are notified of, as a ``RoleSignal``; all by default.
    var signal: RoleSignal { get }

    /// The number of instances, including the primary. With too few nodes, each gets one, and more instances are
    /// created as nodes join.
    func copies(of child: Child, in view: PlacementView) -> Int

    /// The nodes whose instances run their bodies and receive calls for ``Role/active`` processes. By default only the
    /// primary is active.
    ///
    /// - Parameters:
    ///   - child: the child whose instances these are.
    ///   - hosts: the nodes with an instance, starting with the primary, which is always active.
    func active(of child: ChildID, among hosts: [NodeName]) -> Set<NodeName>
}

extension RedundancyStrategy {
    /// By default, the strategy registers no hooks.
    public var hooks: [Hook] { [] }
    /// By default, processes are notified of both roles.
    public var signal: RoleSignal { .all }
    /// By default, only the primary is active.
    public func active(of child: ChildID, among hosts: [NodeName]) -> Set<NodeName> { Set(hosts.prefix(1)) }
}

/// The roles that a process is notified of when it starts and when its role changes.
public enum RoleSignal: Hashable, Sendable, CaseIterable {
    /// A process is notified of no role, only of becoming active, only of becoming passive, or of both.
    case none, active, passive, all

    package func tells(_ role: Role) -> Bool {
        switch self {
        case .none: false
        case .active: role == .active
        case .passive: role == .passive
        case .all: true
        }
    }
}

/// How a child's replicas behave in normal operation.
public enum RedundancyModel: Hashable, Sendable, CaseIterable {
    /// One instance is active, and the others wait to take over.
    case activePassive
    /// All instances are active and share no state.
    case activeActive
}

/// Each child has one instance.
public struct SingleInstance: RedundancyStrategy, Hashable {
    /// Creates the strategy that `.single` returns.
    public init() {}
    /// Returns 1 for every child.
    public func copies(of child: Child, in view: PlacementView) -> Int { 1 }
}

/// Each child has an instance on several nodes.
public struct ReplicatedInstances: RedundancyStrategy, Hashable {
    /// The number of instances of each child, including the primary; at least 1.
    public var copies: Int
    /// Whether only the primary is active, or all instances are.
    public var model: RedundancyModel
    /// The roles for which a process's `roleChanged(to:)` is called.
    public var signal: RoleSignal

    /// Creates the strategy; by default, with a primary and one passive replica.
    public init(_ copies: Int = 2, model: RedundancyModel = .activePassive, signal: RoleSignal = .all) {
        self.copies = copies
        self.model = model
        self.signal = signal
    }

    /// Returns the same number for every child, even if there are fewer members.
    public func copies(of child: Child, in view: PlacementView) -> Int { copies }

    /// Returns all hosts for `.activeActive`, and otherwise only the primary.
    public func active(of child: ChildID, among hosts: [NodeName]) -> Set<NodeName> {
        model == .activeActive ? Set(hosts) : Set(hosts.prefix(1))
    }
}

extension RedundancyStrategy where Self == SingleInstance {
    /// The default: one instance.
    public static var single: SingleInstance { SingleInstance() }
}

extension RedundancyStrategy where Self == ReplicatedInstances {
    /// Runs instances of each child on several members; by default, a primary and one passive replica.
    ///
    /// - Parameters:
    ///   - copies: the number of instances of each child, including the primary.
    ///   - model: whether one instance is active, or all are.
    ///   - signal: the roles that processes are notified of.
    public static func replicated(
        _ copies: Int = 2, model: RedundancyModel = .activePassive, signal: RoleSignal = .all
    ) -> ReplicatedInstances {
        ReplicatedInstances(copies, model: model, signal: signal)
    }

    /// Runs an instance of each child on every member.
    public static func everywhere(
        model: RedundancyModel = .activePassive, signal: RoleSignal = .all
    ) -> ReplicatedInstances {
        ReplicatedInstances(.max, model: model, signal: signal)
    }
}

extension RedundancyStrategy {
    /// Whether other nodes keep an instance of a process.
    package var hasSpareInstances: Bool { !(self is SingleInstance) && (self as? ReplicatedInstances)?.copies != 1 }
}
