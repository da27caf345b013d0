// SPDX-License-Identifier: Apache-2.0

public import HubCore

/// The settings of a hub.
public struct HubConfiguration: Sendable {
    /// The kinds that the hub may run on this node. Nothing else is ever decoded.
    public var processes: [any HubProcess.Type] = []
    /// The activities that the hub's processes may perform. A node that runs processes needs them all.
    public var activities: [any Activity.Type] = []
    /// The work that runs at set times. It runs while any member declares it.
    public var jobs: [Job] = []
    /// Stores ``backfills``, whose type belongs to a higher layer.
    var declaredBackfills: [(name: String, backfill: any Sendable)] = []
    /// The kinds in the store that this program does not run on purpose: they are retired, or another program runs
    /// them. A new kind is then not taken for their new name, and the check of a release passes over them.
    public var ignoredKinds: Set<ProcessKind> = []
    /// Declared children, which the hub starts on their owners once this node is a member. A child that has already
    /// been started is left alone unless its ``Child/revision`` is lower. Every member may declare the same children.
    /// A node that declares other arguments at the same revision refuses to start.
    /// While any member declares a stopped child, it stays stopped until you start it explicitly.
    public var children: [Child] = []
    /// What happens to a declared child once no member declares it, for example after a deploy.
    public var undeclaredChildren = UndeclaredChildren.keep
    /// How children that fail on this node are restarted. A kind can change it in ``HubProcess/configure(restarts:)``.
    public var restarts = RestartSettings()
    /// How many overdue timers of one kind this node fires at a time, as after an outage; 16 by default. A timer is
    /// overdue if it is more than a second late, or has failed.
    public var overdueTimers = Limits.overdueTimers

    /// Names the version of the processes' code. A quarantine applies only on nodes of the release that trapped. By
    /// default, each build of the executable is a release. ``Hub/isFullyDeployed`` goes by it too.
    public var release: String?
    /// Assigns children to members; consistent hashing by default. All members must use the same strategy.
    public var distribution: any DistributionStrategy = .consistentHashing
    /// When and how children move to another node. By default, a kind that conforms to ``Handover`` moves with its
    /// state, as under `.hotSwap()`. Any other ends before its new instance is made, as under `.coldSwap`.
    public var migration: any MigrationStrategy = HotSwap.unchosen
    /// How many nodes hold an instance of each child; one by default. The extra instances are standbys, which receive
    /// the state if the kind conforms to ``Replicated``.
    public var redundancy: any RedundancyStrategy = .single
    /// Persists processes and their state across a full restart; `nil` by default. Use a directory, a store from the
    /// product `HubPostgres`, `HubEtcd` or `HubSQLite`, or your own store.
    ///
    /// A hub that runs entities needs one. To store nothing on purpose, assign `.memory`, which reads back as `nil`.
    public var store: (any HubStore)? {
        didSet {
            guard store is NodeMemory else { return }
            store = nil
            hasChosenMemory = true
        }
    }
    package private(set) var hasChosenMemory = false

    /// Whether ``Hub/transaction(isolation:_:)`` may change several entities together. Set it on all members before the
    /// first transaction. Such a hub is backed up with its database. See <doc:Transactions>.
    ///
    /// In such a hub, a query fails with ``HubError/Code/tooLarge`` if it reads more than 2,000 states of over 16 KiB.
    public var allowsTransactions = false
    /// Whether an awake entity with a large state saves only what has changed. That needs a shared store, and no
    /// replicas. See <doc:LargeState>.
    ///
    /// It is on by default with PostgreSQL and with a test's shared store. Other stores may limit the size of a record.
    /// Differences let a state grow past that limit unnoticed, and it could then never be written whole again.
    ///
    /// An entity's first few changes after a wake are saved whole, because differences pay only for one that stays
    /// busy. It is saved whole once more when it sleeps or its node leaves. Differences take about 1.3 times the size
    /// of the encoded state in memory.
    public var savesDifferences: Bool {
        get { choiceOfDifferences ?? (store is any Committing && store?.isShared == true) }
        set { choiceOfDifferences = newValue }
    }
    private var choiceOfDifferences: Bool?
    /// How long a missing node has to return before the others replace its directory's copies. After a full restart,
    /// supervised processes wait as long for the former members. A shared store needs neither wait.
    public var formerMembersTime: Duration = .seconds(30)
    /// Which side of a network partition keeps running. With a shared store, the default is `.sharedStore`. If states
    /// are kept in replicas or directories, it is the side with most of the nodes that can host processes. Otherwise
    /// every side runs. See <doc:NetworkPartitions>.
    public var partition: any PartitionStrategy {
        get { chosenPartition ?? defaultPartition }
        set { chosenPartition = newValue }
    }
    package private(set) var chosenPartition: (any PartitionStrategy)?
    /// Grants ownership of children, so that none ever runs twice; `nil` by default. All members must use the same
    /// authority. The product `HubPostgres` provides one backed by PostgreSQL, and `HubEtcd` one backed by etcd.
    public var authority: (any Authority)?
    /// How a node announces starts, moves and stops: to all members or, in large clusters, to a few that relay them.
    /// All members should use the same strategy, but you can change it in a rolling deploy.
    public var synchronization: any SynchronizationStrategy = .pubSub()
    /// How many members must join before anything starts. This prevents duplicates when nodes boot together but
    /// discover each other late. Once the number is reached, the hub keeps running with fewer.
    public var minimumMembers = 1
    /// How long each member remembers that a child was stopped: a day by default, and from a minute to a year.
    ///
    /// It must be longer than any partition in which both sides start children. See <doc:NetworkPartitions>.
    public var stopRetention: Duration = Limits.tombstoneLifetime
    /// How far this node's clock may be off from most others, the database's included: 30 seconds by default, and at
    /// least 5. Beyond that the node hosts nothing. With `nil` it trusts its clock. See <doc:Troubleshooting>.
    public var clockTolerance: Duration? = Limits.clockTolerance
    /// The share of ``memoryLimit`` above which the longest idle entities sleep early; 0.8 by default. Above 0.95, wakes
    /// of entities fail with ``HubError/Code/overloaded``. `nil` turns both off.
    public var sleepsAboveMemory: Double? = 0.8

