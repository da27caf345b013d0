// SPDX-License-Identifier: Apache-2.0

import Handoff
import Synchronization
import Testing

private struct Rooms: Codable, Sendable, Equatable {
    var names: [String] = []
}

/// Nothing else of ours is needed, and nothing runs.
@Suite("StateHandoff within a program")
struct LocalHandoffTests {
    /// Each test has a label of its own: they share the program.
    private func make<Data: Codable & Sendable>(_ label: String = #function) -> StateHandoff<Data> {
        StateHandoff(.local, label: label)
    }

    @Test("items left in advance are offered to the first claimant, oldest first")
    func early() async throws {
        let old: StateHandoff<Int> = make()
        for number in 1...3 { try await old.leave(number) }
        var found: [Int] = []
        let new: StateHandoff<Int> = make()
        for await item in new.available {
            found.append(item.data)
            try await item.complete()
            if found.count == 3 { break }
        }
        #expect(found == [1, 2, 3])
        #expect(try await old.waiting().isEmpty)
    }

    @Test("a waiting claimant gets an item left through the same handoff value")
    func waiting() async throws {
        let handoff: StateHandoff<Int> = make()
        async let found = handoff.available.first { _ in true }
        await Task.yield()
        try await handoff.leave(7)
        let item = await found
        #expect(item?.data == 7)
    }

    @Test("iterating again consumes nothing, and released items are offered again")
    func again() async throws {
        let handoff: StateHandoff<Int> = make()
        for number in 1...3 { try await handoff.leave(number) }
        for _ in 1...3 {
            let first = await handoff.available.first { _ in true }
            #expect(first?.data == 1)
        }
        let all = try await handoff.claimAll()
        #expect(all.map(\.data) == [1, 2, 3])
        #expect(try await handoff.claimAll().isEmpty, "somebody has them")
        #expect(try await handoff.waiting().allSatisfy { $0.claimant != nil })
        try await all[0].complete()
    }

    @Test("completing an item is idempotent")
    func once() async throws {
        let handoff: StateHandoff<Int> = make()
        let left = try await handoff.leave(1)
        let item = try #require(try await handoff.claimAll().first)
        let early = await #expect(throws: HandoffError.self) { try await left.completed(within: .milliseconds(10)) }
        #expect(early?.code == .unclaimed && early?.message.contains("has not completed it") == true)
        try await item.complete()
        try await item.complete()
        try await left.completed(within: .seconds(60))
        #expect(try await handoff.claimAll().isEmpty)
    }

    @Test("ten claimants at once: each of 1 000 items goes to one of them")
    func many() async throws {
        let handoff: StateHandoff<Int> = make()
        let found = Found()
        await withTaskGroup(of: Void.self) { group in
            for _ in 1...10 {
                group.addTask {
                    for await item in handoff.available {
                        found.withLock { $0.append(item.data) }
                        try? await item.complete()
                    }
                }
            }
            for number in 1...1_000 { _ = try? await handoff.leave(number) }
            while (try? await handoff.waiting().isEmpty) == false { try? await Task.sleep(for: .milliseconds(5)) }
            group.cancelAll()
        }
        #expect(found.withLock { $0.sorted() } == Array(1...1_000))
    }

    @Test("a task that is cancelled leaves its state all the same, and is offered nothing")
    func cancelled() async throws {
        let handoff: StateHandoff<Int> = make()
        let task = Task {
            while !Task.isCancelled { await Task.yield() }
            try await handoff.leave(1)
            return await handoff.available.first { _ in true } == nil
        }
        task.cancel()
        #expect(try await task.value)
        #expect(try await handoff.claimAll().map(\.data) == [1])
    }

    @Test("an item from an older version is migrated, and a newer one waits for a claimant that can read it")
    func versions() async throws {
        let label = #function
        let first = StateHandoff<[String]>(.local, label: label)
        let second = StateHandoff<Rooms>(.local, label: label, version: 2) { old in
            Rooms(names: try old.decode([String].self) + ["from \(old.version)"])
        }
        try await first.leave(["tea"])
        try await second.leave(Rooms(names: ["milk"]))
        #expect(try await first.claimAll().map(\.data) == [["tea"]], "and lets go of it")
        let all = try await second.claimAll()
        #expect(all.map(\.data) == [Rooms(names: ["tea", "from 1"]), Rooms(names: ["milk"])])
        #expect(all.map(\.version) == [1, 2])
    }

