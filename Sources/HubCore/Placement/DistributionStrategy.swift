// SPDX-License-Identifier: Apache-2.0

/// Decides which node runs each child, for a batch of children at a time.
///
/// There are two ways to place children. ``owners(of:copies:in:)`` must give the same result on every node and on every
/// call, as hashing does. ``place(_:_:copies:in:)`` is called once with the full child definitions, and its result is
/// recorded, so it can use load, randomness or the start options.
///
/// For children that require labels, the view has only the members with those labels. So a batch may come in parts.
///
/// ```swift
/// struct ByName: DistributionStrategy {
///     func owners(of children: [ChildID], copies: Int, in view: PlacementView) -> [[NodeName]] {
///         let names = view.members.map(\.name).sorted()
///         return children.map { _ in Array(names.prefix(copies)) }
///     }
/// }
/// ```
public protocol DistributionStrategy: Sendable {
    /// Which node decides the placement; ``DecidedBy/everyNode`` by default. ``DecidedBy/leader`` is the older way to
    /// record placements: it makes ``place(_:_:copies:in:)`` default to ``owners(of:copies:in:)``.
    var decidedBy: DecidedBy { get }
    /// Whether children move when a node joins; `true` by default. Recorded placements are recomputed only if the
    /// strategy uses load.
    var movesOnJoin: Bool { get }
    /// Hooks that are registered while the hub uses this strategy; none by default.
    var hooks: [Hook] { get }

    /// How nodes measure their load, or `nil` (the default) if the strategy does not use load.
    var loadMeasurement: LoadMeasurement? { get }

    /// Validates a start before it takes effect. Called once, on the requesting node. The default accepts every start.
    ///
    /// - Throws: ``HubError`` if these children cannot be placed. None of them is started then.
    func validate(_ children: [Child], _ options: StartOptions) throws(HubError)

    /// Returns the owners of each child. The first owner runs the child.
    ///
    /// With ``DecidedBy/everyNode`` the same children, copies and members must give the same answer on every node and
    /// each time.
    ///
    /// - Parameters:
    ///   - children: the ids to place.
    ///   - copies: the number of nodes per child, at least 1. Return fewer if there are not enough members.
    ///   - view: the available members. The result must not contain other nodes.
    /// - Returns: one list per child, in the same order. A list is empty if no node can run the child.
    func owners(of children: [ChildID], copies: Int, in view: PlacementView) -> [[NodeName]]

    /// Returns the nodes for each child, in order of preference. The default returns `nil`, which leaves the decision
    /// to ``owners(of:copies:in:)``.
    ///
    /// The requesting node calls this once per start, and the result is recorded with the children. If all recorded
    /// nodes of a child are lost, one node calls it again with those nodes in ``Child/nodes``. Return the same nodes to
    /// make the child wait for them. Any other list without a member leaves the decision to `owners`.
    ///
    /// This method may be slow: it does not block other work.
    ///
    /// - Parameters:
    ///   - children: the children to place.
    ///   - options: the start options, or `nil` when children are placed again.
    ///   - copies: the number of nodes per child, at least 1.
    ///   - view: the available members. The whole start fails if a child gets any other node, or no node.
    /// - Returns: one list per child, in the same order. ``NodeName/anywhere`` means any other node.
    func place(
        _ children: [Child], _ options: StartOptions?, copies: Int, in view: PlacementView
    ) -> [[NodeName]]?
}

extension DistributionStrategy {
    /// By default, every node computes the owners itself.
    public var decidedBy: DecidedBy { .everyNode }
    /// By default, children move to a joining node that owns them.
    public var movesOnJoin: Bool { true }
    /// By default, the strategy registers no hooks.
    public var hooks: [Hook] { [] }
    /// By default `nil`, so nodes do not measure their load.
    public var loadMeasurement: LoadMeasurement? { nil }
    /// By default, every start is accepted.
    public func validate(_ children: [Child], _ options: StartOptions) throws(HubError) {}
    /// By default, it returns `nil`, or the children's owners if `decidedBy` is `.leader`.
    public func place(
        _ children: [Child], _ options: StartOptions?, copies: Int, in view: PlacementView
    ) -> [[NodeName]]? {
        decidedBy == .leader ? owners(of: children.map(\.id), copies: copies, in: view) : nil
    }
}

/// Which nodes call a strategy to place a child.
public enum DecidedBy: UInt8, Hashable, Sendable, CaseIterable {
    /// Each node calls the strategy as needed, so the result must be the same on all nodes.
    case everyNode = 0
    /// One node calls the strategy once. The result is recorded with the child, so it need not be deterministic.
    /// Prefer to implement `place(_:_:copies:in:)`, whose result is always recorded.
    case leader = 1
}

extension NodeName {
    /// A fallback for the end of a child's node list: any node, chosen by hashing, while the listed ones are absent.
    public static let anywhere: NodeName = "*"
}
