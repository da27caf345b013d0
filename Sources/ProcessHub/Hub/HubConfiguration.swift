// SPDX-License-Identifier: Apache-2.0

public import HubCore

/// What a hub is made from.
public struct HubConfiguration: Sendable {
    /// The kinds that the hub may run on this node. Nothing else is ever decoded.
    public var processes: [any HubProcess.Type] = []
    /// Children that the hub makes sure of: once its node is a member, those that are not desired yet are started,
    /// wherever they belong; those that are, are left as they are, unless their ``Child/revision`` is lower. Every member may name the same ones. One that was stopped
    /// stays so until somebody starts it, for as long as a member names it.
    public var children: [Child] = []
    /// What becomes of declared children that no member names any more: an update left them out.
    public var undeclaredChildren = UndeclaredChildren.keep
    /// How quickly children that failed on this node are tried again.
    public var restarts = RestartSettings()
    /// Which member owns which child: by hashing unless another strategy is given. All members must have the same one.
    public var distribution: any DistributionStrategy = .consistentHashing
    /// When and how children move to another node: with their state, if their kind conforms to ``Handover``.
    public var migration: any MigrationStrategy = .hotSwap()
    /// On how many nodes each child has an instance: on one, unless you say otherwise. The others wait to take over; of a kind that
    /// conforms to ``Replicated`` they have its state.
    public var redundancy: any RedundancyStrategy = .single
    /// Where processes and states are kept that outlive every node: a directory, or a store of your own. Nothing is by default. The
    /// product `HubEtcd` has a store in etcd.
    public var store: (any HubStore)?
    /// After a restart of all nodes, how long processes wait for members that were there before and may have later states of them.
    /// A store that all nodes share has the latest, and nobody waits.
    public var formerMembersTime: Duration = .seconds(30)
    /// Which side of a split goes on. By default every side does.
    public var partition: any PartitionStrategy = .divergence
    /// Who grants ownership of children, so that none ever runs twice: `nil`, the default, for nobody. All members must have the
    /// same one. The product `HubEtcd` has one that asks etcd.
    public var authority: (any Authority)?
    /// Whom a node tells at once when children start, move or stop: everybody, or a few who pass it on, for large clusters. All
    /// members should have the same one; they go on together while you change it node by node.
    public var synchronization: any SynchronizationStrategy = .pubSub()
    /// Before so many members have met, nothing is started: nodes that start together and find each other late would run
    /// everything several times. Once they have, the hub goes on with fewer.
    public var minimumMembers = 1
    /// How long each member remembers that a child was stopped: a day by default, and from a minute to a year.
    ///
    /// It must be longer than any partition in which both sides start children. See <doc:NetworkPartitions>.
    public var stopRetention: Duration = Limits.tombstoneLife
    /// What is run when something happens in the hub on this node. Those of the strategies come before them.
    public var hooks: [Hook] = []

    init() {}

    func validate() throws(HubError) {
        for type in processes where type.startDeadline <= .zero {
            throw HubError(.invalidConfiguration, "\(type) has no time to start", outcome: .notExecuted)
        }
        guard restarts.shortestWait > .zero, restarts.longestWait >= restarts.shortestWait else {
            throw HubError(
                .invalidConfiguration, "the waits before restarts are zero, or the longest is the shorter one",
                outcome: .notExecuted)
        }
        guard minimumMembers >= 1 else {
            throw HubError(.invalidConfiguration, "minimumMembers is \(minimumMembers)", outcome: .notExecuted)
        }
        guard formerMembersTime >= .zero else {
            throw HubError(
                .invalidConfiguration, "formerMembersTime is \(formerMembersTime)", outcome: .notExecuted)
        }
        guard (.seconds(60) ... .seconds(365 * 86_400)).contains(stopRetention) else {
            throw HubError(
                .invalidConfiguration, "stopRetention is \(stopRetention), and not from a minute to a year",
                outcome: .notExecuted)
        }
        guard synchronization.interval > .zero else {
            throw HubError(
                .invalidConfiguration, "the interval of synchronization is \(synchronization.interval)",
                outcome: .notExecuted)
        }
        if redundancy.active(of: "x", among: ["a", "b"]).count > 1,
            let kind = processes.first(where: { $0 is any Replicated.Type })
        {
            throw HubError(
                .invalidConfiguration, "\(kind) is Replicated, and instances that all work share no state",
                outcome: .notExecuted)
        }
        if authority != nil, redundancy.active(of: "x", among: ["a", "b"]).count > 1 {
            throw HubError(
                .invalidConfiguration, "with an authority one instance works, and the redundancy has several",
                outcome: .notExecuted)
        }
        try authority?.validate()
        if let redundancy = redundancy as? ReplicatedInstances, redundancy.copies < 1 {
            throw HubError(
                .invalidConfiguration, "each child is to be on \(redundancy.copies) nodes", outcome: .notExecuted)
        }
        var ids: Set<ChildID> = []
        for child in children {
            try ChildRules.check(child)
            if distribution is RendezvousHashing, !child.nodes.isEmpty { throw .unread(child.id) }
            guard ids.insert(child.id).inserted else {
                throw HubError(.alreadyStarted, "the configuration names \(child.id) twice", outcome: .notExecuted)
            }
        }
        if !children.isEmpty { try distribution.validate(children, StartOptions()) }
    }
}
