// SPDX-License-Identifier: Apache-2.0

import HubCore

/// One of the values that a setting can have.
protocol Setting: CaseIterable, Hashable, Sendable {}

/// A value for each setting. To add a value, add a case. To add a setting, add a property and list it in `settings`.
struct Combination: Hashable, Sendable, CustomStringConvertible {
    enum Kind: Setting { case plain, handover, handoverSynchronous, replicated, replicatedSynchronous }
    enum Calls: Setting { case oneTurn, concurrentTurns }
    enum Restart: Setting { case permanent, transient, temporary }
    enum Distribution: Setting { case hashing, guided, loadBalancer, customDistribution }
    enum Migration: Setting { case hotSwap, hotSwapWithoutHandover, coldSwap }
    enum Redundancy: Setting { case single, twoPassive, twoActive, everywherePassive, everywhereActive }
    enum Partition: Setting { case divergence, majority, staticQuorum, dynamicQuorum, votes }
    enum Store: Setting { case noStore, directory, sharedStore }
    enum Idle: Setting { case awake, idle }
    enum Synchronization: Setting { case pubSub, gossip }
    enum Seeds: Setting { case seeds, firstWithoutSeeds }
    enum Origin: Setting { case started, declared }
    enum Interceptors: Setting { case direct, intercepted }
    enum SystemStateUse: Setting { case noSystemState, keysAndTimers }
    enum Connection: Setting { case connected, storeLost }
    enum Transacting: Setting { case noTransactions, transactions }

    var kind = Kind.plain
    var turns = Calls.oneTurn
    var restart = Restart.permanent
    var distribution = Distribution.hashing
    var migration = Migration.hotSwap
    var redundancy = Redundancy.single
    var partition = Partition.divergence
    var store = Store.noStore
    var idle = Idle.awake
    var synchronization = Synchronization.pubSub
    var seeds = Seeds.seeds
    var origin = Origin.started
    var interceptors = Interceptors.direct
    var systemState = SystemStateUse.noSystemState
    var connection = Connection.connected
    var transactions = Transacting.noTransactions

    static let settings = [
        Column(\.kind), Column(\.turns), Column(\.restart), Column(\.distribution), Column(\.migration),
        Column(\.redundancy), Column(\.partition), Column(\.store), Column(\.idle), Column(\.synchronization),
        Column(\.seeds), Column(\.origin), Column(\.interceptors), Column(\.systemState), Column(\.connection),
        Column(\.transactions),
    ]

    /// A setting, with its values numbered.
    struct Column: Sendable {
        let names: [String]
        let get: @Sendable (Combination) -> Int
        let set: @Sendable (inout Combination, Int) -> Void

        init<Value: Setting>(_ path: any WritableKeyPath<Combination, Value> & Sendable) {
            let values = Array(Value.allCases)
            names = values.map { "\($0)" }
            get = { values.firstIndex(of: $0[keyPath: path]) ?? 0 }
            set = { $0[keyPath: path] = values[$1] }
        }
    }

    var description: String { Self.settings.map { $0.names[$0.get(self)] }.joined(separator: ",") }
}

extension Combination {
    /// The defaults, changed by the named values. `nil` if a name is unknown.
    init?(naming values: String) {
        self.init()
        for name in values.split(separator: ",").map(String.init) {
            guard let setting = Self.settings.first(where: { $0.names.contains(name) }),
                let value = setting.names.firstIndex(of: name)
            else { return nil }
            setting.set(&self, value)
        }
    }
}

// MARK: - What the guides promise

extension Combination {
    var isReplicated: Bool { kind == .replicated || kind == .replicatedSynchronous }
    var isSynchronous: Bool { kind == .handoverSynchronous || kind == .replicatedSynchronous }
    var isStored: Bool { kind != .plain && store != .noStore }
    var handsOver: Bool { kind != .plain && migration == .hotSwap }
    var isActiveActive: Bool { redundancy == .twoActive || redundancy == .everywhereActive }

    var instances: Int {
        switch redundancy {
        case .single: 1
        case .twoPassive, .twoActive: 2
        case .everywherePassive, .everywhereActive: .max
        }
    }

    /// A part of the reason that `Hub.init` gives; `nil` if it accepts the combination.
    var refusal: String? {
        if partition == .votes, store != .sharedStore { return "needs a store that all nodes share" }
        if kind != .plain, !isReplicated, store == .noStore, instances > 1, !isActiveActive {
            return "would get no state"
        }
        guard isActiveActive else { return nil }
        return isReplicated ? "is Replicated" : isStored ? "has one stored state" : nil
    }
}

// MARK: - Every pair

extension Combination {
    /// Two values of different settings.
    struct Pair: Hashable {
        let first: Value
        let second: Value
    }

    struct Value: Hashable {
        let setting: Int
        let number: Int
    }

    static var allPairs: [Pair] {
        pairs(
            of: settings.enumerated().flatMap { place, setting in
                setting.names.indices.map { Value(setting: place, number: $0) }
            })
    }

    var pairs: [Pair] { Self.pairs(of: Self.settings.enumerated().map { Value(setting: $0, number: $1.get(self)) }) }

    private static func pairs(of values: [Value]) -> [Pair] {
        values.flatMap { first in values.filter { $0.setting > first.setting }.map { Pair(first: first, second: $0) } }
    }

    /// Combinations in which every pair of values occurs. A refused combination runs no story, so it counts only for a
    /// pair that no accepted one has.
    static func covering(seed: UInt64) -> [Combination] {
        var random = SeededGenerator(seed: seed)
        var open = Set(allPairs)
        var rows: [Combination] = []
        for pair in allPairs.shuffled(using: &random) where open.contains(pair) {
            let drawn = (0..<60).map { _ in Combination(with: pair, &random) }
            let accepted = drawn.filter { $0.refusal == nil }.map { ($0, $0.pairs.count(where: open.contains)) }
            let best = accepted.max { $0.1 < $1.1 }?.0
            open.subtract(best?.pairs ?? [pair])
            rows.append(best ?? drawn[0])
        }
        return rows
    }

    private init(with pair: Pair, _ random: inout SeededGenerator) {
        self.init()
        for setting in Self.settings { setting.set(&self, .random(in: setting.names.indices, using: &random)) }
        for value in [pair.first, pair.second] { Self.settings[value.setting].set(&self, value.number) }
    }
}
