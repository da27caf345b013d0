// SPDX-License-Identifier: Apache-2.0

/// Decides whether one side of a network split may run the hub's children.
///
/// A strategy must be pure, fast and the same on all members. Every node calls it when the members change, and before
/// starting or taking over children. The built-in strategies are ``divergence``, ``staticQuorum(_:confirmAtStart:)``,
/// ``dynamicQuorum(percent:threshold:)``, ``majority`` and ``sharedStore``.
///
/// ```swift
/// struct BesideDatabase: PartitionStrategy {
///     func hasQuorum(in view: ClusterView) -> Bool { view.members.contains { $0.name == "db-1" } }
/// }
/// ```
///
/// A side without quorum starts nothing and suspends its processes until quorum returns. They keep their state, but
/// their bodies are cancelled, and calls fail with ``HubError/Code/partitioned`` without being executed.
public protocol PartitionStrategy: Sendable {
    /// Hooks that are registered while the hub uses this strategy; none by default.
    var hooks: [Hook] { get }
    /// The cluster size to assume before the members have connected; 1 by default.
    var initialSize: Int { get }
    /// The delay before taking over a silent member's children, during which it must notice that it lacks quorum. The
    /// default is 5 seconds, scaled up on high-latency networks. If a node's OS process is known to have ended, its
    /// children are taken over immediately.
    var takeoverMargin: Duration { get }

    /// Returns whether this side may run children. Called when members are lost or return. A member that leaves
    /// gracefully never costs a custom strategy its quorum.
    func hasQuorum(in view: ClusterView) -> Bool
}

extension PartitionStrategy {
    /// By default, the strategy registers no hooks.
    public var hooks: [Hook] { [] }
    /// By default 1, so a node that starts alone may run children.
    public var initialSize: Int { 1 }
    /// By default 5 seconds, which the hub scales up on high-latency networks.
    public var takeoverMargin: Duration { Limits.takeoverMargin }
}

/// The input of a ``PartitionStrategy``: the present and the missing members.
public struct ClusterView: Hashable, Sendable {
    /// The node that calls the strategy.
    public var node: NodeName
    /// The members that this node sees, itself among them; sorted by name.
    public var members: [Member]
    /// The peak number of members, minus those that have left gracefully since.
    public var size: Int
    /// Members that disappeared without leaving gracefully and have not returned, oldest first.
    public var lost: [Loss]

    /// Creates a view, for example to test a strategy.
    public init(node: NodeName, members: [Member], size: Int, lost: [Loss] = []) {
        self.node = node
        self.members = members
        self.size = size
        self.lost = lost
    }

    /// A member that is missing.
    public struct Loss: Hashable, Sendable {
        /// The name that the node had as a member.
        public var name: NodeName
        /// How long the member has been missing. Frozen while this side lacks quorum, so waiting cannot restore it.
        public var age: Duration

        /// Creates a loss, for example to test a strategy.
        public init(name: NodeName, age: Duration) {
            self.name = name
            self.age = age
        }
    }
}
