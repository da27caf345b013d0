// SPDX-License-Identifier: Apache-2.0

internal import Foundation
package import ProcessHub

extension NodeConfiguration {
    package static let partitions = "divergence, majority, majority:NODES, static:NODES or dynamic"

    /// The change that the store, the replicas and the partition strategy make to the program's own settings.
    ///
    /// - Throws: ``Fault`` if one of them is invalid.
    package func hubSettings() throws(Fault) -> @Sendable (inout HubConfiguration) -> Void {
        let strategy = try partitionStrategy()
        if let replicas, replicas < 1 { throw Fault(description: "replicas must be at least 1, not \(replicas)") }
        if let store {
            guard !store.isEmpty, !store.contains("://") else {
                throw Fault(description: "store: expected the path of a directory")
            }
            var isDirectory: ObjCBool = false
            if FileManager.default.fileExists(atPath: store, isDirectory: &isDirectory), !isDirectory.boolValue {
                throw Fault(description: "store: \(store) is a file, not a directory")
            }
        }
        return { hub in
            if let store { hub.store = .directory(store) }
            if let replicas { hub.redundancy = replicas == 1 ? SingleInstance.single : .replicated(replicas) }
            if let strategy { hub.partition = strategy }
        }
    }

    private func partitionStrategy() throws(Fault) -> (any PartitionStrategy)? {
        guard let partition else { return nil }
        let parts = partition.split(separator: ":", omittingEmptySubsequences: false)
        switch (parts.first, parts.count, parts.last.flatMap { Int($0) } ?? 0) {
        case ("divergence", 1, _): return .divergence
        case ("majority", 1, _): return .majority
        case ("dynamic", 1, _): return .dynamicQuorum()
        case ("majority", 2, let nodes) where nodes > 0: return .majority(initialSize: nodes)
        case ("static", 2, let nodes) where nodes > 0: return .staticQuorum(nodes)
        default: throw Fault(description: "unknown partition strategy \"\(partition)\"; use \(Self.partitions)")
        }
    }
}
