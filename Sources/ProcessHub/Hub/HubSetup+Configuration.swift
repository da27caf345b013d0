// SPDX-License-Identifier: Apache-2.0

internal import HubCore
internal import HubStores

// Converts a ``HubConfiguration`` and its kinds to the plain values of ``HubSetup``, from which the settings of the
// state machines are derived.

extension HubSetup {
    init(_ configuration: HubConfiguration, kinds plans: [KindPlan], distance: Double) {
        self.init()
        for plan in plans { kinds[plan.kind] = Kind(plan) }
        for type in configuration.processes {
            kinds[type.kind]?.startDeadline = type.startDeadline
            kinds[type.kind]?.restarts = configuration.restarts(of: type)
            kinds[type.kind]?.lostNodeGrace = type.lostNodeGrace
        }
        declared = configuration.children.map(\.id)
        undeclared = configuration.undeclaredChildren
        restarts = configuration.restarts
        release = configuration.release.map(Release.init(named:)) ?? .current
        distribution = configuration.distribution
        migration = configuration.migration
        redundancy = configuration.redundancy
        chosenPartition = configuration.chosenPartition
        synchronization = configuration.synchronization
        store = configuration.store.map { $0.isShared ? .shared : .local } ?? .none
        storeReadsInWrites = configuration.store is any ReadingInWrites
        storeWritesInOrder = configuration.store is any WritingInOrder
        hasAuthority = configuration.authority != nil
        allowsTransactions = configuration.allowsTransactions
        savesDifferences = configuration.savesDifferences
        minimumMembers = configuration.minimumMembers
        formerMembersTime = configuration.formerMembersTime
        stopRetention = configuration.stopRetention
        clockTolerance = configuration.clockTolerance
        self.distance = distance
        sleepsAboveMemory = configuration.sleepsAboveMemory
        memoryLimit = configuration.memoryLimit.map(UInt64.init) ?? .max
    }
}

extension HubConfiguration {
    func restarts(of type: any HubProcess.Type) -> RestartSettings {
        var own = restarts
        type.configure(restarts: &own)
        return own
    }

    /// The strategy that ``HubSetup`` gives the hub if the user chooses none.
    var defaultPartition: any PartitionStrategy {
        var setup = HubSetup(self, kinds: [], distance: 1)
        for type in processes {
            setup.kinds[type.kind, default: HubSetup.Kind()].saving = type is any Handover.Type ? .synchronous : nil
            setup.kinds[type.kind]?.replication = type is any Replicated.Type ? .synchronous : nil
        }
        return setup.partition
    }
}

extension HubSetup.Kind {
    fileprivate init(_ plan: KindPlan) {
        self.init()
        saving = plan.handover?.saving.pace
        replication = plan.replication?.pace
        isEntity = plan.entity != nil
        keepsHistory = plan.entity?.history != nil
        mayHaveBody = !plan.hasNoBody
        isConcurrent = plan.isConcurrent
        hasReplicaReads = plan.replication?.reads.isEmpty == false
    }
}

extension CopyPlan {
    fileprivate var pace: HubSetup.Pace {
        var pace = HubSetup.Pace(interval: interval, isSynchronous: isSynchronous)
        pace.isDefault = isDefault
        return pace
    }
}
