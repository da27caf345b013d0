// SPDX-License-Identifier: Apache-2.0

internal import HubCore

/// Draws the ``Conditions`` of a simulation run from its seed: the network, the clocks and the hubs' setup. A
/// ``Profile`` narrows the choices to the situation that it tests.
///
/// Some choices use a remainder of the seed: `seed % 3 == 0` picks every third seed. That draws no random number, so it
/// does not shift the later draws, and a recorded seed keeps its other conditions.
enum ConditionsMaker {
    static func conditions(seed: UInt64, nodes: Int, profile: Profile?) -> Conditions {
        var conditions = conditions(seed: seed, nodes: nodes, base: profile?.base(of: seed))
        // Five of every eleven seeds.
        conditions.isElastic = profile == .recommended && seed % 11 > 5
        conditions.findsInStore = conditions.isElastic
        conditions.hubs.hasLoadSpikes = profile == .overload || profile == .transactionsInLoadSpikes
        conditions.hubs.hasActivities = profile == .activities
        conditions.hubs.hasErasures = profile == .erasures
        conditions.hubs.hasReleases = profile == .releases
        conditions.hubs.setup.allowsTransactions = profile == .transactions || profile == .transactionsInLoadSpikes
        if profile == .watches {
            conditions.hubs.hasWatches = true
            conditions.hubs.giveUpAfter = 4
        }
        if profile == .upkeep {
            conditions.hubs.hasUpkeep = true
            conditions.hubs.hasErasures = seed.isMultiple(of: 2)
            conditions.hubs.setup.allowsTransactions = !seed.isMultiple(of: 2)
        }
        if profile == .defaults {
            conditions.seeds = .all
            conditions.hubs.store = .local
            conditions.hubs.hubs = 1
            conditions.hubs.isAuthoritySlow = false
            conditions.hubs.setup.chosenPartition = nil
            conditions.hubs.setup.formerMembersTime = .seconds(8)
            // Several nodes fail at once, so their lost disks could take all copies of a state.
            if Profile.defaults.base(of: seed) == .defaults { conditions.hubs.losesDisks = false }
        }
        if profile == .trees { allowTrees(&conditions) }
        if profile == .differences {
            conditions.hubs.hasLargeStates = true
            conditions.hubs.setup.allowsTransactions = seed % 3 == 1
            conditions.hubs.hasErasures = seed % 3 == 2
        }
        return conditions
    }

