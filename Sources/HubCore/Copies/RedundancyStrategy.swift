// SPDX-License-Identifier: Apache-2.0

/// Decides on how many nodes a child has an instance, and which of these work.
///
/// One of them is called, and runs wherever the hub's distribution says; the others are its copies, on the nodes that would own it
/// next. The built-in ones are ``single``, ``replicated(_:model:signal:)`` and ``everywhere(model:signal:)``.
///
/// A value that only answers questions: the same on all members, and each time.
public protocol RedundancyStrategy: Sendable {
    /// Registered with the hub for as long as it uses the strategy; none by default.
    var hooks: [Hook] { get }
    /// Of which roles processes are told by ``RoleSignal``; of all by default.
    var signal: RoleSignal { get }

    /// On how many nodes the child has an instance, the one that is called among them. Where there are fewer nodes, it is on
    /// all of them, and more are made when nodes come.
    func copies(of child: Child, in view: PlacementView) -> Int

    /// Which of a child's instances work: these run their bodies and take calls of ``Role/active`` processes. By default only
    /// the one that is called.
    ///
    /// - Parameters:
    ///   - child: the child whose instances these are.
    ///   - hosts: the nodes that have one, that of the called one first; it works whatever the answer.
    func active(of child: ChildID, among hosts: [NodeName]) -> Set<NodeName>
}

extension RedundancyStrategy {
    public var hooks: [Hook] { [] }
    public var signal: RoleSignal { .all }
    public func active(of child: ChildID, among hosts: [NodeName]) -> Set<NodeName> { Set(hosts.prefix(1)) }
}

/// Of which roles a process is told when it begins and when its role changes.
public enum RoleSignal: Hashable, Sendable, CaseIterable {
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

/// What the copies of a child do while all is well.
public enum RedundancyModel: Hashable, Sendable, CaseIterable {
    /// One instance works, the others wait to take its place.
    case activePassive
    /// All of them work, each for itself: they share no state.
    case activeActive
}

/// Each child has one instance.
public struct SingleInstance: RedundancyStrategy, Hashable {
    public init() {}
    public func copies(of child: Child, in view: PlacementView) -> Int { 1 }
}

/// Each child has an instance on several nodes.
public struct ReplicatedInstances: RedundancyStrategy, Hashable {
    public var copies: Int
    public var model: RedundancyModel
    public var signal: RoleSignal

    public init(_ copies: Int = 2, model: RedundancyModel = .activePassive, signal: RoleSignal = .all) {
        self.copies = copies
        self.model = model
        self.signal = signal
    }

    public func copies(of child: Child, in view: PlacementView) -> Int { copies }

    public func active(of child: ChildID, among hosts: [NodeName]) -> Set<NodeName> {
        model == .activeActive ? Set(hosts) : Set(hosts.prefix(1))
    }
}

extension RedundancyStrategy where Self == SingleInstance {
    /// The default: one instance.
    public static var single: SingleInstance { SingleInstance() }
}

extension RedundancyStrategy where Self == ReplicatedInstances {
    /// - Parameters:
    ///   - copies: on how many nodes each child has an instance, the one that is called among them.
    ///   - model: whether one instance is active, or all are.
    ///   - signal: of which roles processes are told.
    public static func replicated(
        _ copies: Int = 2, model: RedundancyModel = .activePassive, signal: RoleSignal = .all
    ) -> ReplicatedInstances {
        ReplicatedInstances(copies, model: model, signal: signal)
    }

    /// On every member.
    public static func everywhere(
        model: RedundancyModel = .activePassive, signal: RoleSignal = .all
    ) -> ReplicatedInstances {
        ReplicatedInstances(.max, model: model, signal: signal)
    }
}
