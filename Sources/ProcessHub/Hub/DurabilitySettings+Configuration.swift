// SPDX-License-Identifier: Apache-2.0

internal import HubCore
internal import HubStores

extension DurabilitySettings {
    init(_ configuration: HubConfiguration, kinds: [KindPlan], margin: Duration) {
        self.init()
        store = configuration.store.map { $0.isShared ? .shared : .local } ?? .none
        storeReadsInWrites = configuration.store is any ReadingInWrites
        redundancy = configuration.redundancy
        distribution = configuration.distribution
        self.margin = margin
        hasAuthority = configuration.authority != nil
        formerMembersTime = configuration.formerMembersTime
        restarts = configuration.restarts
        neverGuesses = configuration.waitsForMissingMembers
        let hasEntities = kinds.contains { $0.entity != nil }
        sleepsAboveMemory = hasEntities ? configuration.sleepsAboveMemory : nil
        memoryLimit = min(configuration.memoryLimit.map(UInt64.init) ?? .max, MachineMemory.available)
        for kind in kinds {
            // Replicas and the store get the same states, at the faster of the two paces.
            let paces = [kind.replication, store == .none ? nil : kind.handover?.saving].compactMap(\.self)
            var policy = CopyPolicy()
            policy.hasState = !paces.isEmpty
            policy.interval = paces.map(\.interval).min() ?? .zero
            policy.isSynchronous = paces.contains(where: \.isSynchronous)
            (policy.isRestless, policy.isConcurrent) = (!kind.hasNoBody, kind.isConcurrent)
            policy.hasReplicaReads = kind.replication?.reads.isEmpty == false
            policy.mayBeBlank = kind.entity != nil
            self.kinds[kind.kind] = policy
        }
    }
}