    private static func conditions(seed: UInt64, nodes: Int, base profile: Profile?) -> Conditions {
        var chance = Chance.conditions.stream(of: seed)
        var conditions = Conditions()
        drawNetwork(&conditions, &chance)
        if profile == .supervision { return SupervisionMaker.conditions(on: conditions, of: seed, nodes: nodes) }
        if profile?.isProduction == true {
            conditions = RecommendedMaker.conditions(on: conditions, of: seed)
            if profile == .majority { conditions.hubs.setup.partition = .majority(initialSize: nodes) }
            return conditions
        }
        conditions.seeds = chance.pick(Conditions.Seeds.allCases)
        conditions.startSpread = .milliseconds(chance.pick([0, 200, 1_000, 4_000]))
        conditions.skewPerMillion = chance.pick([0, 100, 10_000])
        conditions.callers = chance.index(below: 4) == 0 ? 0 : 1 + chance.index(below: 2)
        switch profile {
        case .lossy:
            drawLosses(&conditions, &chance)
            if nodes > 2, chance.below(2) == 0 { conditions.slowNode = chance.index(below: nodes) }
        case .slow: conditions.slowNode = chance.index(below: nodes)
        case nil:
            if chance.below(2) == 0 { drawLosses(&conditions, &chance) }
            if chance.below(8) == 0, nodes > 2 { conditions.slowNode = chance.index(below: nodes) }
            if chance.below(4) == 0 { drawLimits(&conditions, &chance) }
        default: break
        }
        // With one clock far ahead, all stamps count up from it, so isolated nodes produce equal times.
        if chance.below(5) == 0 { conditions.wallSpread = 3_600_000 }
        conditions.addressesAreShown = chance.below(3) == 0
        conditions.hubs = HubConditionsMaker.conditions(seed: seed, nodes: nodes)
        if profile == .moves { drawMoves(&conditions) }
        var sides = Chance.sides.stream(of: seed)
        if profile == .quorums || (profile == nil && sides.below(6) == 0) {
            conditions.hubs.drawQuorum(of: (nodes + conditions.hubs.everySeat - 1) / conditions.hubs.everySeat, &sides)
        }
        var stores = Chance.stores.stream(of: seed)
        if stores.below(4) == 0 {
            conditions.hubs.recordsRegistry = true
            conditions.hubs.setup.formerMembersTime = .seconds(2)
        }
        var copies = Chance.copies.stream(of: seed)
        conditions.hubs.hasSystemState = profile == .records || profile == .stops
        let hasReplicasOnly =
            profile == .copies || (conditions.hubs.hasSystemState && seed % 3 == 0)
            || ([.splits, .overlaps].contains(profile) && seed % 3 != 0)
        if hasReplicasOnly || (profile == nil && copies.below(4) == 0) {
            conditions.hubs.copies = copies.pick([2, 2, 3])
        }
        guard profile?.keepsState == true else { return conditions }
        drawMoves(&conditions)
        if profile != .forks { conditions.hubs.setup.partition = .majority(initialSize: nodes) }
        if !hasReplicasOnly { drawStores(&conditions.hubs, forks: profile == .forks, &copies) }
        if profile == .splits, copies.below(2) == 0 { conditions.hubs.copies = 3 }
        if profile == .overlaps { recommend(&conditions.hubs, hasSystemState: seed % 4 == 0) }
        if profile == .stops { drawStops(&conditions.hubs, &copies) }
        if profile == .entities { drawEntities(&conditions.hubs, of: seed, &copies) }
        // An unregistered child's epoch is not broadcast, so a node whose clock is behind does not learn of it.
        if profile == .entities, !conditions.hubs.hasSystemState, seed % 3 == 0 { conditions.wallSpread = 60_000 }
        return conditions
    }

    /// Draws the setup of the profile `entities`: processes that sleep in a store and are woken by calls.
    private static func drawEntities(
        _ conditions: inout HubConditions, of seed: UInt64, _ chance: inout SeededGenerator
    ) {
        conditions.copies = 1
        conditions.losesDisks = false
        conditions.isPlacementRecorded = false
        conditions.children = chance.pick([8, 16, 40])
        conditions.pace = .seconds(3)
        conditions.batch = 4
        conditions.setup.distribution = RendezvousHashing()
        conditions.idle = .milliseconds(chance.pick([200, 700, 3_000, 90_000]))
        conditions.store = seed % 5 == 0 ? .local : .shared
        conditions.isOrderly = seed % 2 == 0
        conditions.hasSystemState = chance.below(2) == 0
        if chance.below(4) == 0 { conditions.drawGossip(of: seed) }
        if conditions.isOrderly { conditions.areStoresFaulty = false }
        if conditions.store == .local { return }
        conditions.hasEntities = true
        if conditions.isOrderly { return }
        switch chance.below(4) {
        case 0: conditions.leaseTime = .seconds(4)
        case 1 where conditions.hasSystemState: drawStops(&conditions, &chance)
        default: break
        }
    }

    /// Leaves out what trees refuse, and what lets a process end without a stop or outlive one.
    private static func allowTrees(_ conditions: inout Conditions) {
        conditions.wallSpread = 50
        conditions.hubs.hasTrees = true
        conditions.hubs.clients = 1
        conditions.hubs.hubs = 1
        conditions.hubs.pace = .milliseconds(300)
        if conditions.hubs.copies > 1, conditions.hubs.store == .none { conditions.hubs.store = .shared }
        conditions.hubs.copies = 1
        conditions.hubs.areStoresFaulty = false
        conditions.hubs.setup.formerMembersTime = .seconds(8)
        conditions.hubs.setup.stopRetention = Limits.tombstoneLifetime
        conditions.hubs.limits.registry.tombstones = Limits.tombstones
    }

