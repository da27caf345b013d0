// SPDX-License-Identifier: Apache-2.0

package import ProcessHub

// Applies an operator's settings for the store, ownership, replicas and partition strategy to a hub's configuration.
extension NodeConfiguration {
    package static let partitions = "sharedStore, divergence, majority, majority:NODES, static:NODES or dynamic"

    /// The change that the store, ownership, replicas and partition strategy make to the program's own settings.
    ///
    /// - Throws: ``Fault`` if one of them is invalid.
    package func hubSettings() throws(Fault) -> @Sendable (inout HubConfiguration) -> Void {
        let strategy = try partitionStrategy()
        if let replicas, replicas < 1 { throw Fault(description: "replicas must be at least 1, not \(replicas)") }
        let place = try store.map(StoreSetting.init)
        let authority = try authority(in: place)
        let defaults = ProgramDefaults.current
        return { hub in
            hub.store = place?.makeStore() ?? hub.store ?? (hub.hasChosenMemory ? nil : defaults.store(for: self))
            if ownership != nil { hub.authority = authority }
            if let replicas { hub.redundancy = replicas == 1 ? SingleInstance.single : .replicated(replicas) }
            if let strategy { hub.partition = strategy }
            if isAlone, hub.store?.isShared == true, hub.chosenPartition == nil { hub.partition = .divergence }
        }
    }

    /// Whether nothing is set by which the node could meet another. In a deploy, its replacement must then serve
    /// without having met it.
    private var isAlone: Bool { secret == nil && certificate == nil && listen == nil && !hasSeeds }

    private func authority(in store: StoreSetting?) throws(Fault) -> (any Authority)? {
        switch (ownership, store?.authority) {
        case (nil, _), ("nodes", _): return nil
        case ("store", let authority?): return authority
        case ("store", nil): throw Fault(description: "ownership: set --store or PHUB_STORE to a postgresql:// address")
        // The value is not quoted, because it may be a database address with a password.
        default: throw Fault(description: "ownership must be nodes or store")
        }
    }

    private func partitionStrategy() throws(Fault) -> (any PartitionStrategy)? {
        guard let partition else { return nil }
        let parts = partition.split(separator: ":", omittingEmptySubsequences: false)
        switch (parts.first, parts.count, parts.last.flatMap { Int($0) } ?? 0) {
        case ("sharedStore", 1, _), ("shared-store", 1, _): return .sharedStore
        case ("divergence", 1, _): return .divergence
        case ("majority", 1, _): return .majority
        case ("dynamic", 1, _): return .dynamicQuorum()
        case ("majority", 2, let nodes) where nodes > 0: return .majority(initialSize: nodes)
        case ("static", 2, let nodes) where nodes > 0: return .staticQuorum(nodes)
        default: throw Fault(description: "unknown partition strategy \"\(partition)\"; use \(Self.partitions)")
        }
    }
}
