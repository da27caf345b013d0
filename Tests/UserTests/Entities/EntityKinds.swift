// SPDX-License-Identifier: Apache-2.0

import Distributed
import HubTesting
import Logging
import ProcessHub

struct Declined: Error, Codable {}

/// What a call of a ``Jar`` does, in order.
enum Deed: Codable, Sendable {
    case add(Int)
    case timer(String, [Deed])
    case cancel(String)
    case send(Jar, [Deed])
    case call(Jar, [Deed])
    case attempt(Jar, [Deed])
    case sendTwo(Jar)
    case keyed(String, Jar, [Deed])
    case detached([Deed])
    /// A send whose call-back adds 1 for a result, and 10 for an error.
    case order(Jar, [Deed])
    /// Waits until the entity has this sum.
    case awaitSum(Jar, Int)
    case stop, decline
}

distributed actor Jar: Entity, Publishing {
    typealias Event = Int
    static var errors: [any (Error & Codable & Sendable).Type] { [Declined.self] }
    var state = 0

    distributed var sum: Int { state }
    distributed var name: String { key }

    distributed func ordered(_ answer: SendAnswer<Void>) { if case .value = answer { state += 1 } else { state += 10 } }

    distributed func perform(_ deeds: [Deed]) async throws {
        for deed in deeds {
            switch deed {
            case .add(let amount):
                state += amount
                publish(amount)
            case .timer(let name, let deeds):
                try await schedule(name, after: .seconds(60)) { try await $0.perform(deeds) }
                guard context.timers.contains(where: { $0.name == name }) else { throw CancellationError() }
            case .cancel(let name): cancel(timer: name)
            case .send(let other, let deeds): try await send(to: other) { try await $0.perform(deeds) }
            case .call(let other, let deeds): try await other.perform(deeds)
            case .attempt(let other, let deeds): try? await other.perform(deeds)
            case .order(let other, let deeds):
                try await send(to: other) {
                    try await $0.perform(deeds)
                } then: {
                    try await $0.ordered($1)
                }
            case .sendTwo(let other):
                try await send(to: other) {
                    try await $0.perform([.add(1)])
                    try await $0.perform([.add(2)])
                }
            case .awaitSum(let other, let sum):
                while try await other.sum < sum { try await Task.sleep(for: .milliseconds(5)) }
            case .keyed(let key, let other, let deeds):
                try await withIdempotencyKey(key) { try await other.perform(deeds) }
            case .detached(let deeds): try await Task.detached { try await self.perform(deeds) }.value
            case .stop: context.stop()
            case .decline: throw Declined()
            }
        }
    }
}

distributed actor Diary: Entity, Journaled {
    static var expiry: Duration? { .seconds(8_000) }
    var state: [Int] = []

    distributed var entries: [Int] { state }

    /// - Returns: whether the state stayed in its memory.
    @discardableResult
    distributed func write(_ numbers: [Int]) throws -> Bool {
        let address = state.withUnsafeBytes { UInt(bitPattern: $0.baseAddress) }
        for number in numbers { if number < 0 { throw Declined() } else { try record(number) } }
        return address == state.withUnsafeBytes { UInt(bitPattern: $0.baseAddress) }
    }

    func apply(_ change: Int) {
        state.reserveCapacity(100)
        state.append(change)
    }
}

/// Notes each record that is written for an entity.
struct NotingStore: HubStore {
    let records = MemoryStore()
    let log: Logbook
    var isShared = true

    func write(_ new: [StoredRecord]) -> Set<StoredRecord.Key> {
        for record in new where !record.value.isEmpty && record.key.child.rawValue.contains(":") {
            log.add(record.key.child.rawValue)
        }
        return records.write(new)
    }

    func read(_ keys: [StoredRecord.Key]) -> [StoredRecord] { records.read(keys) }

    func children(of hub: HubID, after last: ChildID?, limit: Int) -> [StoredRecord] {
        records.children(of: hub, after: last, limit: limit)
    }
    func delete(_ old: [StoredRecord]) -> Bool { false }

    func states(of hub: HubID, after last: ChildID?, limit: Int) -> [StoredRecord] {
        records.states(of: hub, after: last, limit: limit)
    }
}

extension Logbook {
    private struct Handler: LogHandler {
        let book: Logbook
        var metadata: Logger.Metadata = [:]
        var logLevel = Logger.Level.info

        func log(event: LogEvent) {
            let facts = ["kind", "mend", "child", "method", "limit"].map { "\(event.metadata?[$0] ?? "")" }
            book.add("\(event.message) \(facts.joined(separator: " "))")
        }

        subscript(metadataKey key: String) -> Logger.Metadata.Value? {
            get { metadata[key] }
            set { metadata[key] = newValue }
        }
    }

    var logger: Logger { Logger(label: "book") { _ in Handler(book: self) } }
}

extension TestCluster {
    func jar(_ key: String) -> Jar { hub[Jar.self, key] }
}
