// SPDX-License-Identifier: Apache-2.0

internal import Distributed
internal import Baselines
internal import Foundation
internal import Harness
internal import HubPostgres
internal import ProcessHub
internal import Synchronization

/// A counter beside some ballast. Each reply waits for the replicas or the store, if its hub has any.
distributed actor Tally: Replicated {
    struct State: Codable {
        var count = 0
        var ballast: String
    }

    static var replication: CopyPace { .synchronous }
    private var state: State

    init(_ bytes: Int, actorSystem: HubActorSystem) {
        self.actorSystem = actorSystem
        state = State(ballast: String(repeating: "b", count: bytes))
    }

    distributed func add() -> Int {
        state.count += 1
        return state.count
    }

    func prepareHandoverState() -> State { state }
    func alterHandoverState(_ received: State) { state = received }
}

/// ``Tally`` as an entity.
distributed actor EntityTally: Entity {
    var state = Tally.State(ballast: "")

    distributed func add() -> Int {
        state.count += 1
        return state.count
    }
}

/// A node in its own OS process, whose hub keeps states in one way.
struct StateNode: Sendable {
    enum Way: String {
        case plain, replicated, stored, postgres
        /// PostgreSQL is the store and the authority.
        case owned
        /// PostgreSQL is the store, and the hub allows transactions.
        case transacting
    }

    /// The name of a node that has no kinds, and so hosts nothing.
    static let bystander = "bystander"
    let hub: Hub

    /// - Parameter words: the node's name, the address of another or `-`, the cluster, the way, and its store.
    static func run(_ words: [String]) async throws {
        let node = Node(
            name: NodeName(words[0]), discovery: .seeds(words[1] == "-" ? [] : [words[1]]),
            cluster: ClusterName(words[2]), logger: .quiet)
        let hub = try Hub("bench", on: node) {
            $0.processes = [Tally.self, EntityTally.self, Cart.self, Book.self, Bell.self, Radio.self, Dozer.self]
            $0.processes += [Notebook.self, Mill.self, Ticker.self, BankAccount.self, Clerk.self, Forum.self]
            // A kind with fields makes the nodes build an index, which would change the other cases.
            if words.last?.contains("/sales_") == true { $0.processes += [Sale.self] }
            if words.last?.hasSuffix("/memos") == true { $0.processes += [Memo.self] }
            if words.last?.hasSuffix("/clerks_history") == true { $0.processes += [Chronicler.self] }
            if words.last?.hasSuffix("/busy") == true {
                $0.processes += [Busy.self, Shelf.self]
                $0.activities = [Busy.Letter.self]
            }
            if words[0] == bystander { $0.processes = [] }
            $0.store = .memory
            if Way(rawValue: words[3]) == .replicated {
                $0.redundancy = .replicated(2)
                $0.processes.removeAll { $0 is any Handover.Type && !($0 is any Replicated.Type) }
            }
            if Way(rawValue: words[3]) == .stored { $0.store = .directory(words[4]) }
            $0.allowsTransactions = Way(rawValue: words[3]) == .transacting
            $0.savesDifferences = words.last?.hasSuffix("/differences") == true
            #if Postgres
                if [.postgres, .owned, .transacting].contains(Way(rawValue: words[3])) {
                    $0.store = .postgres(words[4])
                }
                if Way(rawValue: words[3]) == .owned { $0.authority = .postgres(words[4]) }
            #endif
        }
        try await node.run {
            try await ServingRole.ready([try await node.whenListening()]) { request in
                try await StateNode(hub: hub).answer(request).map { "\($0)" }
            }
        }
    }

    func id(_ index: Int) -> ChildID { ChildID("c\(index)") }

