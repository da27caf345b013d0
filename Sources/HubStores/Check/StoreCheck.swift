// SPDX-License-Identifier: Apache-2.0

internal import HubCore

/// The rules of ``HubStore``, each with a test that returns a description of the violation (a *fault*), or `nil`.
struct StoreCheck: Sendable {
    struct Rule: Sendable {
        let text: String
        let fault: @Sendable (StoreCheck) async throws -> String?
    }

    private let store: any HubStore
    private let hub: HubID
    private let largestValueBytes: Int

    init(of store: any HubStore, largestValueBytes: Int) {
        self.store = store
        self.largestValueBytes = largestValueBytes
        hub = HubID("store check \(String(UInt64.random(in: 0 ... .max), radix: 36))")
    }

    static let rules = [
        Rule(text: "a read returns exactly the bytes that were written") { try await $0.readsWhatWasWritten() },
        Rule(text: "each hub, part and child has a record of its own") { try await $0.keepsKeysApart() },
        Rule(text: "a key that was never written is left out") { try await $0.leavesOut() },
        Rule(text: "a later or equal version replaces the stored one") {
            try await $0.replaces()
        },
        Rule(text: "an earlier version is refused and changes nothing") { try await $0.refuses() },
        Rule(text: "a refused record does not block the rest of its batch") { try await $0.keepsOthers() },
        Rule(text: "a record with an empty value is stored and blocks earlier versions") {
            try await $0.keepsEmptyValues()
        },
        Rule(text: "names are compared by their UTF-8 bytes") { try await $0.keepsNames() },
        Rule(text: "children are listed in UTF-8 byte order, in pages, each once") {
            try await $0.lists(.child, with: $0.store.children)
        },
        Rule(text: "states are listed in the same way") { try await $0.lists(.state, with: $0.store.states) },
        Rule(text: "a store that deletes leaves no tombstone, and keeps later versions") { try await $0.deletes() },
        Rule(text: "among concurrent writers, the highest version wins") {
            try await $0.bearsManyWriters()
        },
        Rule(text: "a value of 64 MiB can be stored") { try await $0.keepsLargeValues() },
    ]

    // Fixtures.

    private func key(_ child: ChildID, _ part: StoredRecord.Part = .state, in hub: HubID? = nil) -> StoredRecord.Key {
        StoredRecord.Key(hub: hub ?? self.hub, part: part, child: child)
    }

    private func record(_ key: StoredRecord.Key, _ version: [UInt8], _ value: [UInt8]) -> StoredRecord {
        StoredRecord(key: key, version: version, value: value)
    }

    /// Reads the records back and describes the first mismatch.
    private func fault(reading expected: [StoredRecord]) async throws -> String? {
        let read = try await store.read(expected.map(\.key))
        let found = Dictionary(read.map { ($0.key, $0) }) { first, _ in first }
        guard read.count == expected.count else { return "\(read.count) of \(expected.count) records came back" }
        for record in expected {
            guard let other = found[record.key] else { return "no record was returned for \(record.key.child)" }
            guard other.version == record.version else {
                return "version \(record.version) was read as \(other.version)"
            }
            guard other.value.isSame(as: record.value) else {
                return
                    "a value of \(record.value.count) bytes was read as a different one of \(other.value.count) bytes"
            }
        }
        return nil
    }

    /// Writes one record, and describes the fault if it is not accepted or refused as expected.
    private func write(_ record: StoredRecord, expecting refused: Bool = false) async throws -> String? {
        let answer = try await store.write([record])
        if answer == (refused ? [record.key] : []) { return nil }
        return refused
            ? "version \(record.version) was not refused"
            : "version \(record.version) of \(record.key.child) was refused"
    }

    // The rules.

    private func readsWhatWasWritten() async throws -> String? {
        let all = (0...UInt8.max).map { $0 }
        let record = record(key("bytes"), Array(all.suffix(32)), all)
        if let fault = try await write(record) { return fault }
        return try await fault(reading: [record])
    }

    private func keepsKeysApart() async throws -> String? {
        let keys =
            StoredRecord.Part.allCases.map { key("apart", $0) } + [key("apart", in: "\(hub)!"), key("apart!")]
        let records = keys.enumerated().map { record($1, [1], [UInt8($0)]) }
        let refused = try await store.write(records)
        guard refused.isEmpty else { return "\(refused.count) were refused" }
        return try await fault(reading: records)
    }

    private func leavesOut() async throws -> String? {
        let there = record(key("there"), [1], [1])
        if let fault = try await write(there) { return fault }
        let read = try await store.read([key("nowhere"), there.key, key("there", .child)])
        return read == [there] ? nil : "\(read.count) records were read instead of one"
    }

    private func replaces() async throws -> String? {
        for (place, version) in Self.versions.enumerated() {
            for value in [UInt8(place), UInt8(place + 100)] {
                let record = record(key("replaced"), version, [value])
                if let fault = try await write(record) { return fault }
                if let fault = try await fault(reading: [record]) { return fault }
            }
        }
        return nil
    }

    /// In lexicographic order.
    private static let versions: [[UInt8]] = [
        [0], [0, 0], [0, 1], [1], [1, 0xFF], [9], [0x10], [0x7F, 0xFF], [0x80], [0xFF],
        Array(repeating: 0xFF, count: 32),
    ]

