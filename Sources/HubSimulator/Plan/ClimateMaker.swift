// SPDX-License-Identifier: Apache-2.0

internal import HubCore

/// Draws the climate of a world from its seed.
enum ClimateMaker {
    static func climate(seed: UInt64, nodes: Int, profile: Profile?) -> Climate {
        var chance = Chance.climate.stream(of: seed)
        var climate = Climate()
        drawNetwork(&climate, &chance)
        climate.seeds = chance.pick(Climate.Seeds.allCases)
        climate.startSpread = .milliseconds(chance.pick([0, 200, 1_000, 4_000]))
        climate.skewPerMillion = chance.pick([0, 100, 10_000])
        climate.callers = chance.index(below: 4) == 0 ? 0 : 1 + chance.index(below: 2)
        switch profile {
        case .lossy:
            drawLosses(&climate, &chance)
            if nodes > 2, chance.below(2) == 0 { climate.slowNode = chance.index(below: nodes) }
        case .slow: climate.slowNode = chance.index(below: nodes)
        case nil:
            if chance.below(2) == 0 { drawLosses(&climate, &chance) }
            if chance.below(8) == 0, nodes > 2 { climate.slowNode = chance.index(below: nodes) }
            if chance.below(4) == 0 { drawLimits(&climate, &chance) }
        default: break
        }
        // With one clock far ahead, all stamps count up from it, so isolated nodes produce equal times.
        if chance.below(5) == 0 { climate.wallSpread = 3_600_000 }
        climate.addressesAreShown = chance.below(3) == 0
        climate.hubs = HubClimateMaker.climate(seed: seed, nodes: nodes)
        if profile == .moves { drawMoves(&climate) }
        var sides = Chance.sides.stream(of: seed)
        if profile == .quorums || (profile == nil && sides.below(6) == 0) {
            climate.hubs.drawQuorum(of: (nodes + climate.hubs.everySeat - 1) / climate.hubs.everySeat, &sides)
        }
        var stores = Chance.stores.stream(of: seed)
        if stores.below(4) == 0 {
            climate.hubs.settings.registry.isRecorded = true
            climate.hubs.settings.reunion = .seconds(2)
        }
        var copies = Chance.copies.stream(of: seed)
        let hasReplicasOnly = profile == .copies || (profile == .records && seed % 3 == 0)
        climate.hubs.hasRecords = profile == .records
        if hasReplicasOnly || (profile == nil && copies.below(4) == 0) {
            climate.hubs.copies = copies.pick([2, 2, 3])
        }
        guard profile?.keepsState == true else { return climate }
        drawMoves(&climate)
        if profile != .forks { climate.hubs.settings.partition = .majority(initialSize: nodes) }
        if !hasReplicasOnly { drawStores(&climate.hubs, forks: profile == .forks, &copies) }
        return climate
    }

    private static func drawStores(_ climate: inout HubClimate, forks: Bool, _ chance: inout SeededGenerator) {
        climate.copies = chance.pick([1, 1, 2, 3])
        climate.store = !forks && chance.below(4) == 0 ? .shared : .local
        climate.areStoresFaulty = chance.below(2) == 0
        climate.losesDisks = !forks && !climate.areStoresFaulty && chance.below(2) == 0
        climate.idle = chance.pick([nil, .milliseconds(700), .seconds(3)])
        climate.merges = chance.below(2) == 0
        (climate.hubs, climate.isAuthoritySlow, climate.settings.authority) = (1, false, .local)
        climate.settings.registry.isRecorded = true
        // Longer than any outage in a world that must not fork.
        climate.settings.reunion = .seconds(forks ? 2 : 8)
    }

    /// Children with states are called all the time, and nothing keeps them from moving.
    private static func drawMoves(_ climate: inout Climate) {
        climate.callers = 3
        climate.wallSpread = 50
        climate.hubs.clients = 1
        (climate.hubs.areChildrenKept, climate.hubs.isEachIDUsedOnce) = (true, false)
        climate.hubs.settings.migration = HotSwap()
        climate.hubs.settings.registry = RegistrySettings()
        (climate.hubs.settings.parallelMoves, climate.hubs.settings.parallelStarts) = (64, 256)
        climate.hubs.drainDeadline = Limits.drainDeadline
    }

    private static func drawNetwork(_ climate: inout Climate, _ chance: inout SeededGenerator) {
        climate.delay = chance.pick([20_000, 200_000, .milliseconds(1), .milliseconds(10)])
        climate.jitter = climate.delay * chance.pick([0, 1, 3])
        climate.driverPause = chance.pick([0, 50_000, .milliseconds(2)])
        climate.cutsHold = chance.below(2) == 0
        climate.noticing = .milliseconds(chance.pick([0, 20, 500]))
    }

    private static func drawLosses(_ climate: inout Climate, _ chance: inout SeededGenerator) {
        climate.lossPerMillion = 1_000 + chance.below(9_001)
        climate.doublePerMillion = chance.below(20_000)
        climate.latePerMillion = chance.below(10_000)
        climate.lateness = .milliseconds(chance.pick([100, 800, 3_000]))
    }

    /// Draws non-default settings.
    private static func drawLimits(_ climate: inout Climate, _ chance: inout SeededGenerator) {
        climate.membership.probeInterval = .milliseconds(chance.pick([250, 500, 1_000]))
        climate.membership.settleTime = .milliseconds(chance.pick([100, 500, 1_000]))
        climate.membership.discoveredTime = .seconds(chance.pick([1, 10, 600]))
        climate.links.dialBackoffMaximum = .milliseconds(chance.pick([500, 2_000, 5_000]))
    }
}