    private func answer(_ request: [String]) async throws -> [Double] {
        let numbers = request.dropFirst().compactMap { Int($0) }
        if let figures = try await answer(request.first ?? "", numbers) { return figures }
        if let figures = try await answerAsApp(request, numbers) { return figures }
        if let figures = try await answerAsBusy(request, numbers) { return figures }
        if let figures = try await answerInBulk(request, numbers) { return figures }
        let start = Clocks.elapsed()
        switch request.first {
        case "members": while hub.members.count != numbers[0] { try await Task.sleep(for: .milliseconds(5)) }
        case "start":
            for first in stride(from: 0, to: numbers[0], by: 1_000) {
                let children = (first..<min(first + 1_000, numbers[0])).map {
                    Child(Tally.self, id: id($0), numbers[1])
                }
                _ = try await hub.start(children, options: .init(deadline: .seconds(60))).result.get()
            }
        case "call":
            let tallies = try (0..<numbers[0]).map { try hub.process(id($0), as: Tally.self) }
            return try await measure(numbers) { _ = try await tallies[$0].add() }
        case "entities":
            let tallies = (0..<numbers[0]).map { hub[EntityTally.self, "\($0)"] }
            return try await measure(numbers) { _ = try await tallies[$0].add() }
        case "keyed", "unkeyed":
            let tallies = (0..<numbers[0]).map { hub[EntityTally.self, "\($0)"] }
            try await callEach(numbers[2], callers: numbers[1]) { [isKeyed = request[0] == "keyed"] number in
                let place = number % tallies.count
                guard isKeyed else { return _ = try await tallies[place].add() }
                let key = "0000-0000-0000-0000-" + String(UInt64.random(in: 1 << 60 ... .max), radix: 16)
                _ = try await withIdempotencyKey(key, born: Date()) { try await tallies[place].add() }
            }
        case "mills": return try await measure(numbers) { try await hub[Mill.self, "\($0)"].grind() }
        case "transfers":
            return try await measure(numbers) { _ in try await TransactionCases.transfer(among: numbers[0], in: hub) }
        case "offer": return await Arrivals().offer(numbers[0], to: hub)
        case "tick": try await hub[Ticker.self, Followers.key].tick()
        case "wake":
            try await callEach(numbers[0], callers: numbers[1]) {
                _ = try await hub.process(id($0), as: Cart.self, orStart: .init(), idle: .seconds(3)).add()
            }
        case "create":
            try await callEach(numbers[0], callers: 64) {
                _ = try await hub[EntityTally.self, "\(numbers[1] + $0)"].add()
            }
        case "sell":
            try await callEach(numbers[0], callers: 64) {
                try await hub[Sale.self, "\(numbers[1] + $0)"].make(numbers[1] + $0)
            }
        case "sales":
            guard let list = SaleList(rawValue: request[1]) else { throw WrongAnswer() }
            return try await measure([1, 1, numbers[1]]) { _ in
                try await list.read(from: hub, isSwapped: numbers[0] == 1)
            }
        case "template": _ = try await hub[Dozer.self, Dozer.template].add()
        case "dozers":
            try await callEach(numbers[0], callers: numbers[1]) {
                let key = Dozer.key(numbers[2] + $0, among: numbers[3])
                // Many nodes may share few cores.
                let count = try await withCallDeadline(.seconds(60)) { try await hub[Dozer.self, key].add() }
                guard count > 1 else { throw WrongAnswer() }
            }
        case "dozed": while Dozer.awake.load(ordering: .relaxed) > 0 { try await Task.sleep(for: .milliseconds(200)) }
        case "asleep": while !hub.knownChildren().isEmpty { try await Task.sleep(for: .milliseconds(200)) }
        case "outlive":
            guard let lost = hub.knownChildren(on: NodeName(request[1])).first else { throw WrongAnswer() }
            let tally = try hub.process(lost.id, as: Tally.self)
            while (try? await withCallDeadline(.milliseconds(50)) { try await tally.add() }) == nil {}
        default: throw UsageError(argument: request.joined(separator: " "))
        }
        return [Double(Clocks.elapsed() - start)]
    }

    /// - Returns: `nil` for any other request.
    private func answerAsApp(_ request: [String], _ numbers: [Int]) async throws -> [Double]? {
        switch request.first {
        case "gateway": return [Double(try await Commands.serve(hub))]
        #if Postgres
            case "server": return [Double(try await PlainServer.serve(request[1]))]
        #endif
        case "clerks":
            guard let work = Clerk.Work(rawValue: request[1]) else { throw WrongAnswer() }
            if work == .history {
                return try await measure(numbers) { try await hub[Chronicler.self, "\($0)"].count() }
            }
            return try await measure(numbers) { try await hub[Clerk.self, "\($0)"].perform(work) }
        case "posts":
            return try await measure(numbers) { try await hub[Forum.self, "\($0)"].append(toAbout: numbers[3]) }
        case "counts": return try await measure(numbers) { _ = try await hub[Forum.self, "\($0)"].count() }
        case "memos": return try await measure(numbers) { _ = try await hub[Memo.self, "\($0)"].write() }
        case "lag": return try await Memo.delays(in: hub)
        case "watch":
            try await Memo.followLists(from: numbers[0], in: hub)
            return [0]
        default: return nil
        }
    }

    /// - Parameter numbers: the processes, the callers and the milliseconds.
    func measure(_ numbers: [Int], _ call: @escaping @Sendable (Int) async throws -> Void) async throws
        -> [Double]
    {
        let next = Atomic(0)
        let sample = try await Callers(numbers[1], timesEach: true).run(for: .milliseconds(numbers[2])) { _ in
            try await call(next.add(1, ordering: .relaxed).oldValue % numbers[0])
        }
        return [sample[.rate] ?? 0, sample[.p50] ?? 0, sample[.p99] ?? 0]
    }

    /// Calls each of some processes once.
    func callEach(_ count: Int, callers: Int, _ call: @escaping @Sendable (Int) async throws -> Void)
        async throws
    {
        try await withThrowingTaskGroup(of: Void.self) { group in
            for caller in 0..<callers {
                group.addTask {
                    for index in stride(from: caller, to: count, by: callers) { try await call(index) }
                }
            }
            try await group.waitForAll()
        }
    }
}
