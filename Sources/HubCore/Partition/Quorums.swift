// SPDX-License-Identifier: Apache-2.0

/// A strategy that keeps every side of a split running, regardless of its size.
public struct Divergence: PartitionStrategy, Hashable {
    /// Creates the strategy that `.divergence` returns.
    public init() {}

    /// Zero, because no side stops its children, so there is nothing to wait for.
    public var takeoverMargin: Duration { .zero }
    /// Always returns `true`.
    public func hasQuorum(in view: ClusterView) -> Bool { true }
}

/// A strategy that requires a fixed number of members, or all members if the cluster is smaller.
public struct StaticQuorum: PartitionStrategy, Hashable {
    /// The size of the quorum, counting this node.
    public var members: Int
    /// Whether the quorum must be reached before the first child starts.
    public var confirmAtStart: Bool

    /// Creates the strategy. Choose more than half of your nodes, or two sides may both keep running.
    public init(_ members: Int, confirmAtStart: Bool = false) {
        self.members = members
        self.confirmAtStart = confirmAtStart
    }

    /// The size of the quorum if `confirmAtStart` is set, and otherwise 1.
    public var initialSize: Int { confirmAtStart ? members : 1 }
    /// Returns whether this side has `members` members, or the whole of a smaller cluster.
    public func hasQuorum(in view: ClusterView) -> Bool { view.members.count >= min(members, view.size) }
}

/// A strategy that keeps a side running unless it loses too many members within a time window.
public struct DynamicQuorum: PartitionStrategy, Hashable {
    /// The percentage of members that must remain.
    public var percent: Int
    /// How long a missing member counts toward the cluster size.
    public var threshold: Duration

    /// Creates the strategy; by default, more than half of the members of the last 30 seconds must remain.
    public init(percent: Int = 51, threshold: Duration = .seconds(30)) {
        self.percent = percent
        self.threshold = threshold
    }

    /// Returns whether at least `percent` of the members remain, counting those lost within `threshold`.
    public func hasQuorum(in view: ClusterView) -> Bool {
        let lost = view.lost.count { $0.age <= threshold }
        return view.members.count * 100 >= percent * (view.members.count + lost)
    }
}

/// A strategy that requires more than half of the members.
public struct MajorityQuorum: PartitionStrategy, Hashable {
    /// The expected number of nodes, of which more than half must connect before any child starts.
    public var initialSize: Int
    /// Whether the cluster size grows beyond `initialSize` as members join.
    public var tracksGrowth: Bool
    /// Whether the user has named the cluster's size, even if that is 1.
    var hasChosenSize: Bool
    /// Whether nodes with the weight 0 are left out of the count.
    package private(set) var countsOnlyHosts = false

    /// The default of a hub that copies states to other nodes.
    package static var ofHosts: MajorityQuorum {
        var strategy = MajorityQuorum()
        strategy.countsOnlyHosts = true
        return strategy
    }

    /// Creates the strategy; by default, the cluster size starts at 1 and grows as members join.
    public init(initialSize: Int = 1, tracksGrowth: Bool = true) {
        self.initialSize = initialSize
        self.tracksGrowth = tracksGrowth
        hasChosenSize = initialSize > 1
    }

    /// Returns whether this side has more than half of the cluster size, capped unless `tracksGrowth` is set.
    public func hasQuorum(in view: ClusterView) -> Bool {
        let size = tracksGrowth ? view.size : min(view.size, initialSize)
        return view.members.count > size / 2
    }
}

/// A strategy that lets the hub's shared store decide, so that the cluster needs no size.
public struct SharedStoreQuorum: PartitionStrategy, Hashable {
    /// Creates the strategy that `.sharedStore` returns.
    public init() {}

    /// Returns whether this side has more than half of the cluster size. A hub does not call it, and asks its store.
    public func hasQuorum(in view: ClusterView) -> Bool { view.members.count > view.size / 2 }
}

// MARK: - Short names

extension PartitionStrategy where Self == Divergence {
    /// Every side of a split keeps running and starts the children of the other sides. Processes stay available, but
    /// some run twice until the split heals. With replicas or directories, one side's changes are then set aside.
    public static var divergence: Divergence { Divergence() }
}

extension PartitionStrategy where Self == StaticQuorum {
    /// Requires a fixed number of members. Choose more than half of your nodes, or two sides may both keep running.
    ///
    /// - Parameters:
    ///   - members: the size of the quorum.
    ///   - confirmAtStart: whether the quorum must be reached before the first child starts.
    public static func staticQuorum(_ members: Int, confirmAtStart: Bool = false) -> StaticQuorum {
        StaticQuorum(members, confirmAtStart: confirmAtStart)
    }
}

extension PartitionStrategy where Self == DynamicQuorum {
    /// Requires a percentage of the recent members. The cluster can shrink gradually to one node.
    ///
    /// - Parameters:
    ///   - percent: the percentage of members that must remain. With 50, both halves of an even split keep running.
    ///   - threshold: how long a missing member counts toward the cluster size.
    public static func dynamicQuorum(percent: Int = 51, threshold: Duration = .seconds(30)) -> DynamicQuorum {
        DynamicQuorum(percent: percent, threshold: threshold)
    }
}

extension PartitionStrategy where Self == MajorityQuorum {
    /// Requires more than half of the peak number of members, not counting those that left gracefully. A cluster of two
    /// nodes needs both.
    public static var majority: MajorityQuorum { MajorityQuorum() }

    /// Requires a majority of a cluster whose size is known in advance.
    ///
    /// - Parameters:
    ///   - initialSize: the expected number of nodes. More than half must connect before any child starts.
    ///   - tracksGrowth: whether the cluster size grows beyond `initialSize` as members join.
    public static func majority(initialSize: Int, tracksGrowth: Bool = true) -> MajorityQuorum {
        var strategy = MajorityQuorum(initialSize: initialSize, tracksGrowth: tracksGrowth)
        strategy.hasChosenSize = true
        return strategy
    }
}

extension PartitionStrategy where Self == SharedStoreQuorum {
    /// Requires most of the members that still reach the hub's shared store. Nodes that have crashed soon stop counting,
    /// so any survivor serves. The hub needs a store that all nodes share.
    public static var sharedStore: SharedStoreQuorum { SharedStoreQuorum() }
}
