// SPDX-License-Identifier: Apache-2.0

internal import Distributed
internal import Baselines
internal import Harness
internal import ProcessHub

/// An entity with thousands of timers, sends or activities.
distributed actor Busy: Entity {
    /// Stays in the outbox, as a newsletter behind a rate limit does.
    struct Letter: Activity {
        static var rate: ActivityRate { .attempts(1, per: .seconds(3_600)) }

        func run(_ context: ActivityContext) {}
    }

    static let load = 9_000
    var state = 0

    distributed func count() { state += 1 }

    distributed func post() async throws { for _ in 0..<Self.load { try await perform(Letter()) } }

    distributed func remind(_ numbers: Range<Int>) async throws {
        for number in numbers {
            try await schedule("\(number)", after: .seconds(3_600 + number)) { try await $0.count() }
        }
    }

    distributed func forward(_ count: Int, among receivers: Int) async throws {
        for number in 0..<count {
            try await send(to: context.hub[Busy.self, "to \(number % receivers)"]) { try await $0.count() }
        }
    }

    distributed func isDone() -> Bool { context.pendingSends.isEmpty }
}

/// An entity with a dictionary, which soon sleeps again.
distributed actor Shelf: Entity {
    static var idle: Duration? { .seconds(1) }
    var state: [String: Int] = [:]

    distributed func fill() { for number in 0..<1_000 { state["article-\(number)"] = .random(in: 0 ... .max) } }
    distributed func count() -> Int { state.count }
}

extension StateNode {
    /// - Returns: `nil` for any other request.
    func answerAsBusy(_ request: [String], _ numbers: [Int]) async throws -> [Double]? {
        guard ["busy", "forward", "shelves"].contains(request.first) else { return nil }
        let (busy, start) = (hub[Busy.self, "one"], Clocks.elapsed())
        switch request.first {
        case "busy":
            if request[1] == "activities" { try await busy.post() }
            guard request[1] == "timers" else {
                return try await measure([1, 1, numbers[0]]) { _ in try await busy.count() }
            }
            try await busy.remind(0..<Busy.load)
            return try await measure([Busy.load, 1, numbers[0]]) { try await busy.remind($0..<$0 + 1) }
        case "forward":
            try await busy.forward(numbers[0], among: numbers[1])
            while try await !busy.isDone() { try await Task.sleep(for: .milliseconds(20)) }
        default:
            try await callEach(numbers[0], callers: 1) {
                let shelf = hub[Shelf.self, "\($0)"]
                if request[1] == "fill" { try await shelf.fill() }
                guard try await shelf.count() == 1_000 else { throw WrongAnswer() }
            }
        }
        return [Double(Clocks.elapsed() - start)]
    }
}

#if Postgres
    extension EntityCases {
        /// Whether a call pays for what it does not touch.
        mutating func addBusy(port: Int) {
            let cases = [
                ("alone", "plain"), ("beside 9000 activities", "activities"), ("move one of 9000 timers", "timers"),
            ]
            for (name, order) in cases {
                add("busy: \(name)") { [milliseconds] in
                    let cluster = try StateCluster(.postgres, count: 1, database: .empty(on: port, named: "busy"))
                    return [.p50: try cluster.ask("busy \(order) \(milliseconds)")[1]]
                }
            }
            for (name, _) in cases.dropFirst() {
                goals.append(Goal("busy: \(name)", .p50, .atMost(1.5), of: "busy: alone"))
            }
            for (sends, receivers) in [(2_000, 1_000), (2_000, 1), (9_000, 1)] {
                add("busy: \(sends) sends to \(receivers)") {
                    let cluster = try StateCluster(.postgres, count: 1, database: .empty(on: port, named: "busy"))
                    return [.rate: Double(sends) * 1e9 / (try cluster.ask("forward \(sends) \(receivers)")[0])]
                }
            }
            for sends in [2_000, 9_000] {
                goals.append(Goal("busy: \(sends) sends to 1", .rate, .atLeast(1), of: "busy: 2000 sends to 1000"))
            }
            add("busy: wake with a dictionary") {
                let database = try Database.empty(on: port, named: "busy")
                let cluster = try StateCluster(.postgres, count: 1, database: database)
                func logged() throws -> Double {
                    Double(try database.run("select pg_current_wal_insert_lsn() - '0/0'").dropLast()) ?? .nan
                }
                _ = (try cluster.ask("shelves fill 100"), try cluster.ask("asleep"))
                let before = try logged()
                let time = try cluster.ask("shelves read 100")[0]
                return [.p50: time / 100, .bytes: (try logged() - before) / 100]
            }
            goals.append(Goal("busy: wake with a dictionary", .bytes, .atMost(1_000)))
        }
    }
#endif
