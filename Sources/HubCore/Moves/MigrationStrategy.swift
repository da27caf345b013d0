// SPDX-License-Identifier: Apache-2.0

/// Decides when and how a hub's children move: now, later or never, and with or without their state.
///
/// A strategy only returns plans. The hub calls it on a child's host whenever the child belongs on another node. The
/// built-in strategies are ``hotSwap(retention:handover:)`` and ``coldSwap``.
public protocol MigrationStrategy: Sendable {
    /// Hooks that are registered while the hub uses this strategy. Empty by default.
    var hooks: [Hook] { get }
    /// Decides whether `child` moves to `target` now, and how. After a plan that postpones the move, it is called
    /// again.
    func plan(_ child: MovingChild, to target: Member, because cause: MoveCause) -> MovePlan
}

extension MigrationStrategy {
    /// By default, the strategy registers no hooks.
    public var hooks: [Hook] { [] }
}

/// A child that belongs on another node.
public struct MovingChild: Hashable, Sendable {
    /// The child's id, unique within its hub.
    public var id: ChildID
    /// The name of the child's process type.
    public var kind: ProcessKind
    /// The metadata in the registry, without the changes of `alter` hooks.
    public var metadata: [String: MetadataValue]
    /// The tags in the registry, without the changes of `alter` hooks.
    public var tags: Set<String>
    /// Whether the child's kind supports state handover.
    public var handsOver: Bool

    package init(
        id: ChildID, kind: ProcessKind, metadata: [String: MetadataValue], tags: Set<String>, handsOver: Bool
    ) {
        self.id = id
        self.kind = kind
        self.metadata = metadata
        self.tags = tags
        self.handsOver = handsOver
    }
}

/// Why a child belongs elsewhere. More reasons may come with later versions.
public struct MoveCause: Hashable, Sendable {
    private enum Wrapped: Equatable { case ownerChanged, asked, drain }
    private let wrapped: Wrapped

    /// Members joined or left, or the distribution chose another owner.
    public static let ownerChanged = MoveCause(wrapped: .ownerChanged)
    /// A user requested the move.
    public static let asked = MoveCause(wrapped: .asked)
    /// The child's node is leaving or being drained.
    public static let drain = MoveCause(wrapped: .drain)
}

/// A ``MigrationStrategy``'s decision for one child.
public struct MovePlan: Hashable, Sendable {
    package var isHot = true
    package var handsOver = true
    /// Whether a child that hands no state over still gets its new instance first.
    package var overlaps = true
    package var retention = Limits.retention
    /// How long to postpone the move; `nil` to move now.
    package var wait: Duration?

    /// Creates the new instance while the old one still serves, then hands over the state if the kind supports it.
    ///
    /// - Parameters:
    ///   - retention: how long running turns may take to finish. If they take longer, the move is retried later.
    ///   - handover: whether the state is transferred.
    public static func hot(retention: Duration = .seconds(5), handover: Bool = true) -> MovePlan {
        MovePlan(handsOver: handover, retention: retention)
    }

    /// Ends the old instance before creating the new one, without a handover. A state that is neither stored nor
    /// replicated is lost.
    public static let cold = MovePlan(isHot: false)

    /// Keeps the child in place and asks the strategy again in a minute. A leaving node does a hot move instead.
    public static let stay = later(after: .seconds(60))

    /// Keeps the child in place and asks the strategy again after `wait`. A leaving node does a hot move instead.
    public static func later(after wait: Duration) -> MovePlan { MovePlan(wait: wait) }
}

/// A strategy that creates the new instance while the old one still serves, then hands over the state.
public struct HotSwap: MigrationStrategy, Hashable {
    package private(set) var plan: MovePlan

    /// The strategy of a hub that has chosen none. A kind without a handover may keep its data elsewhere, and its
    /// initializer must then see all that the old instance has written. So that instance ends first.
    package static var unchosen: HotSwap {
        var strategy = HotSwap()
        strategy.plan.overlaps = false
        return strategy
    }

    /// Creates the strategy; `retention` is how long running turns may take to finish before a move.
    public init(retention: Duration = .seconds(5), handover: Bool = true) {
        plan = .hot(retention: retention, handover: handover)
    }

    /// Returns the same hot plan for every child and cause.
    public func plan(_ child: MovingChild, to target: Member, because cause: MoveCause) -> MovePlan { plan }
}

/// A strategy that ends the old instance before creating the new one, without a handover.
public struct ColdSwap: MigrationStrategy, Hashable {
    /// Creates the strategy that `.coldSwap` returns.
    public init() {}
    /// Returns `.cold` for every child and cause.
    public func plan(_ child: MovingChild, to target: Member, because cause: MoveCause) -> MovePlan { .cold }
}

extension MigrationStrategy where Self == HotSwap {
    /// Makes each new instance first, even for a kind without a handover, so that calls pause only briefly.
    ///
    /// - Parameters:
    ///   - retention: how long running turns may take to finish before a move.
    ///   - handover: pass `false` to move processes without transferring their state. Stored or replicated state is
    ///     still restored.
    public static func hotSwap(retention: Duration = .seconds(5), handover: Bool = true) -> HotSwap {
        HotSwap(retention: retention, handover: handover)
    }
}

extension MigrationStrategy where Self == ColdSwap {
    /// Ends the old instance of a process before creating the new one.
    public static var coldSwap: ColdSwap { ColdSwap() }
}
