// SPDX-License-Identifier: Apache-2.0

import HubCore
import TestSupport
import Testing

/// One process and its copies on five nodes, with messages that are late, doubled and lost, and nodes that die.
private struct CopyWorld {
    enum Fault: String, CaseIterable, CustomTestStringConvertible {
        case none = "no fault"
        case oneHolderIsEnough = "an answer leaves as soon as one node has the state"
        case firstAnswerWins = "who looks for a copy takes the first that it hears of"
        var testDescription: String { rawValue }
    }

    private enum Event {
        case taken(UInt64, epoch: UInt64)
        case state(FoundCopy, to: NodeName, from: NodeName)
        case held(UInt64, by: NodeName, epoch: Epoch)
        case dropped(NodeName, from: NodeName)
    }

    static let names: [NodeName] = ["a", "b", "c", "d", "e"]
    private let fault: Fault
    private var chance: SeededGenerator
    private var now = Instant.zero
    private var events: [(at: Instant, event: Event)] = []
    private var alive = Set(CopyWorld.names)
    private var vaults: [NodeName: CopyVault] = [:]
    private var host: NodeName = "a"
    private var epoch: UInt64 = 1
    private var source = CopySource(every: .zero, version: 0)
    private var latest: FoundCopy?
    /// Turns that ran, those whose answers wait, and the last that was answered.
    private var turns: UInt64 = 0
    /// Those that the process began with.
    private var restored: UInt64 = 0
    private var waiting: [UInt64] = []
    private var acknowledged: UInt64 = 0
    /// Every copy that is to be there has been since the last node died: one more may die.
    private var isWhole = false
    private(set) var losses = 0

    init(seed: UInt64, _ fault: Fault) {
        self.fault = fault
        chance = SeededGenerator(seed: seed)
        for name in Self.names { vaults[name] = CopyVault() }
        choose()
    }

    private mutating func roll(_ count: Int) -> Int { Int(chance.next() % UInt64(count)) }

    private mutating func post(_ event: Event) {
        if roll(10) == 0 { return }  // lost
        for _ in 0...(roll(10) == 0 ? 1 : 0) {
            events.append((now.advanced(by: .milliseconds(1 + roll(40))), event))
        }
    }

    private var stamp: Epoch { Epoch(Stamp(time: epoch, incarnation: Incarnation(rawValue: 1))) }

    /// Two nodes are to have copies: which, changes now and then.
    private mutating func choose() {
        let others = Self.names.filter { $0 != host && alive.contains($0) }
        let first = roll(max(1, others.count))
        let chosen = (0..<min(2, others.count)).map { others[(first + $0) % others.count] }
        source.choose(chosen, present: alive)
        isWhole = false
    }

    private mutating func go() {
        let step = source.next(at: now)
        if step.takes { events.append((now.advanced(by: .milliseconds(1)), .taken(turns, epoch: epoch))) }
        if let latest { for node in step.receivers { post(.state(latest, to: node, from: host)) } }
        for node in step.dismissed { post(.dropped(node, from: host)) }
        let isHeld = { [source, fault] (turn: UInt64) in
            guard fault == .oneHolderIsEnough, source.nodes.count > 1 else { return source.isHeld(turn) }
            return source.nodes.contains { node in
                var alone = source
                alone.choose([node], present: [node])
                return alone.isHeld(turn)
            }
        }
        for turn in waiting where isHeld(turn) { acknowledged = max(acknowledged, turn) }
        waiting.removeAll(where: isHeld)
        if source.isHeld(restored) { isWhole = true }
    }

    private mutating func happen(_ event: Event) {
        switch event {
        case .taken(let version, let epoch):
            guard epoch == self.epoch else { return }
            let gate = GateCopy(epoch: stamp, version: version, since: stamp)
            let number = source.took(version, at: now)
            latest = FoundCopy(state: HandedState(bytes: [], gate: gate), number: number)
        case .state(let copy, let node, let from):
            guard alive.contains(node), node != host else { return }
            guard vaults[node]?.keep(copy, of: "x", from: from, at: now) == true else { return }
            post(.held(copy.number, by: node, epoch: copy.state.gate.epoch))
        case .held(let number, let node, let epoch): if epoch == stamp { source.held(number, by: node) }
        case .dropped(let node, let from): if vaults[node]?["x"]?.host == from { vaults[node]?.drop("x") }
        }
    }

    /// The host dies, and one more node with it: another one goes on with the best copy.
    private mutating func die() {
        alive.remove(host)
        alive.remove(Self.names.filter(alive.contains)[roll(alive.count)])
        let survivors = Self.names.filter(alive.contains)
        host = survivors[roll(survivors.count)]
        var search = CopySearch(asking: alive, since: .zero)
        for node in survivors {
            let copy = vaults[node]?.found("x", at: now)
            if fault == .firstAnswerWins, search.best != nil { continue }
            search.heard(copy, from: node)
        }
        restored = search.best?.state.gate.version ?? 0
        if restored < acknowledged { losses += 1 }
        vaults[host]?.drop("x")
        epoch += 1
        (turns, acknowledged, waiting, latest) = (restored, min(acknowledged, restored), [], nil)
        source = CopySource(every: .zero, version: turns)
        choose()
    }

    mutating func run(_ steps: Int) {
        for _ in 0..<steps {
            now = now.advanced(by: .milliseconds(1 + roll(5)))
            let due = events.filter { $0.at <= now }
            events.removeAll { $0.at <= now }
            for (_, event) in due { happen(event) }
            switch roll(40) {
            case 0..<12:
                turns += 1
                waiting.append(turns)
                source.turnEnded(turns)
            case 12: choose()
            case 13 where isWhole && alive.count == Self.names.count: die()
            case 14..<16 where alive.count < Self.names.count:
                let dead = Self.names.filter { !alive.contains($0) }
                let node = dead[roll(dead.count)]
                vaults[node] = CopyVault()
                alive.insert(node)
            // What was lost went with a connection.
            case 16..<20: source.linked(Self.names[roll(Self.names.count)], isNew: false)
            default: break
            }
            go()
        }
    }
}

@Suite("Copies of a process", .computing)
struct CopyWorldTests {
    private static let seeds = Thorough.extent(0..<2_000, otherwise: 0..<15) as Range<UInt64>

    @Test("acknowledged updates survive the loss of their node (S4)")
    func keeps() {
        for seed in Self.seeds {
            var world = CopyWorld(seed: seed, .none)
            world.run(1_000)
            #expect(world.losses == 0, "seed \(seed)")
        }
    }

    @Test(
        "each planted fault is found",
        arguments: [CopyWorld.Fault.oneHolderIsEnough, .firstAnswerWins].map(\.rawValue))
    func finds(fault: String) throws {
        let fault = try #require(CopyWorld.Fault(rawValue: fault))
        let found = Self.seeds.first { seed in
            var world = CopyWorld(seed: seed, fault)
            world.run(1_000)
            return world.losses > 0
        }
        #expect(found != nil)
    }
}
