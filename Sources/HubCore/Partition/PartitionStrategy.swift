// SPDX-License-Identifier: Apache-2.0

/// Decides whether the nodes that see each other may run the hub's children, when others are missing.
///
/// A value, pure and quick. It is asked on every node, whenever the members change, and before anything is started or taken
/// over. All members must have the same one. The built-in ones are ``divergence``, ``staticQuorum(_:confirmAtStart:)``,
/// ``dynamicQuorum(percent:threshold:)`` and ``majority``.
///
/// ```swift
/// struct BesideDatabase: PartitionStrategy {
///     func hasQuorum(in view: ClusterView) -> Bool { view.members.contains { $0.name == "db-1" } }
/// }
/// ```
///
/// A side without quorum starts nothing and seals its processes: calls of them fail with ``HubError/Code/partitioned`` and were
/// not executed, their bodies are cancelled, and they keep their states. Once the side has quorum they go on.
public protocol PartitionStrategy: Sendable {
    /// Registered with the hub for as long as it uses the strategy; none by default.
    var hooks: [Hook] { get }
    /// How many members the cluster has at least, before they have met; 1 by default.
    var initialSize: Int { get }
    /// How long the children of a member that fell silent are left to it: until then it must have noticed that it lacks quorum;
    /// 5 seconds by default, and longer in proportion where nodes are far apart.
    /// Those of a node whose process is known to have ended are taken over at once.
    var takeoverMargin: Duration { get }

    /// Whether this side may run children. It is asked when members are missing or come back; one that only left in good order
    /// takes no quorum away.
    func hasQuorum(in view: ClusterView) -> Bool
}

extension PartitionStrategy {
    public var hooks: [Hook] { [] }
    public var initialSize: Int { 1 }
    public var takeoverMargin: Duration { Limits.takeoverMargin }
}

/// What a ``PartitionStrategy`` decides by: who is there, and who is missing.
public struct ClusterView: Hashable, Sendable {
    /// The node that asks.
    public var node: NodeName
    /// The members that this node sees, itself among them; sorted by name.
    public var members: [Member]
    /// How many there were at most at a time, less those that left in good order since.
    public var size: Int
    /// Members that went without a word and have not come back, the latest last.
    public var lost: [Loss]

    public init(node: NodeName, members: [Member], size: Int, lost: [Loss] = []) {
        self.node = node
        self.members = members
        self.size = size
        self.lost = lost
    }

    /// A member that is missing.
    public struct Loss: Hashable, Sendable {
        public var name: NodeName
        /// How long it has been missing. That does not grow while this side has no quorum, so that waiting gives it none.
        public var age: Duration

        public init(name: NodeName, age: Duration) {
            self.name = name
            self.age = age
        }
    }
}
