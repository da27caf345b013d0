// SPDX-License-Identifier: Apache-2.0

/// The settings of one hub's machine, derived from its configuration. The defaults are those of ``Limits``.
package struct HubSettings: Sendable {
    package var distribution: any DistributionStrategy = RendezvousHashing() {
        didSet { registry.countsCosts = distribution.loadMeasurement != nil }
    }
    /// The kinds this node can run; `nil` if that is only discovered when a child starts.
    package var kinds: Set<ProcessKind>?
    package var restarts = RestartSettings()
    /// The restart settings of the kinds that have their own.
    package var kindRestarts: [ProcessKind: RestartSettings] = [:]
    /// Identifies the build of the application that this node runs.
    package var release = Release(0)
    /// Whether an external service grants each child to one node.
    package var authority = AuthorityKind.local
    package var parallelStarts = Limits.parallelStarts
    /// The maximum number of concurrent moves in each direction.
    package var parallelMoves = Limits.parallelMoves
    /// The timeout for initializers, unless their kind overrides it.
    package var startDeadline = Limits.operationDeadline
    package var startDeadlines: [ProcessKind: Duration] = [:]
    package var declared: [ChildID] = []
    package var undeclared = UndeclaredChildren.keep
    /// The kinds that hand their state over when they move.
    package var handovers: Set<ProcessKind> = []
    /// The kinds that are entities: their processes always exist, and a call wakes them.
    package var entities: Set<ProcessKind> = []
    /// Whether children may have instances on several nodes.
    package var hasReplicas = false
    /// Whether all members use one store, so that a stop on any of them erases the only copy of a state.
    package var sharesStore = false
    /// What this node compares with the members to detect a wrong store or clock; `nil` for nothing.
    package var fitness: FitnessSettings?
    /// The kinds whose states replicas or a store keep; `nil` if the hub has neither.
    package var savedKinds: Set<ProcessKind>?
    /// The kinds whose children are only in their host's registry, as long as they simply run there. This needs a
    /// shared store, no replicas and placement by hashing.
    package var unregisteredKinds: Set<ProcessKind> = [] {
        didSet { registry.hasHashRange = !unregisteredKinds.isEmpty }
    }
    package var migration: any MigrationStrategy = HotSwap()
    package var partition: any PartitionStrategy = Divergence()
    /// Whether a node without states must not take itself for the whole cluster. See ``MemberView/mayFound``.
    package var doubtsEmptyStart = false
    /// A multiplier for membership timeouts, for nodes that are far apart.
    package var distance = 1.0
    /// Nothing starts until this many members have joined.
    package var minimumMembers = 1
    /// How long failover waits for a member that has not reported what it runs.
    package var confirmation = Limits.confirmation
    /// How long restored children wait for the previous members after a full restart.
    package var formerMembersTime = Limits.formerMembersTime
    package var registry = RegistrySettings()
    package var synchronization: any SynchronizationStrategy = PubSub() {
        didSet {
            registry.relaysChanges = !(synchronization is PubSub)
            registry.antiEntropy = synchronization.interval
        }
    }

    package init() {}

    /// How long to wait before taking over an unreachable member's children, so that it can notice its lost quorum.
    package var takeoverMargin: Duration { partition.takeoverMargin * distance }

    package func startDeadline(of kind: ProcessKind) -> Duration { startDeadlines[kind] ?? startDeadline }

    package func restarts(of kind: ProcessKind) -> RestartSettings {
        var own = kindRestarts[kind] ?? restarts
        if kind.isSystem { own.giveUpAfter = nil }  // Sends and jobs rely on the library's own processes.
        return own
    }
}

/// Strategies cannot be compared, so equality ignores them.
extension HubSettings: Hashable {
    package static func == (left: Self, right: Self) -> Bool {
        left.kinds == right.kinds && left.restarts == right.restarts && left.authority == right.authority
            && left.parallelStarts == right.parallelStarts && left.parallelMoves == right.parallelMoves
            && left.startDeadline == right.startDeadline && left.startDeadlines == right.startDeadlines
            && left.declared == right.declared && left.undeclared == right.undeclared
            && left.handovers == right.handovers && left.distance == right.distance
            && left.formerMembersTime == right.formerMembersTime
            && left.confirmation == right.confirmation && left.minimumMembers == right.minimumMembers
            && left.registry == right.registry && left.hasReplicas == right.hasReplicas && left.release == right.release
            && left.sharesStore == right.sharesStore && left.entities == right.entities
            && left.savedKinds == right.savedKinds && left.fitness == right.fitness
            && left.unregisteredKinds == right.unregisteredKinds && left.doubtsEmptyStart == right.doubtsEmptyStart
            && left.kindRestarts == right.kindRestarts
    }

    package func hash(into hasher: inout Hasher) {
        hasher.combine(parallelStarts)
        hasher.combine(authority)
    }
}