    /// Adds stops, and at times keeps so few idempotency keys that they are soon forgotten.
    private static func drawStops(_ conditions: inout HubConditions, _ chance: inout SeededGenerator) {
        conditions.hubs = 1
        conditions.isAuthoritySlow = false
        conditions.hasStops = true
        conditions.children = 3
        conditions.keys = KeyRetention(
            time: .seconds(chance.pick([2, 10, 86_400])), count: chance.pick([1, 3]), digests: chance.pick([0, 2, 8]))
    }

    /// Chooses a setup that the manual recommends: two replicas, or directories that wait for missing members.
    private static func recommend(_ conditions: inout HubConditions, hasSystemState: Bool) {
        conditions.hubs = 1
        conditions.isAuthoritySlow = false
        conditions.hasSystemState = hasSystemState
        conditions.merges = false
        conditions.areStoresFaulty = false
        conditions.children = min(conditions.children, 16)
        conditions.setup.formerMembersTime = Limits.formerMembersTime
        conditions.copies = conditions.store == .none ? 2 : 1
        if conditions.store == .none { return }
        conditions.store = .local
        conditions.losesDisks = true
    }

    private static func drawStores(_ conditions: inout HubConditions, forks: Bool, _ chance: inout SeededGenerator) {
        conditions.copies = chance.pick([1, 1, 2, 3])
        conditions.store = !forks && chance.below(4) == 0 ? .shared : .local
        conditions.areStoresFaulty = chance.below(2) == 0
        conditions.losesDisks = !forks && !conditions.areStoresFaulty && chance.below(2) == 0
        conditions.idle = chance.pick([nil, .milliseconds(700), .seconds(3)])
        conditions.merges = chance.below(2) == 0
        conditions.hubs = 1
        conditions.isAuthoritySlow = false
        // Longer than any outage in a world that must not fork.
        conditions.setup.formerMembersTime = .seconds(forks ? 2 : 8)
    }

    /// Sets up a run in which processes are never stopped and are called all the time, and no limit keeps them from
    /// moving.
    private static func drawMoves(_ conditions: inout Conditions) {
        conditions.callers = 3
        conditions.wallSpread = 50
        conditions.hubs.clients = 1
        conditions.hubs.areChildrenKept = true
        conditions.hubs.isEachIDUsedOnce = false
        conditions.hubs.setup.migration = HotSwap()
        conditions.hubs.setup.synchronization = PubSub()
        conditions.hubs.recordsRegistry = false
        conditions.hubs.setup.stopRetention = Limits.tombstoneLifetime
        conditions.hubs.limits.registry = RegistrySettings()
        conditions.hubs.limits.parallelMoves = 64
        conditions.hubs.limits.parallelStarts = 256
        conditions.hubs.drainDeadline = Limits.drainDeadline
    }

    private static func drawNetwork(_ conditions: inout Conditions, _ chance: inout SeededGenerator) {
        conditions.delay = chance.pick([20_000, 200_000, .milliseconds(1), .milliseconds(10)])
        conditions.jitter = conditions.delay * chance.pick([0, 1, 3])
        conditions.driverPause = chance.pick([0, 50_000, .milliseconds(2)])
        conditions.cutsHold = chance.below(2) == 0
        conditions.noticing = .milliseconds(chance.pick([0, 20, 500]))
    }

    private static func drawLosses(_ conditions: inout Conditions, _ chance: inout SeededGenerator) {
        conditions.lossPerMillion = 1_000 + chance.below(9_001)
        conditions.doublePerMillion = chance.below(20_000)
        conditions.latePerMillion = chance.below(10_000)
        conditions.lateness = .milliseconds(chance.pick([100, 800, 3_000]))
    }

    /// Draws non-default settings.
    private static func drawLimits(_ conditions: inout Conditions, _ chance: inout SeededGenerator) {
        conditions.membership.probeInterval = .milliseconds(chance.pick([250, 500, 1_000]))
        conditions.membership.settleTime = .milliseconds(chance.pick([100, 500, 1_000]))
        conditions.membership.discoveredTime = .seconds(chance.pick([1, 10, 600]))
        conditions.links.dialBackoffMaximum = .milliseconds(chance.pick([500, 2_000, 5_000]))
    }
}
