// SPDX-License-Identifier: Apache-2.0

/// When and how a hub's children move to another node: now or later, with their state or without, or not at all.
///
/// A value that only answers questions; it is asked on the node that runs the child, each time the child belongs elsewhere.
/// The built-in ones are ``hotSwap(retention:handover:)`` and ``coldSwap``.
public protocol MigrationStrategy: Sendable {
    /// Registered with the hub for as long as it uses the strategy; none by default.
    var hooks: [Hook] { get }
    func plan(_ child: MovingChild, to target: Member, because cause: MoveCause) -> MovePlan
}

extension MigrationStrategy {
    public var hooks: [Hook] { [] }
}

/// A child that belongs on another node.
public struct MovingChild: Hashable, Sendable {
    public var id: ChildID
    public var kind: ProcessKind
    public var metadata: [String: MetadataValue]
    public var tags: Set<String>
    /// Whether its kind takes its state along.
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
    private enum Wrapped: Hashable { case ownerChanged, asked, drain }
    private let wrapped: Wrapped

    /// Members came or went, or the distribution names another owner.
    public static let ownerChanged = MoveCause(wrapped: .ownerChanged)
    /// Somebody asked for it by name.
    public static let asked = MoveCause(wrapped: .asked)
    /// Its node leaves, or is to be empty.
    public static let drain = MoveCause(wrapped: .drain)
}

/// What a ``MigrationStrategy`` says about one child.
public struct MovePlan: Hashable, Sendable {
    package var isHot = true
    package var handsOver = true
    package var retention = Limits.retention
    /// `nil`: it moves now.
    package var wait: Duration?

    /// The new instance is made while the old one serves, and takes its state over if the kind has one to hand over.
    ///
    /// - Parameters:
    ///   - retention: how long the turns that run then may take to end. If they take longer, the child stays, and the
    ///     move is tried again later.
    ///   - handover: whether the state is transferred.
    public static func hot(retention: Duration = .seconds(5), handover: Bool = true) -> MovePlan {
        MovePlan(handsOver: handover, retention: retention)
    }

    /// The old instance ends before the new one is made, which begins anew: for processes that hold something only one can
    /// have.
    public static let cold = MovePlan(isHot: false)

    /// It stays where it is, and is asked about again once a minute. From a node that leaves it moves all the same, hot.
    public static let stay = later(after: .seconds(60))

    /// Asked again after so long. From a node that leaves it moves all the same, hot.
    public static func later(after wait: Duration) -> MovePlan { MovePlan(wait: wait) }
}

/// New instances are made while the old ones serve, and take over their state.
public struct HotSwap: MigrationStrategy, Hashable {
    let plan: MovePlan

    public init(retention: Duration = .seconds(5), handover: Bool = true) {
        plan = .hot(retention: retention, handover: handover)
    }

    public func plan(_ child: MovingChild, to target: Member, because cause: MoveCause) -> MovePlan { plan }
}

/// Old instances end before new ones are made, which begin anew.
public struct ColdSwap: MigrationStrategy, Hashable {
    public init() {}
    public func plan(_ child: MovingChild, to target: Member, because cause: MoveCause) -> MovePlan { .cold }
}

extension MigrationStrategy where Self == HotSwap {
    /// The default: processes take their state along, and calls wait for moments.
    ///
    /// - Parameters:
    ///   - retention: how long the turns that run when a process is to move may take to end.
    ///   - handover: `false` has every process begin anew.
    public static func hotSwap(retention: Duration = .seconds(5), handover: Bool = true) -> HotSwap {
        HotSwap(retention: retention, handover: handover)
    }
}

extension MigrationStrategy where Self == ColdSwap {
    /// The old instance of a process ends before the new one is made.
    public static var coldSwap: ColdSwap { ColdSwap() }
}
