// SPDX-License-Identifier: Apache-2.0

import Distributed
import Foundation
import HubTesting
import ProcessHub
import TestSupport
import Testing

/// Takes money unless it is shut, and asks others of its kind to.
distributed actor Kiosk: Replicated {
    struct Shut: Error, Codable, Equatable { var amount: Int }
    struct State: Codable, Sendable { var taken: [Int] = [], answers: [String] = [], isShut = false }

    static var errors: [any (Error & Codable & Sendable).Type] { [Shut.self] }
    static var replication: CopyPace { .synchronous }
    static var keyRetention: KeyRetention { KeyRetention(time: .seconds(3600), count: 2, digests: 2) }
    private var state = State()

    init(_: NoArguments, actorSystem: HubActorSystem) {
        self.actorSystem = actorSystem
    }

    distributed func shut(_ isShut: Bool) { state.isShut = isShut }
    distributed func taken() -> [Int] { state.taken }
    distributed func answers() -> [String] { state.answers }
    distributed func hang() async throws {
        do { try await Task.sleep(for: .seconds(600)) } catch { throw RetryLater(after: .zero) }
    }

    distributed func take(_ amount: Int) throws -> Int {
        if amount < 0 { throw Shut(amount: amount) }
        if state.isShut { throw RetryLater(after: .zero) }
        state.taken.append(amount)
        return state.taken.count
    }

    distributed func checkOut() -> [Int] {
        context.stop()
        return state.taken
    }

    distributed func pay(_ amounts: [Int], to other: Kiosk) async throws {
        for amount in amounts { try await send(to: other) { try await $0.take(amount) } }
    }

    distributed func payAndHang(to other: Kiosk) async throws {
        try await pay([9], to: other)
        try context.dependency(Logbook.self).add("paid")
        try await hang()
    }

    distributed func block(_ other: Kiosk) async throws { try await send(to: other) { try await $0.hang() } }

    distributed func ask(_ amounts: [Int], of other: Kiosk) async throws {
        for amount in amounts {
            try await send(to: other) {
                try await $0.take(amount)
            } then: {
                try await $0.answered($1, to: amount)
            }
        }
    }

    distributed func askToShut(_ other: Kiosk, peeks: Bool) async throws {
        try await send(to: other) {
            try await $0.shut(true)
        } then: {
            try await $0.wasShut(peeks ? .value(()) : $1)
        }
    }

    distributed func wasShut(_ answer: SendAnswer<Void>) { if case .value = answer { state.answers.append("shut") } }

    distributed func answered(_ answer: SendAnswer<Int>, to amount: Int) {
        switch answer {
        case .value(let count): state.answers.append("\(amount) is number \(count)")
        case .thrown(let error): state.answers.append("\((error as? Shut)?.amount ?? 0) is refused")
        case .givenUp(let outcome): state.answers.append("\(amount) is \(outcome)")
        }
    }

    func prepareHandoverState() -> State { state }
    func alterHandoverState(_ received: State) { state = received }
}

/// Fails to start once the logbook has a line.
distributed actor Dud: HubProcess {
    init(_: NoArguments, actorSystem: HubActorSystem) async throws {
        self.actorSystem = actorSystem
        let log = try actorSystem.dependency(Logbook.self)
        try await eventually { !log.lines.isEmpty }
        throw Kiosk.Shut(amount: 0)
    }
}

extension TestCluster {
    fileprivate func kiosk(_ id: ChildID, idle: Duration? = nil) throws -> Kiosk {
        try hub.process(id, as: Kiosk.self, orStart: .init(), idle: idle)
    }

    /// Loses every node's memory: at once if there is a store.
    fileprivate func cutPower(_ keeping: Keeping) async throws {
        guard keeping == .replicas else { return try await restartAll(crashing: true) }
        for node in nodes {
            try await crash(node)
            try await restart(node)
        }
    }

    fileprivate func advance(until isDone: () async throws -> Bool) async throws {
        try await eventually {
            try await advance(by: .seconds(5))
            return try await isDone()
        }
    }
}