    /// The bytes of resident memory that the whole program may use, if that is less than its machine or container has.
    public var memoryLimit: Int?

    /// Hooks for the hub's events on this node. The strategies' hooks are registered before these.
    public var hooks: [Hook] = []

    /// The values that processes and hooks on this node can ask for by type. They may differ between nodes.
    public var dependencies = Dependencies()

    /// Wrap the calls that this node makes to the hub's processes, and those that it serves. The first is outermost.
    public var interceptors: [any CallInterceptor] = []

    package init() {}

    private func validateEntities() throws(HubError) {
        if distribution is GuidedDistribution, let type = processes.first(where: { $0 is any Entity.Type }) {
            let why = "\(type.kind): an entity cannot have guided distribution: the call that starts it names no nodes"
            throw HubError(.invalidConfiguration, why, outcome: .notExecuted)
        }
        guard sleepsAboveMemory.map({ $0 > 0 && $0 < Limits.fullMemory }) ?? true, memoryLimit ?? 1 > 0 else {
            let why = "sleepsAboveMemory must be between 0 and \(Limits.fullMemory), and memoryLimit positive"
            throw HubError(.invalidConfiguration, why, outcome: .notExecuted)
        }
    }

    /// Refuses the kinds that expect their states to be saved, unless the user has said where.
    func requireStore(for kinds: [any HubProcess.Type]) throws(HubError) {
        guard store == nil, !hasChosenMemory else { return }
        for type in kinds {
            guard let kind = type as? any Handover.Type else { continue }
            // Unless it sets `saving` itself, a replicated kind has its `replication` there.
            let savesByChoice = !kind.saving.isDefault && kind.saving != (kind as? any Replicated.Type)?.replication
            guard type is any Entity.Type || savesByChoice else { continue }
            let why =
                "\(type.kind) saves its state, but the hub has no store. Add `$0.store = .directory(path)` or "
                + "`$0.store = .postgres(address)`. If states may be lost with their nodes, add `$0.store = .memory`"
            throw HubError(.invalidConfiguration, why, outcome: .notExecuted)
        }
    }

