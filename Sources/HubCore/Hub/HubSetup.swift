// SPDX-License-Identifier: Apache-2.0

/// A hub's configuration and kinds as plain values. The runtime and the simulator both get the settings of their
/// machines from ``settings()``, so the simulator cannot test a combination that no configuration gives.
package struct HubSetup: Sendable {
    /// How soon a changed state is sent to replicas or a store, and whether replies wait for that.
    package struct Pace: Equatable, Sendable {
        package var interval: Duration
        package var isSynchronous: Bool
        /// Whether the kind has not chosen it.
        package var isDefault = false

        package init(interval: Duration, isSynchronous: Bool) {
            self.interval = interval
            self.isSynchronous = isSynchronous
        }

        package static let synchronous = Pace(interval: .zero, isSynchronous: true)
    }

    /// What the machines must know of a process type.
    package struct Kind: Equatable, Sendable {
        /// How its state gets to a store; `nil` if it hands over no state.
        package var saving: Pace?
        /// How its state gets to replicas; `nil` if it is not replicated.
        package var replication: Pace?
        package var isEntity = false
        package var keepsHistory = false
        /// Whether it may have a `run()`, which can change its state without a call.
        package var mayHaveBody = false
        package var isConcurrent = false
        package var hasReplicaReads = false
        package var startDeadline = Limits.operationDeadline
        /// `nil` for the hub's.
        package var restarts: RestartSettings?
        package var lostNodeGrace = Duration.zero

        package init() {}
    }

    /// The kinds that the hub may run on this node, with the system processes.
    package var kinds: [ProcessKind: Kind] = [:]
    package var declared: [ChildID] = []
    package var undeclared = UndeclaredChildren.keep
    package var restarts = RestartSettings()
    package var release = Release(0)

    package var distribution: any DistributionStrategy = RendezvousHashing()
    package var migration: any MigrationStrategy = HotSwap()
    package var redundancy: any RedundancyStrategy = SingleInstance()
    /// `nil` if the user has chosen none.
    package var chosenPartition: (any PartitionStrategy)?
    package var synchronization: any SynchronizationStrategy = PubSub()

    package var store = DurabilitySettings.Store.none
    package var storeReadsInWrites = false
    package var storeWritesInOrder = false
    package var hasAuthority = false
    package var allowsTransactions = false
    package var savesDifferences = true
    package var minimumMembers = 1
    package var formerMembersTime = Limits.formerMembersTime
    package var stopRetention = Limits.tombstoneLifetime
    package var clockTolerance: Duration? = Limits.clockTolerance
    /// A multiplier for timeouts, for nodes that are far apart.
    package var distance = 1.0
    package var sleepsAboveMemory: Double?
    package var memoryLimit = UInt64.max

    package init() {}

    /// The chosen strategy, or else the safe one. Two sides that each have their own copies of a state would both change
    /// it. With a shared store, they would take a process from each other in turns. Processes without a saved state
    /// lose nothing by running twice.
    package var partition: any PartitionStrategy {
        get {
            if let chosenPartition { return chosenPartition }
            if store == .shared { return SharedStoreQuorum() }
            return copiesStates ? MajorityQuorum.ofHosts : Divergence()
        }
        set { chosenPartition = newValue }
    }

    /// Whether the states of the user's processes are kept in replicas or directories, and in no shared store.
    private var copiesStates: Bool {
        (store == .local || (store == .none && redundancy.hasSpareInstances))
            && kinds.contains { !$0.isSystem && policy(of: $1).hasState }
    }

    package func settings() -> (hub: HubSettings, durability: DurabilitySettings) {
        let hub = hubSettings
        return (hub, durabilitySettings(beside: hub))
    }

    /// Derives the settings of the machine that decides where processes run.
    private var hubSettings: HubSettings {
        var settings = HubSettings()
        settings.kinds = Set(kinds.keys)
        settings.handovers = Set(kinds.filter { $1.saving != nil }.keys)
        settings.entities = Set(kinds.filter(\.value.isEntity).keys)
        settings.startDeadlines = kinds.mapValues(\.startDeadline).filter { $1 != Limits.operationDeadline }
        settings.declared = declared
        settings.undeclared = undeclared
        settings.restarts = restarts
        settings.kindRestarts = kinds.compactMapValues(\.restarts)
        settings.registry.lostNodeGrace = kinds.mapValues(\.lostNodeGrace).filter { $1 > .zero }
        settings.release = release
        settings.distribution = distribution
        settings.migration = migration
        settings.partition = partition
        settings.doubtsEmptyStart =
            copiesStates && minimumMembers == 1 && (partition as? MajorityQuorum)?.hasChosenSize == false
        settings.synchronization = synchronization
        settings.minimumMembers = minimumMembers
        settings.formerMembersTime = formerMembersTime
        settings.distance = distance
        settings.authority = hasAuthority ? .asked : .local
        settings.hasReplicas = !(redundancy is SingleInstance)
        if settings.hasReplicas || store != .none {
            settings.savedKinds = Set(kinds.filter { policy(of: $1).hasState }.keys)
        }
        settings.sharesStore = store == .shared
        settings.fitness = fitnessSettings
        settings.registry.isRecorded = store != .none
        if settings.sharesStore { settings.registry.storedKinds = settings.savedKinds ?? [] }
        settings.registry.tombstoneLifetime = stopRetention
        // On a shared store, entities stay out of the other nodes' registries, if any node can compute their owner.
        if settings.sharesStore, !settings.hasReplicas, distribution is RendezvousHashing {
            settings.unregisteredKinds = settings.entities.isEmpty ? [] : settings.entities.union([.drainer])
        }
        return settings
    }

    /// What this node compares with the other members, to detect that it is misconfigured.
    private var fitnessSettings: FitnessSettings {
        var settings = FitnessSettings()
        settings.sharesStore = store == .shared
        settings.hostsAlone = store == .local && kinds.values.contains(where: \.keepsHistory)
        settings.clockTolerance = clockTolerance
        // Each text is cut to its limit in bytes, at up to four bytes for a Unicode scalar.
        settings.shared = [
            "store: \(store)", "authority: \(hasAuthority ? "some" : "none")", "partition: \(type(of: partition))",
            "distribution: \(type(of: distribution))",
        ].map { String($0.unicodeScalars.prefix(Limits.comparedSettings.bytes / 4)) }
        return settings
    }

    private func durabilitySettings(beside hub: HubSettings) -> DurabilitySettings {
        var settings = DurabilitySettings()
        settings.kinds = kinds.mapValues(policy(of:))
        settings.storeWritesInOrder = storeWritesInOrder
        settings.store = store
        settings.storeReadsInWrites = storeReadsInWrites
        settings.hasAuthority = hasAuthority
        settings.redundancy = redundancy
        settings.distribution = distribution
        settings.margin = hub.takeoverMargin
        settings.formerMembersTime = formerMembersTime
        settings.waitsForCopies = store != .shared && !(hub.partition is Divergence)
        settings.countsOnlyHosts = (hub.partition as? MajorityQuorum)?.countsOnlyHosts == true
        settings.restarts = restarts
        settings.kindRestarts = hub.kindRestarts
        settings.transactionTimeout = Limits.transactionTimeout * distance
        settings.allowsTransactions = allowsTransactions
        // Elsewhere a state that was only rewritten would count as changed, and former replicas would keep differences.
        settings.savesDifferences = savesDifferences && store == .shared && !settings.hasReplicas
        settings.sleepsAboveMemory = hub.entities.isEmpty ? nil : sleepsAboveMemory
        settings.memoryLimit = memoryLimit
        return settings
    }

    private func policy(of kind: Kind) -> CopyPolicy {
        // Replicas and the store get the same states, at the faster of the paces that the kind has chosen.
        var paces = [kind.replication, store == .none ? nil : kind.saving].compactMap(\.self)
        if paces.contains(where: { !$0.isDefault }) { paces.removeAll(where: \.isDefault) }
        var policy = CopyPolicy()
        policy.hasState = !paces.isEmpty
        policy.interval = paces.map(\.interval).min() ?? .zero
        policy.isSynchronous = paces.contains(where: \.isSynchronous)
        policy.changesWithoutCalls = kind.mayHaveBody
        policy.isConcurrent = kind.isConcurrent
        policy.hasReplicaReads = kind.hasReplicaReads
        policy.mayBeBlank = kind.isEntity
        return policy
    }
}
