// SPDX-License-Identifier: Apache-2.0

package import HubCore

/// The hubs' setup and workload in a simulation run: how many hubs run, how states are saved, and what callers do.
///
/// A *world* is one such run.
package struct HubConditions: Hashable, Sendable {
    /// Hubs that run on a node from its start; 0 for a world without hub machines.
    package var hubs = 0
    /// 1 if every node runs them from its start, 13 if every thirteenth does.
    package var everySeat = 1
    /// Callers of each hub on each node that start, stop and change children.
    package var clients = 0
    /// The ids that callers choose from.
    package var children = 12
    /// Whether ids are never reused, as with sessions, so later operations cannot mask a bug.
    package var isEachIDUsedOnce = false
    /// Whether children are started and never stopped, and their callers send them from node to node.
    package var areChildrenKept = false
    /// The mean interval between a caller's operations.
    package var pace: Time = .seconds(1)
    /// The usual limit on children per operation.
    package var batch = 6
    /// Children per large operation, which is one in a hundred.
    package var largeBatch = 400
    /// Whether ownership is granted late, in batches, and sometimes not.
    package var isAuthoritySlow = false
    /// The lease time of an authority in the shared store's database; `nil` without one.
    package var leaseTime: Duration?
    /// Whether one node places children by a rule of its own and records it, instead of all by hashing.
    package var isPlacementRecorded = false
    /// How long a node that leaves has for moving its children off.
    package var drainDeadline = Limits.drainDeadline
    /// How many nodes must hold a child's state before a call is answered.
    package var copies = 1
    package var store = DurabilitySettings.Store.none
    /// Whether the registry outlives its nodes although no state is stored.
    package var recordsRegistry = false
    package var areStoresFaulty = false
    /// Whether a node that vanishes comes back with an empty directory.
    package var losesDisks = false
    /// The idle time of all children; `nil` if none sleeps.
    package var idle: Duration?
    /// How long each method takes; `nil` if that varies.
    package var turnTime: Time?
    package var hasActivities = false
    package var hasWatches = false
    package var hasLoadSpikes = false
    /// Whether states are large enough to be saved as differences.
    package var hasLargeStates = false
    package var hasErasures = false
    /// Whether entities move to the nodes that have a new method, as during a deploy.
    package var hasReleases = false
    /// Whether there are jobs, histories and distant timers, and nodes delete what is no longer needed of those.
    package var hasUpkeep = false
    package var hasEntities = false
    package var hasTrees = false
    /// The expiry of the entities that have one.
    package var expiry: Duration?
    /// Whether states that have diverged are merged rather than set aside.
    package var merges = false
    /// Whether processes keep journals, set timers, send and publish, and callers use keys.
    package var hasSystemState = false
    /// Whether some of those processes are stopped, and leave what they owe to outbox drainers.
    package var hasStops = false
    /// Whether nodes only join, drain and leave.
    package var isOrderly = false
    package var keys = KeyRetention()
    /// The configuration. Its kinds, store, authority and redundancy follow from the conditions above.
    package var setup = HubSetup()
    package var limits = HubLimits()
    /// Whether every second node broadcasts regardless of the settings, as during a switch to gossip.
    package var isHalfPubSub = false
    /// After how many failures the kinds that fail at once give up.
    package var giveUpAfter: Int?
    /// The grace period of the kind `ok`, and the seats that have the ``label``.
    package var lostNodeGrace = Duration.zero
    package var labelled: [Int] = []

    static let label = ["region": "eu"]

    package init() { setup.partition = .divergence }

    /// The settings that a real node with this configuration would have, but for the ``limits``.
    func settings(of seat: Int) -> (hub: HubSettings, durability: DurabilitySettings) {
        var setup = setup
        for kind in Behaviour.kinds(on: seat) + [.drainer, .deadLetters] { setup.kinds[kind] = self.kind(kind) }
        setup.store = store
        setup.hasAuthority = isAuthoritySlow || leaseTime != nil
        if copies > 1 { setup.redundancy = .replicated(copies) }
        if isHalfPubSub, seat % 2 == 0 { setup.synchronization = .pubSub(interval: setup.synchronization.interval) }
        var settings = setup.settings()
        limits.apply(to: &settings.hub)
        if recordsRegistry { settings.hub.registry.isRecorded = true }
        return settings
    }

    private func kind(_ name: ProcessKind) -> HubSetup.Kind {
        var kind = HubSetup.Kind()
        if Behaviour(name).handsOver { kind.saving = .synchronous; kind.replication = .synchronous }
        kind.isEntity = hasEntities && !name.isSystem && [.ok, .slow, .lazy].contains(Behaviour(name))
        kind.startDeadline = limits.startDeadline
        if name.rawValue == Behaviour.ok.rawValue { kind.lostNodeGrace = lostNodeGrace }
        if [.crash, .flaky].contains(Behaviour(name)) {
            kind.restarts = setup.restarts
            kind.restarts?.giveUpAfter = giveUpAfter
        }
        return kind
    }

    package static let longestDeadline: Time = .seconds(6)
}

/// Internal limits that users cannot configure. The simulator lowers them to make rare paths common.
package struct HubLimits: Hashable, Sendable {
    package var startDeadline = Limits.operationDeadline
    package var parallelStarts = Limits.parallelStarts
    package var parallelMoves = Limits.parallelMoves
    /// Only the size limits of these settings are applied.
    package var registry = RegistrySettings()

    package func hash(into hasher: inout Hasher) { hasher.combine(parallelStarts) }

    fileprivate func apply(to settings: inout HubSettings) {
        settings.parallelStarts = parallelStarts
        settings.parallelMoves = parallelMoves
        settings.registry.tombstones = registry.tombstones
        settings.registry.removals = registry.removals
        settings.registry.logRows = registry.logRows
        settings.registry.windowRows = registry.windowRows
        settings.registry.messageRows = registry.messageRows
    }
}