@Suite("What a process owes", .live)
struct PendingMessageTests {
    @Test("sends outlive hub.stop and keys their process's own stop, through a power cut", arguments: Keeping.tried)
    func stops(keeping: Keeping) async throws {
        try await keeping.run([Kiosk.self]) { cluster in
            try await cluster.kiosk("shop").shut(true)
            try await cluster.kiosk("payer").pay(Array(1...10), to: cluster.kiosk("shop"))
            try await cluster.hub.stop("payer")
            try await cluster.hub.start(Kiosk.self, id: "payer")

            _ = try await cluster.kiosk("cart").take(7)
            #expect(try await withIdempotencyKey("out") { try await cluster.kiosk("cart").checkOut() } == [7])
            try await eventually { cluster.hub.knownChild("cart") == nil }
            #expect(cluster.hub.knownChildren().map(\.id).sorted() == ["payer", "shop"])

            try await cluster.cutPower(keeping)
            try await cluster.kiosk("shop").shut(false)
            try await cluster.advance { try await cluster.kiosk("shop").taken().count >= 10 }
            for cart in try [cluster.hub.process("cart", as: Kiosk.self), cluster.kiosk("cart")] {
                #expect(try await withIdempotencyKey("out") { try await cart.checkOut() } == [7])
            }
            #expect(try await cluster.kiosk("cart").taken() == [])
            #expect(try await cluster.kiosk("shop").taken() == Array(1...10))
        }
    }

    @Test(
        "sends outlive the rollback of their sender's start, through a power cut", .needs(.fullRun),
        arguments: Keeping.tried)
    func rollback(keeping: Keeping) async throws {
        let log = Logbook()
        try await keeping.run([Kiosk.self, Dud.self], log: log) { cluster in
            try await cluster.kiosk("shop").shut(true)
            let start = cluster.hub.start(
                [Child(Kiosk.self, id: "payer"), Child(Dud.self, id: "dud")],
                options: .init(deadline: .seconds(120), onFailure: .rollBack))
            try await eventually { cluster.hub.knownChild("payer") != nil }
            try await cluster.hub.process("payer", as: Kiosk.self).pay([1, 2, 3], to: cluster.kiosk("shop"))
            if keeping != .replicas { try await cluster.setStore(.slow(.milliseconds(100))) }
            log.add("paid")
            #expect(try await start.result.rolledBack == ["payer"])

            try await cluster.cutPower(keeping)
            if keeping != .replicas { try await cluster.setStore(.working) }
            try await cluster.kiosk("shop").shut(false)
            try await cluster.advance { try await cluster.kiosk("shop").taken() == [1, 2, 3] }
        }
    }

    @Test("a process's keys outlive its own stop when no other node is left for a replica")
    func loneHost() async throws {
        try await withTestCluster(nodes: 1) {
            ($0.processes, $0.redundancy) = ([Kiosk.self], .replicated(2))
        } body: { cluster in
            _ = try await cluster.kiosk("cart").take(7)
            for _ in 1...2 {
                #expect(try await withIdempotencyKey("out") { try await cluster.kiosk("cart").checkOut() } == [7])
            }
        }
    }

    @Test("a repeat right after the stop gets the first answer, and the outbox drainer sleeps and ends by itself")
    func drainerEnds() async throws {
        try await Keeping.sharedStore.run([Kiosk.self]) { cluster in
            let cart = try cluster.kiosk("cart", idle: .seconds(60))
            for round in 1...3 {
                _ = try await cart.take(round)
                for _ in 1...2 {
                    #expect(try await withIdempotencyKey("\(round)") { try await cart.checkOut() } == [round])
                }
            }
            try await cluster.advance(by: .seconds(5))
            #expect(cluster.hub.knownChild("$hub.heir:cart") == nil)
            #expect(try await cluster.hub.pending(of: "$hub.heir:cart").keyCount == 3)
            #expect(try await cluster.hub.stored().map(\.id) == ["cart"])
            try await cluster.advance(by: .seconds(3 * 86_400))
            #expect(await hubError { try await cluster.hub.pending(of: "$hub.heir:cart") }?.code == .unknownProcess)
        }
    }

    @Test(
        "a backup has what is owed, and a restore discards what it overwrites",
        arguments: FullRun.cases([Keeping.sharedStore, .directories]))
    func backups(keeping: Keeping) async throws {
        let file = FileManager.default.temporaryDirectory.appending(path: "\(UUID()).backup").path
        defer { try? FileManager.default.removeItem(atPath: file) }
        try await keeping.run([Kiosk.self]) { cluster in
            _ = try await (cluster.kiosk("early").take(1), cluster.kiosk("late").take(2))
            _ = try await withIdempotencyKey("out") { try await cluster.kiosk("early").checkOut() }
            try await eventually { cluster.hub.knownChild("early") == nil }
            try await cluster.settle()
            #expect(try await cluster.hub.backup(to: file) == 1)
            _ = try await cluster.kiosk("late").take(3)
            _ = try await withIdempotencyKey("out") { try await cluster.kiosk("late").checkOut() }
            try await eventually { cluster.hub.knownChild("late") == nil }
            try await cluster.hub.restoreBackup(from: file, options: .init(existing: .overwrite))
            #expect(try await withIdempotencyKey("out") { try await cluster.kiosk("late").checkOut() } == [2])
        }
        try await keeping.run([Kiosk.self]) { cluster in
            try await cluster.hub.restoreBackup(from: file)
            #expect(try await withIdempotencyKey("out") { try await cluster.kiosk("early").checkOut() } == [1])
        }
    }

