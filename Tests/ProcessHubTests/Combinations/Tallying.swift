// SPDX-License-Identifier: Apache-2.0

import Distributed
import ProcessHub

/// A process of the story. It counts, and tells a ``Watch`` about its life.
protocol Tallying: HubProcess where Arguments == Int {
    var tally: TallyState { get set }
    distributed func add(_ number: Int) async -> Tallied
}

/// The answer of a ``Tallying`` process.
struct Tallied: Codable, Sendable {
    var count: Int
    var timers: Int
    var epoch: Epoch
}

/// The inside of a ``Tallying`` process.
struct TallyState {
    let watch: Watch
    let number: Int
    var count = 0

    init(_ watch: Int) {
        self.watch = .numbered(watch)
        number = self.watch.nextNumber()
    }
}

extension Tallying {
    private var place: Watch.Place { Watch.Place(child: id.child, node: context.hub.node.name) }

    /// A negative number asks it to send ``Story/lastSends`` ones to the process of that number, and to stop.
    func added(_ number: Int) async -> Tallied {
        await Task.yield()
        if number < 0, let heir = try? context.hub.process(ChildID("p\(-number)"), as: Self.self) {
            for _ in 0..<Story.lastSends { try? await send(to: heir) { try await $0.add(1) } }
            context.stop()
        }
        if number > 0, context.callID != nil {
            try? await schedule("\(tally.count)", after: .seconds(86_400)) { try await $0.add(0) }
        }
        tally.count += number
        return Tallied(count: tally.count, timers: context.timers.count, epoch: context.epoch)
    }

    func roleChanged(to role: Role) { tally.watch.lives(tally.number, at: place) }
    func run() async throws { try await tally.watch.run(tally.number, at: place) }
    func terminate(_ reason: TerminationReason) { tally.watch.ended(tally.number) }
}

protocol TallyingHandover: Tallying, Handover where State == Int {}

extension TallyingHandover {
    func prepareHandoverState() -> Int {
        tally.watch.took(tally.count, of: id.child)
        return tally.count
    }

    func alterHandoverState(_ received: Int) { tally.count = received }
}

extension Combination {
    var process: any Tallying.Type {
        switch (kind, turns) {
        case (.plain, .oneTurn): PlainTally.self
        case (.plain, .concurrentTurns): ConcurrentPlainTally.self
        case (.handover, .oneTurn): HandedTally.self
        case (.handover, .concurrentTurns): ConcurrentHandedTally.self
        case (.handoverSynchronous, .oneTurn): SavedTally.self
        case (.handoverSynchronous, .concurrentTurns): ConcurrentSavedTally.self
        case (.replicated, .oneTurn): CopiedTally.self
        case (.replicated, .concurrentTurns): ConcurrentCopiedTally.self
        case (.replicatedSynchronous, .oneTurn): MirroredTally.self
        case (.replicatedSynchronous, .concurrentTurns): ConcurrentMirroredTally.self
        }
    }
}

// A kind cannot be generic, so each is a type of its own.

distributed actor PlainTally: Tallying {
    var tally: TallyState
    init(_ watch: Int, actorSystem: HubActorSystem) {
        self.actorSystem = actorSystem
        tally = TallyState(watch)
    }
    distributed func add(_ number: Int) async -> Tallied { await added(number) }
}

distributed actor ConcurrentPlainTally: Tallying {
    static var turns: Turns { .concurrent }
    var tally: TallyState
    init(_ watch: Int, actorSystem: HubActorSystem) {
        self.actorSystem = actorSystem
        tally = TallyState(watch)
    }
    distributed func add(_ number: Int) async -> Tallied { await added(number) }
}

distributed actor HandedTally: TallyingHandover {
    static var saving: CopyPace { .every(.milliseconds(100)) }
    var tally: TallyState
    init(_ watch: Int, actorSystem: HubActorSystem) {
        self.actorSystem = actorSystem
        tally = TallyState(watch)
    }
    distributed func add(_ number: Int) async -> Tallied { await added(number) }
}

distributed actor ConcurrentHandedTally: TallyingHandover {
    static var saving: CopyPace { .every(.milliseconds(100)) }
    static var turns: Turns { .concurrent }
    var tally: TallyState
    init(_ watch: Int, actorSystem: HubActorSystem) {
        self.actorSystem = actorSystem
        tally = TallyState(watch)
    }
    distributed func add(_ number: Int) async -> Tallied { await added(number) }
}

distributed actor SavedTally: TallyingHandover {
    static var saving: CopyPace { .synchronous }
    var tally: TallyState
    init(_ watch: Int, actorSystem: HubActorSystem) {
        self.actorSystem = actorSystem
        tally = TallyState(watch)
    }
    distributed func add(_ number: Int) async -> Tallied { await added(number) }
}

distributed actor ConcurrentSavedTally: TallyingHandover {
    static var saving: CopyPace { .synchronous }
    static var turns: Turns { .concurrent }
    var tally: TallyState
    init(_ watch: Int, actorSystem: HubActorSystem) {
        self.actorSystem = actorSystem
        tally = TallyState(watch)
    }
    distributed func add(_ number: Int) async -> Tallied { await added(number) }
}

distributed actor CopiedTally: TallyingHandover, Replicated {
    var tally: TallyState
    init(_ watch: Int, actorSystem: HubActorSystem) {
        self.actorSystem = actorSystem
        tally = TallyState(watch)
    }
    distributed func add(_ number: Int) async -> Tallied { await added(number) }
}

distributed actor ConcurrentCopiedTally: TallyingHandover, Replicated {
    static var turns: Turns { .concurrent }
    var tally: TallyState
    init(_ watch: Int, actorSystem: HubActorSystem) {
        self.actorSystem = actorSystem
        tally = TallyState(watch)
    }
    distributed func add(_ number: Int) async -> Tallied { await added(number) }
}

distributed actor MirroredTally: TallyingHandover, Replicated {
    static var replication: CopyPace { .synchronous }
    var tally: TallyState
    init(_ watch: Int, actorSystem: HubActorSystem) {
        self.actorSystem = actorSystem
        tally = TallyState(watch)
    }
    distributed func add(_ number: Int) async -> Tallied { await added(number) }
}

distributed actor ConcurrentMirroredTally: TallyingHandover, Replicated {
    static var replication: CopyPace { .synchronous }
    static var turns: Turns { .concurrent }
    var tally: TallyState
    init(_ watch: Int, actorSystem: HubActorSystem) {
        self.actorSystem = actorSystem
        tally = TallyState(watch)
    }
    distributed func add(_ number: Int) async -> Tallied { await added(number) }
}
