// SPDX-License-Identifier: Apache-2.0

/// How one hub behaves. The defaults are those of ``Limits``.
package struct HubSettings: Sendable {
    /// Which node owns which child.
    package var distribution: any DistributionStrategy = RendezvousHashing()
    /// The kinds this node can run; `nil` if that shows only when one is asked for.
    package var kinds: Set<ProcessKind>?
    /// How quickly and how often an instance that ended is started again.
    package var restarts = RestartSettings()
    /// Who grants ownership.
    package var authority = AuthorityKind.local
    /// How many initializers of this node may be under way at a time.
    package var parallelStarts = Limits.parallelStarts
    /// How many children may be leaving, and how many arriving, at a time.
    package var parallelMoves = Limits.parallelMoves
    /// How long an initializer may take where its kind says nothing else.
    package var startDeadline = Limits.operationDeadline
    package var startDeadlines: [ProcessKind: Duration] = [:]
    /// The children that this node's configuration names, in order.
    package var declared: [ChildID] = []
    /// What becomes of those that nobody names any more.
    package var undeclared = UndeclaredChildren.keep
    /// The kinds that hand their state over when they move.
    package var handovers: Set<ProcessKind> = []
    /// When and how children move.
    package var migration: any MigrationStrategy = HotSwap()
    /// Whether a side of a split goes on.
    package var partition: any PartitionStrategy = Divergence()
    /// How many times as long as usual membership waits, where nodes are far apart.
    package var distance = 1.0
    /// Nothing is started before so many members have met.
    package var minimumMembers = 1
    /// Until when a member that has not compared its copies with this node can keep it from starting what was lost.
    package var confirmation = Limits.confirmation
    /// How long what was recorded waits, after a restart of the whole cluster, for members that were there before.
    package var reunion = Limits.reunion
    package var registry = RegistrySettings()
    /// Whom members tell what changes.
    package var synchronization: any SynchronizationStrategy = PubSub() {
        didSet {
            registry.passesOn = !(synchronization is PubSub)
            registry.antiEntropy = synchronization.interval
        }
    }

    package init() {}

    package var takeoverMargin: Duration { partition.takeoverMargin * distance }

    package func startDeadline(of kind: ProcessKind) -> Duration { startDeadlines[kind] ?? startDeadline }
}

/// A strategy is a value without identity: settings are equal when everything else is.
extension HubSettings: Hashable {
    package static func == (left: Self, right: Self) -> Bool {
        left.kinds == right.kinds && left.restarts == right.restarts && left.authority == right.authority
            && left.parallelStarts == right.parallelStarts && left.parallelMoves == right.parallelMoves
            && left.startDeadline == right.startDeadline && left.startDeadlines == right.startDeadlines
            && left.declared == right.declared && left.undeclared == right.undeclared
            && left.handovers == right.handovers
            && left.confirmation == right.confirmation && left.minimumMembers == right.minimumMembers
            && left.registry == right.registry
    }

    package func hash(into hasher: inout Hasher) {
        hasher.combine(parallelStarts)
        hasher.combine(authority)
    }
}