/// Plans are compared by the settings that they lead to.
extension HubSetup: Hashable {
    package static func == (left: Self, right: Self) -> Bool { left.settings().hub == right.settings().hub }
    package func hash(into hasher: inout Hasher) { hasher.combine(settings().hub) }
}

/// Draws hub conditions from a separate random stream, so worlds without hubs are unaffected.
enum HubConditionsMaker {
    /// Each hub synchronizes with all its members, so in larger worlds only some nodes run it.
    private static let mostHosts = 50
    private static let hostsOfMany = 16

    static func conditions(seed: UInt64, nodes: Int) -> HubConditions {
        var chance = Chance.hubs.stream(of: seed)
        var conditions = HubConditions()
        if nodes > mostHosts { conditions.everySeat = (nodes + hostsOfMany - 1) / hostsOfMany }
        conditions.hubs = chance.below(6) == 0 ? 2 : 1
        conditions.clients = chance.below(8) == 0 ? 0 : 1
        conditions.children = chance.pick([3, 8, 16, 40])
        conditions.pace = .milliseconds(chance.pick([300, 1_000, 3_000]))
        conditions.batch = chance.pick([1, 4, 12])
        conditions.largeBatch = chance.pick([40, 300, 700])
        conditions.isAuthoritySlow = chance.below(2) == 0
        conditions.isPlacementRecorded = chance.below(8) == 0
        drawSettings(&conditions, &chance)
        conditions.isEachIDUsedOnce = chance.below(3) == 0
        conditions.areChildrenKept = !conditions.isEachIDUsedOnce && chance.below(3) == 0
        return conditions
    }

    /// Gives half of all worlds non-default settings, including small windows.
    private static func drawSettings(_ conditions: inout HubConditions, _ chance: inout SeededGenerator) {
        conditions.limits.startDeadline = .seconds(2)
        conditions.setup.restarts.longestWait = .seconds(8)
        if conditions.batch == 12 { conditions.giveUpAfter = 4 }
        if conditions.isPlacementRecorded {
            conditions.setup.distribution = FirstByName(decidedBy: conditions.batch == 4 ? .everyNode : .leader)
        }
        guard chance.below(2) == 0 else { return }
        conditions.limits.parallelStarts = chance.pick([1, 4, 256])
        // With few parallel starts and slow grants, a large batch would time out.
        if conditions.limits.parallelStarts < 256 { conditions.largeBatch = 30 }
        conditions.limits.parallelMoves = chance.pick([1, 4, 64])
        conditions.setup.synchronization = .pubSub(interval: .milliseconds(chance.pick([800, 4_000, 15_000])))
        conditions.setup.stopRetention = .milliseconds(chance.pick([1_500, 6_000, 86_400_000]))
        conditions.limits.registry.tombstones = chance.pick([2, 16, 1_000])
        conditions.limits.registry.logRows = chance.pick([2, 8, 1_000])
        conditions.limits.registry.removals = chance.pick([2, 8, 1_000])
        conditions.limits.registry.messageRows = chance.pick([2, 16, 256])
        // Two rows at a time, a joining node learns about twenty children a second on a slow network.
        if conditions.limits.registry.messageRows == 2 { conditions.largeBatch = min(conditions.largeBatch, 300) }
        conditions.limits.registry.windowRows = chance.pick([4, 32, 1_000])
        if chance.below(4) == 0 { conditions.setup.migration = ColdSwap() }
        conditions.drainDeadline = .milliseconds(chance.pick([20, 500, 4_000, 25_000]))
    }
}

extension HubConditions {
    mutating func drawQuorum(of hosts: Int, _ chance: inout SeededGenerator) {
        let strategies: [any PartitionStrategy] = [
            .majority, .majority, .majority(initialSize: hosts), .staticQuorum(hosts / 2 + 1),
            .staticQuorum(hosts / 2 + 1, confirmAtStart: true), .dynamicQuorum(percent: 51, threshold: .seconds(5)),
        ]
        setup.partition = chance.pick(strategies)
        // A second hub may be started on too few nodes for a minimum.
        if hubs == 1, chance.below(3) == 0 { setup.minimumMembers = chance.pick([2, hosts]) }
    }
}

extension HubConditions {
    mutating func drawGossip(of seed: UInt64) {
        var chance = Chance.gossip.stream(of: seed)
        let fanout = chance.pick([1, 2, 3])
        setup.synchronization = .gossip(fanout: fanout, interval: setup.synchronization.interval)
        isHalfPubSub = chance.below(4) == 0
    }
}

/// A custom strategy based on member names, either decided once and recorded or evaluated by every node.
struct FirstByName: DistributionStrategy {
    var decidedBy: DecidedBy

    func owners(of children: [ChildID], copies: Int, in view: PlacementView) -> [[NodeName]] {
        let members = view.members  // sorted by name
        return children.map { child in
            guard !members.isEmpty else { return [] }
            let first = child.rawValue.utf8.reduce(0) { $0 &+ Int($1) }
            return (0..<min(copies, members.count)).map { members[(first + $0) % members.count].name }
        }
    }
}