    @Test("an unreadable item is kept with the reason and does not block readable ones")
    func unreadable() async throws {
        let label = #function
        try await StateHandoff<Rooms>(.local, label: label).leave(Rooms(names: ["tea"]))
        try await StateHandoff<Int>(.local, label: label).leave(2)
        let numbers = StateHandoff<Int>(.local, label: label)
        #expect(try await numbers.claimAll().map(\.data) == [2])
        let problem = try #require(try await numbers.waiting().first?.problem)
        #expect(!problem.contains("tea"), "nothing is told of the data: \(problem)")
        #expect(try await StateHandoff<Rooms>(.local, label: label).claimAll().map(\.data.names) == [["tea"]])
    }

    @Test("limits on number, size and age have an error each, which names the cause")
    func limits() async throws {
        func code(_ limits: HandoffLimits, _ label: String, after others: [String] = []) async -> HandoffError.Code? {
            let handoff = StateHandoff<String>(.local, label: label, limits: limits)
            do {
                for other in others { try await handoff.leave(other) }
                try await handoff.leave(String(repeating: "x", count: 100))
                return nil
            } catch {
                #expect(!error.mayHaveHappened && error.message.contains(label) || error.code == .invalidSettings)
                return error.code
            }
        }
        #expect(await code(HandoffLimits(items: 2), "number", after: ["a", "b"]) == .tooMany)
        #expect(await code(HandoffLimits(bytes: 99), "size") == .tooLarge)
        #expect(await code(HandoffLimits(bytes: 150), "all", after: [String(repeating: "y", count: 90)]) == .tooLarge)
        #expect(await code(HandoffLimits(bytes: 150), "room", after: ["y"]) == nil)
        for flaw in [HandoffLimits(items: 0), HandoffLimits(bytes: -1), HandoffLimits(age: .zero)] {
            #expect(await code(flaw, "flaw") == .invalidSettings)
        }
        let brief = StateHandoff<Int>(.local, label: "age", limits: HandoffLimits(age: .milliseconds(1)))
        let left = try await brief.leave(1)
        let error = await #expect(throws: HandoffError.self) { try await left.completed(within: .seconds(60)) }
        #expect(error?.code == .expired)
        #expect(try await brief.claimAll().isEmpty)
    }

    @Test(
        "a handoff with an invalid label throws on leave and offers nothing",
        arguments: ["", "a\nb", String(repeating: "ü", count: 33)])
    func labels(label: String) async throws {
        let handoff = StateHandoff<Int>(.local, label: label)
        let error = await #expect(throws: HandoffError.self) { try await handoff.leave(1) }
        #expect(error?.code == .invalidSettings)
        #expect(await handoff.available.first { _ in true } == nil)
    }

    private enum Carts { struct State: Codable { var carts = 1 } }
    private enum Games { struct State: Codable { var games: Int? } }

    @Test("nested types with the same name get different default labels, without memory addresses")
    func usualLabel() async throws {
        try await StateHandoff<Carts.State>.local.leave(Carts.State())
        #expect(try await StateHandoff<Games.State>.local.claimAll().isEmpty)
        let named = StateHandoff<Carts.State>(.local, label: "LocalHandoffTests.Carts.State")
        #expect(try await named.claimAll().count == 1)
        let long = StateHandoff<[String: [String: [String: [String: Rooms]]]]>.local
        try await long.leave([:])
        #expect(try await long.claimAll().count == 1)
    }

    @Test("data that cannot be encoded is refused, and 10 MiB is accepted")
    func data() async throws {
        struct Stubborn: Codable {
            struct Refusal: Error {}
            init() {}
            init(from decoder: any Decoder) throws {}
            func encode(to encoder: any Encoder) throws { throw Refusal() }
        }
        let error = await #expect(throws: HandoffError.self) {
            try await StateHandoff<Stubborn>(.local, label: #function).leave(Stubborn())
        }
        #expect(error?.code == .unencodable)
        let large = [UInt8](repeating: 7, count: 10 << 20)
        let handoff: StateHandoff<[UInt8]> = make()
        try await handoff.leave(large)
        #expect(try await handoff.claimAll().first?.data == large)
    }
}