    func validate() throws(HubError) {
        try dependencies.check(for: processes)
        try validateEntities()
        _ = try ActivityPlan.all(activities)
        for type in processes where type.startDeadline <= .zero {
            throw HubError(.invalidConfiguration, "\(type).startDeadline must be positive", outcome: .notExecuted)
        }
        for (owner, settings) in [("", restarts)] + processes.map({ (" (for \($0))", restarts(of: $0)) }) {
            guard let mistake = settings.mistake else { continue }
            throw HubError(.invalidConfiguration, "restarts.\(mistake)\(owner)", outcome: .notExecuted)
        }
        guard overdueTimers >= 1 else {
            throw HubError(
                .invalidConfiguration, "overdueTimers must be at least 1, not \(overdueTimers)", outcome: .notExecuted)
        }
        if partition is SharedStoreQuorum, store?.isShared != true {
            let why = "the partition strategy sharedStore needs a store that all nodes share: set one, or use majority"
            throw HubError(.invalidConfiguration, why, outcome: .notExecuted)
        }
        guard minimumMembers >= 1 else {
            throw HubError(
                .invalidConfiguration, "minimumMembers must be at least 1, not \(minimumMembers)", outcome: .notExecuted
            )
        }
        guard formerMembersTime >= .zero else {
            throw HubError(
                .invalidConfiguration, "formerMembersTime must be 0 or more, not \(formerMembersTime)",
                outcome: .notExecuted)
        }
        guard (.seconds(60) ... .seconds(365 * 86_400)).contains(stopRetention) else {
            throw HubError(
                .invalidConfiguration, "stopRetention must be from a minute to a year, not \(stopRetention)",
                outcome: .notExecuted)
        }
        if let clockTolerance, clockTolerance < Limits.clockSkewWarning {
            throw HubError(
                .invalidConfiguration, "clockTolerance must be at least 5 seconds, not \(clockTolerance)",
                outcome: .notExecuted)
        }
        guard synchronization.interval > .zero else {
            throw HubError(
                .invalidConfiguration, "synchronization.interval must be positive, not \(synchronization.interval)",
                outcome: .notExecuted)
        }
        try validateRedundancy()
        try validateGracePeriods()
        try validateChildren()
    }

    private func validateGracePeriods() throws(HubError) {
        for type in processes where type.lostNodeGrace != .zero {
            func refusal(_ why: String) -> HubError {
                HubError(.invalidConfiguration, "\(type).lostNodeGrace \(why)", outcome: .notExecuted)
            }
            guard (.zero...Limits.lostNodeGrace).contains(type.lostNodeGrace) else {
                throw refusal("must be from zero to a day, not \(type.lostNodeGrace)")
            }
            if type is any Entity.Type {
                throw refusal("is not for entities, which a call wakes on any node: remove it")
            }
            guard redundancy is SingleInstance else {
                throw refusal("is not for a hub with replicas, which take over at once: remove it, or use another hub")
            }
        }
    }

    var hasSeveralActive: Bool { redundancy.active(of: "x", among: ["a", "b"]).count > 1 }

    private func validateRedundancy() throws(HubError) {
        if hasSeveralActive, let kind = processes.first(where: { $0 is any Replicated.Type }) {
            throw HubError(
                .invalidConfiguration, "\(kind) is Replicated, so it cannot have several active instances",
                outcome: .notExecuted)
        }
        if hasSeveralActive, store != nil, let kind = processes.first(where: { $0 is any Handover.Type }) {
            throw HubError(
                .invalidConfiguration, "\(kind) has one stored state, so it cannot have several active instances",
                outcome: .notExecuted)
        }
        // What a custom strategy does shows only when a child starts.
        if !hasSeveralActive, (redundancy as? ReplicatedInstances)?.copies ?? 1 > 1, store == nil,
            let kind = processes.first(where: { $0 is any Handover.Type && !($0 is any Replicated.Type) })
        {
            throw HubError(emptyReplicasOf: kind.kind)
        }
        if hasSeveralActive, !activities.isEmpty {
            throw HubError(
                .invalidConfiguration, "activities need one active instance, but the redundancy has several",
                outcome: .notExecuted)
        }
        if hasSeveralActive, authority != nil {
            throw HubError(
                .invalidConfiguration, "an authority allows one active instance, but the redundancy has several",
                outcome: .notExecuted)
        }
        try authority?.validate()
        if let redundancy = redundancy as? ReplicatedInstances, redundancy.copies < 1 {
            throw HubError(
                .invalidConfiguration, "redundancy needs at least 1 copy, not \(redundancy.copies)",
                outcome: .notExecuted)
        }
    }

    private func validateChildren() throws(HubError) {
        var ids: Set<ChildID> = []
        for child in children {
            try ChildRules.check(child)
            if !child.requires.isEmpty, processes.contains(where: { $0.kind == child.kind && $0 is any Entity.Type }) {
                let why = "\(child.id): an entity cannot require labels: use a supervised process"
                throw HubError(.invalidConfiguration, why, outcome: .notExecuted)
            }
            if distribution is RendezvousHashing, !child.nodes.isEmpty { throw .unread(child.id) }
            guard ids.insert(child.id).inserted else {
                throw HubError(.alreadyStarted, "the configuration names \(child.id) twice", outcome: .notExecuted)
            }
        }
        if !children.isEmpty { try distribution.validate(children, StartOptions()) }
    }
}

extension HubError {
    init(emptyReplicasOf kind: ProcessKind) {
        let why = "the replicas of \(kind) would get no state: conform it to Replicated, or give the hub a store"
        self.init(.invalidConfiguration, why, outcome: .notExecuted)
    }
}