    @Test("a busy process with sends is stopped, in a hub that places by hand", .needs(.fullRun))
    func busy() async throws {
        try await withTestCluster(store: .shared) {
            ($0.processes, $0.distribution) = ([Kiosk.self], .guided)
        } body: { cluster in
            var options = StartOptions()
            options.nodes = ["shop": [cluster.nodes[0]], "payer": [cluster.nodes[1]]]
            let shop = try await cluster.hub.start(Kiosk.self, id: "shop", options: options)
            let payer = try await cluster.hub.start(Kiosk.self, id: "payer", options: options)
            try await shop.shut(true)
            try await payer.pay([1, 2], to: shop)
            try await payer.cast { try await $0.hang() }
            try await cluster.hub.stop("payer")
            try await cluster.restartAll(crashing: true)
            try await cluster.kiosk("shop").shut(false)
            try await cluster.advance { try await cluster.kiosk("shop").taken() == [1, 2] }
        }
    }

    @Test(
        "a replaced instance that hears of a stop makes no send that it could not save", .needs(.fullRun),
        arguments: FullRun.cases([false, true]))
    func stoppedElsewhere(byItself: Bool) async throws {
        let log = Logbook()
        try await withTestCluster {
            Keeping.replicas.configuration([Kiosk.self], log: log)(&$0)
            $0.partition = .majority
        } body: { cluster in
            for id: ChildID in ["payer", "shop"] { _ = try await cluster.kiosk(id).take(1) }
            let host = try cluster.host(of: "payer")
            let stale = try cluster.hub(on: host).process("payer", as: Kiosk.self)
            let paying = Task { await hubError { try await stale.payAndHang(to: cluster.kiosk("shop")) } }
            try await eventually { log.lines == ["paid"] }
            try await cluster.partition([host])
            #expect(await paying.value != nil)
            #expect(try await cluster.kiosk("payer").take(2) == 2)
            if byItself { _ = try await cluster.kiosk("payer").checkOut() } else { try await cluster.hub.stop("payer") }
            try await eventually { cluster.hub.knownChild("payer") == nil }
            try await cluster.heal()
            try await cluster.advance(by: .seconds(60))
            #expect(try await cluster.kiosk("shop").taken() == [1])
            #expect(try await cluster.hub.deadLetters().isEmpty)
        }
    }

    @Test(
        "a send that one side of a fork has saved outlives a stop on the other",
        arguments: FullRun.cases([false, true]))
    func stoppedInFork(byItself: Bool) async throws {
        try await withTestCluster {
            Keeping.replicas.configuration([Kiosk.self], log: Logbook())(&$0)
            $0.partition = .divergence
        } body: { cluster in
            _ = try await cluster.kiosk("payer").take(1)
            let host = try cluster.host(of: "payer")
            try await cluster.partition([host])
            let cutOff = try cluster.hub(on: host)
            let shop = try cutOff.process("shop", as: Kiosk.self, orStart: .init())
            try await shop.shut(true)
            try await cutOff.process("payer", as: Kiosk.self).pay([9], to: shop)
            if byItself { _ = try await cluster.kiosk("payer").checkOut() } else { try await cluster.hub.stop("payer") }
            try await eventually { cluster.hub.knownChild("payer") == nil }
            try await cluster.heal()
            try await cluster.advance { try await cluster.hub.deadLetters().count == 1 }
            try await shop.shut(false)
            for letter in try await cluster.hub.deadLetters() {
                try await cluster.hub.retry(deadLetter: letter.id, force: true)
            }
            try await cluster.advance { try await shop.taken() == [9] }
        }
    }