    private func refuses() async throws -> String? {
        for (earlier, later) in zip(Self.versions, Self.versions.dropFirst()) {
            let kept = record(key("fenced"), later, later)
            if let fault = try await write(kept) { return fault }
            if let fault = try await write(record(kept.key, earlier, [0]), expecting: true) { return fault }
            if let fault = try await fault(reading: [kept]) { return fault }
        }
        return nil
    }

    private func keepsOthers() async throws -> String? {
        let late = record(key("late"), [2], [2])
        if let fault = try await write(late) { return fault }
        let others = ["before", "behind"].map { record(key($0), [1], [1]) }
        let refused = try await store.write([others[0], record(late.key, [1], [1]), others[1]])
        guard refused == [late.key] else { return "\(refused.count) were refused instead of one" }
        return try await fault(reading: others + [late])
    }

    private func keepsEmptyValues() async throws -> String? {
        let full = record(key("emptied"), [1], [1])
        let empty = record(key("emptied"), [2], [])
        for record in [full, empty] {
            if let fault = try await write(record) { return fault }
        }
        if let fault = try await write(full, expecting: true) { return fault }
        return try await fault(reading: [empty])
    }

    private func deletes() async throws -> String? {
        guard try await store.delete([]) else { return nil }
        let hub: HubID = "\(hub) deleted"
        let keys = ["earlier", "same", "empty", "later", "missing"].map { key($0, .child, in: hub) }
        let later = record(keys[3], [3], [1])
        _ = try await store.write([
            record(keys[0], [1], [1]), record(keys[1], [2], [1]), record(keys[2], [2], []), later,
        ])
        _ = try await store.delete(keys.map { record($0, [2], []) })
        for left in [try await store.read(keys), try await store.children(of: hub, after: nil, limit: 1)]
        where left != [later] {
            return "the records \(left.map(\.key.child.rawValue)) are left instead of the later one"
        }
        let again = record(keys[1], [2], [2])
        if let fault = try await write(again) { return fault }
        return try await fault(reading: [again])
    }

    private func keepsNames() async throws -> String? {
        let records = Self.names.enumerated().map { record(key($1), [1], [UInt8($0)]) }
        let refused = try await store.write(records)
        guard refused.isEmpty else { return "\(refused.first?.child.description ?? "") was confused with another name" }
        return try await fault(reading: records)
    }

    /// In byte order. The longest has 255 bytes; é appears both precomposed and decomposed.
    private static let names: [ChildID] = [
        " ", " a", "%", "' or ''='", "*", "../a", "A", "\\", "_", "a", "a ", "a\"b", "a/b", "a:b", "e\u{301}", "null",
        ChildID(String(repeating: "z", count: 255)), "{}", "~", "\u{E9}", "\u{FF5E}", "\u{1F600}",
    ]

    private func lists(
        _ part: StoredRecord.Part, with list: (HubID, ChildID?, Int) async throws -> [StoredRecord]
    ) async throws -> String? {
        let records = Self.names.enumerated().map { record(key($1, part), [1], $0 == 3 ? [] : [UInt8($0)]) }
        // A neighbour's children, and other parts, are not in the list.
        let others = [key("aa", .child, in: "\(hub)!"), key("aa", .state), key("aa", .hub)].map { record($0, [1], [1]) }
        _ = try await store.write(records.reversed() + others)
        var (listed, last): ([StoredRecord], ChildID?) = ([], nil)
        while true {
            let page = try await list(hub, last, 5)
            guard page.count <= 5 else { return "a page limited to 5 records has \(page.count)" }
            guard let end = page.last else { break }
            last = end.key.child
            listed += page
            if listed.count > 2 * records.count { return "pagination does not end" }
        }
        // The rules before this one wrote children too.
        let known = listed.filter { Self.names.contains($0.key.child) }
        if known == records { return nil }
        let place = zip(known, records).first { $0 != $1 }.map {
            "\($0.key.child) is listed where \($1.key.child) was expected"
        }
        return "the list has \(known.count) of \(records.count) children, and \(place ?? "some are missing at its end")"
    }

    private func bearsManyWriters() async throws -> String? {
        let versions = (1...64).map { UInt8($0) }.shuffled()
        let key = key("busy")
        try await withThrowingTaskGroup(of: Void.self) { group in
            for version in versions {
                group.addTask {
                    let own = record(self.key("writer \(version)"), [version], [version])
                    _ = try await store.write([record(key, [version], [version]), own])
                }
            }
            try await group.waitForAll()
        }
        let own = versions.map { record(self.key("writer \($0)"), [$0], [$0]) }
        return try await fault(reading: own + [record(key, [64], [64])])
    }

    private func keepsLargeValues() async throws -> String? {
        var value = (0...UInt8.max).map { $0 }
        while value.count < largestValueBytes { value += value.prefix(largestValueBytes - value.count) }
        let record = record(key("large"), [1], value)
        if let fault = try await write(record) { return fault }
        if let fault = try await fault(reading: [record]) { return fault }
        return try await write(self.record(record.key, [2], []))  // Frees the space.
    }
}
