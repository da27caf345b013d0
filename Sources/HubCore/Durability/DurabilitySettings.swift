// SPDX-License-Identifier: Apache-2.0

/// How the states of a kind of process are saved to the store and copied to replicas.
package struct CopyPolicy: Equatable, Sendable {
    /// The time between two snapshots; zero if replies wait for them.
    package var interval = Duration.zero
    /// Whether each reply waits for the copies.
    package var isSynchronous = false
    /// `false` if replicas are independent and nothing is stored.
    package var hasState = false
    /// Whether the state can change without a call.
    package var changesWithoutCalls = false
    /// Whether a snapshot may include part of an unfinished call.
    package var isConcurrent = false
    package var hasReplicaReads = false
    /// Whether a process may run and end without ever storing a state. Its fence must then expire, because no stop
    /// would remove it.
    package var mayBeBlank = false

    package init() {}
}

/// What a hub's configuration says about replicas and stores.
package struct DurabilitySettings: Sendable {
    package enum Store: Equatable, Sendable {
        case none
        /// Each node has its own, such as a directory.
        case local
        case shared
    }

    package var kinds: [ProcessKind: CopyPolicy] = [:]
    package var store = Store.none
    /// Whether the shared store can read in the transaction of a write, which saves a round trip.
    package var storeReadsInWrites = false
    package var storeWritesInOrder = false
    package var redundancy: any RedundancyStrategy = SingleInstance()
    package var distribution: any DistributionStrategy = RendezvousHashing()
    /// The partition strategy's time in which a side notices that it lacks quorum.
    package var margin = Duration.zero
    /// Whether an authority's lease keeps an earlier host from acknowledging calls.
    package var hasAuthority = false
    package var allowsTransactions = false
    /// Whether entities with large states save differences. See ``DifferenceRun``.
    package var savesDifferences = false
    /// ``Limits/transactionTimeout``, adjusted for the latency between the nodes.
    package var transactionTimeout = Limits.transactionTimeout
    /// How long a missing directory is waited for, and how long members must be unchanged before a repair.
    package var formerMembersTime = Duration.seconds(30)
    /// Whether a process waits for missing copies that can return, until they do or an operator gives them up. Those are
    /// directories, and replicas on silent nodes.
    package var waitsForCopies = false
    /// Whether the cluster's size leaves out the nodes with the weight 0.
    package var countsOnlyHosts = false
    package var restarts = RestartSettings()
    package var kindRestarts: [ProcessKind: RestartSettings] = [:]
    /// The share of `memoryLimit` above which entities sleep early; `nil` if memory is not watched.
    package var sleepsAboveMemory: Double?
    package var memoryLimit = UInt64.max

    package init() {}

    package var hasReplicas: Bool { !(redundancy is SingleInstance) }

    var waitsForDirectories: Bool { waitsForCopies && store == .local }

    /// Whether states go to other nodes: to replicas, or to a second directory.
    package var sendsCopies: Bool { hasReplicas || store == .local }

    /// Returns whether the child's instance on `node` is active or passive. The primary runs on `host`.
    package func role(of child: ChildID, on node: NodeName, host: NodeName, among others: [NodeName]) -> Role {
        node == host || (!child.isSystem && redundancy.active(of: child, among: [host] + others).contains(node))
            ? .active : .passive
    }
}

/// What this node's routing table says of a child that should run.
package struct ChildRegistration: Equatable, Sendable {
    package var kind: ProcessKind
    package var route: Route?

    package init(kind: ProcessKind, route: Route?) {
        self.kind = kind
        self.route = route
    }
}
