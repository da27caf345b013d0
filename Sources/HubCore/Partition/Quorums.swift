// SPDX-License-Identifier: Apache-2.0

/// Both sides of a split go on, whatever their size.
public struct Divergence: PartitionStrategy, Hashable {
    public init() {}

    public var takeoverMargin: Duration { .zero }
    public func hasQuorum(in view: ClusterView) -> Bool { true }
}

/// A side goes on that has so many members, or all that there are if that is fewer.
public struct StaticQuorum: PartitionStrategy, Hashable {
    public var members: Int
    /// Whether so many must have met before anything is started for the first time.
    public var confirmAtStart: Bool

    public init(_ members: Int, confirmAtStart: Bool = false) {
        self.members = members
        self.confirmAtStart = confirmAtStart
    }

    public var initialSize: Int { confirmAtStart ? members : 1 }
    public func hasQuorum(in view: ClusterView) -> Bool { view.members.count >= min(members, view.size) }
}

/// A side goes on that did not lose too many members within a time.
public struct DynamicQuorum: PartitionStrategy, Hashable {
    /// How much of the cluster must be left, in per cent.
    public var percent: Int
    /// Members that are missing for longer no longer count.
    public var threshold: Duration

    public init(percent: Int = 50, threshold: Duration = .seconds(30)) {
        self.percent = percent
        self.threshold = threshold
    }

    public func hasQuorum(in view: ClusterView) -> Bool {
        let lost = view.lost.count { $0.age <= threshold }
        return view.members.count * 100 >= percent * (view.members.count + lost)
    }
}

/// A side goes on that has more than half of the members.
public struct MajorityQuorum: PartitionStrategy, Hashable {
    public var initialSize: Int
    /// Whether the cluster is larger once more members have met.
    public var tracksGrowth: Bool

    public init(initialSize: Int = 1, tracksGrowth: Bool = true) {
        self.initialSize = initialSize
        self.tracksGrowth = tracksGrowth
    }

    public func hasQuorum(in view: ClusterView) -> Bool {
        let size = tracksGrowth ? view.size : min(view.size, initialSize)
        return view.members.count > size / 2
    }
}

// MARK: - Short names

extension PartitionStrategy where Self == Divergence {
    /// The default: every side of a split goes on, and starts what the others ran. Processes are always there, and some run
    /// twice until the split heals.
    public static var divergence: Divergence { Divergence() }
}

extension PartitionStrategy where Self == StaticQuorum {
    /// A side goes on while it has so many members. More than half of the nodes that you run, or two sides may go on.
    ///
    /// - Parameters:
    ///   - members: the size of the quorum.
    ///   - confirmAtStart: whether so many must have met before anything is started for the first time.
    public static func staticQuorum(_ members: Int, confirmAtStart: Bool = false) -> StaticQuorum {
        StaticQuorum(members, confirmAtStart: confirmAtStart)
    }
}

extension PartitionStrategy where Self == DynamicQuorum {
    /// A side goes on while so much is left of those it had within the last while. The cluster may shrink to one node, bit by bit.
    ///
    /// - Parameters:
    ///   - percent: how much must be left. With 50 both halves of an even split go on.
    ///   - threshold: members that are missing for longer no longer count.
    public static func dynamicQuorum(percent: Int = 50, threshold: Duration = .seconds(30)) -> DynamicQuorum {
        DynamicQuorum(percent: percent, threshold: threshold)
    }
}

extension PartitionStrategy where Self == MajorityQuorum {
    /// A side goes on while it has more than half of the largest number of members that there was, less those that left in good
    /// order. Of two nodes both are needed.
    public static var majority: MajorityQuorum { MajorityQuorum() }

    /// The same for a cluster whose size is known.
    ///
    /// - Parameters:
    ///   - initialSize: how many nodes there are to be: more than half of them must have met before anything is started.
    ///   - tracksGrowth: whether the cluster is larger once more have met.
    public static func majority(initialSize: Int, tracksGrowth: Bool = true) -> MajorityQuorum {
        MajorityQuorum(initialSize: initialSize, tracksGrowth: tracksGrowth)
    }
}