    @Test("a forgotten key with a birth never runs again")
    func born() async throws {
        try await Keeping.sharedStore.run([Kiosk.self]) { cluster in
            let (shop, start) = (try cluster.kiosk("shop"), Date())
            func take(_ number: Int) async -> HubError.Code? {
                await hubError {
                    try await withIdempotencyKey("\(number)", born: start + Double(number)) {
                        try await shop.take(number)
                    }
                }?.code
            }
            for number in 1...6 { #expect(await take(number) == nil) }
            try await cluster.failOver("shop")
            #expect(await [take(2), take(3), take(6), take(7)] == [.expired, .replyGone, nil, nil])
            #expect(await take(9_999) == .invalidConfiguration)
            try await cluster.advance(by: .seconds(7_200))
            #expect(await take(7) == .expired)
            #expect(try await shop.taken() == Array(1...7))
        }
    }

    @Test("neither a key nor a send wakes a sleeper")
    func staysAsleep() async throws {
        let log = Logbook()
        try await withTestCluster(store: .shared) {
            $0.processes = [Kiosk.self]
            $0.hooks = [.on(.activated, id: "log") { log.add("\($0.child)") }]
        } body: { cluster in
            let (payer, shop) = try (
                cluster.kiosk("payer", idle: .seconds(2)), cluster.kiosk("shop", idle: .seconds(2))
            )
            try await shop.shut(false)
            try await withIdempotencyKey("k") { try await payer.pay([1], to: shop) }
            try await eventually { try await shop.taken() == [1] }
            try await cluster.advance(by: .seconds(86_400))
            #expect(cluster.hub.knownChildren().isEmpty && log.lines.sorted() == ["payer", "shop"])
        }
    }

    @Test("a call-back gets the result, the error or the news that its send was given up", arguments: Keeping.tried)
    func callBacks(keeping: Keeping) async throws {
        let log = Logbook()
        try await keeping.run([Kiosk.self], log: log) { cluster in
            let (order, shop) = try (cluster.kiosk("order"), cluster.kiosk("shop"))
            try await shop.shut(false)
            try await order.ask([5, -1, 6], of: shop)
            try await cluster.failOver("order")
            try await order.askToShut(shop, peeks: false)
            await #expect(throws: (any Error).self) { try await order.askToShut(shop, peeks: true) }
            try await eventually { try await order.answers().count == 4 }
            try await order.ask([8], of: cluster.hub.process("nobody", as: Kiosk.self))
            try await eventually { try await order.answers().count == 5 }
            #expect(
                try await order.answers() == [
                    "5 is number 1", "-1 is refused", "6 is number 2", "shut", "8 is notExecuted",
                ])
            #expect(try await cluster.hub.deadLetters().isEmpty && log.lines.isEmpty)
        }
    }

    @Test("sends to nobody become dead letters together, and a retry runs once", arguments: Keeping.tried)
    func deadLetters(keeping: Keeping) async throws {
        let log = Logbook()
        try await keeping.run([Kiosk.self], log: log) { cluster in
            try await cluster.kiosk("feed").pay(Array(1...100), to: cluster.hub.process("late", as: Kiosk.self))
            try await eventually { try await cluster.hub.deadLetters().count == 100 }
            #expect(log.lines.count == 100)
            try await cluster.cutPower(keeping)
            let (hub, letters) = (cluster.hub, try await cluster.hub.deadLetters())
            for (place, letter) in letters.enumerated() {
                let amount = try letter.failed.arguments(Int.self)
                #expect(amount == place + 1)
            }
            #expect(letters.allSatisfy { $0.failed.sender.child == "feed" && $0.failed.outcome == .notExecuted })

            let late = try await hub.start(Kiosk.self, id: "late")
            #expect(await hubError { try await hub.retry(deadLetter: letters[2].id) }?.code == .refused)
            try await hub.retry(deadLetter: letters[2].id, force: true)
            #expect(
                await hubError { try await hub.retry(deadLetter: letters[2].id, force: true) }?.code == .unknownProcess)
            #expect(try await hub.discard(deadLetter: letters[0].id))
            try await eventually { try await late.taken() == [3] }
            #expect(try await hub.deadLetters().count == 98)
        }
    }

    @Test("a stuck send is listed, and an operator makes it a dead letter")
    func stuck() async throws {
        try await withTestCluster(options: .init(callDeadline: .seconds(1))) {
            $0.processes = [Kiosk.self]
        } body: { cluster in
            let (hub, payer, shop) = try (cluster.hub, cluster.kiosk("payer"), cluster.kiosk("shop"))
            try await withCallDeadline(.seconds(60)) {
                try await shop.shut(false)
                try await payer.block(shop)
                try await payer.pay([1], to: shop)
            }
            var stuck: [StuckSend] = []
            try await eventually {
                stuck = try await hub.stuckSends(atLeast: .zero)
                return !stuck.isEmpty
            }
            #expect(stuck.map(\.sender) == ["payer"] && stuck[0].send.method == "hang()")
            try await hub.giveUp(send: stuck[0].send.id, of: "payer")
            try await eventually { (try? await shop.taken()) == [1] }
            try await eventually { (try? await hub.deadLetters().map(\.needsForce)) == [true] }
        }
    }
}
