// SPDX-License-Identifier: Apache-2.0

import HubCore
import Testing

@testable import HubWire

/// What holds for every message between the machines of a hub.
@Suite struct HubMessageTests {
    private static let places = Array(HubMessageSamples.all.indices)

    @Test("encoding and decoding match the committed bytes", arguments: places)
    func golden(place: Int) throws {
        let sample = HubMessageSamples.all[place]
        let written = try sample.message.encoded.hex
        #expect(written == HubMessageBytes.all[place], "\(sample.name) is written as \(written)")
        #expect(try HubMessage.decode([UInt8](hex: HubMessageBytes.all[place])) == sample.message, "\(sample.name)")
    }

    @Test(
        "two fields of a newer version are skipped, at the end of the message and of what it holds (S18)",
        arguments: places)
    func extensionFields(place: Int) throws {
        let sample = HubMessageSamples.all[place]
        let outer = try Self.content(sample.message.encoded)
        #expect(try HubMessage.decode(Self.extended(outer)) == sample.message, "\(sample.name)")
        let inner = try Self.content(Array(outer.dropFirst()))
        let longer = Self.prefixed([outer[0]] + Self.extended(inner))
        #expect(try HubMessage.decode(longer) == sample.message, "\(sample.name)")
    }

    @Test("two fields of a newer version are skipped at the end of each column (S18)")
    func columns() throws {
        var writer = ByteWriter()
        try writer.names(HubMessageSamples.desiredEntries.map(\.id))
        let names = Self.extended(try Self.content(writer.bytes))
        let ids = try ByteReaderTests.read(names) { try $0.names(HubMessageSamples.desiredEntries.count) as [ChildID] }
        #expect(ids == HubMessageSamples.desiredEntries.map(\.id))
        writer = ByteWriter()
        try writer.stamps(HubMessageSamples.desiredEntries.map(\.stamp))
        let stamps = Self.extended(try Self.content(writer.bytes))
        #expect(
            try ByteReaderTests.read(stamps) { try $0.stamps(HubMessageSamples.desiredEntries.count) }
                == HubMessageSamples.desiredEntries.map(\.stamp))
        for list in [HubMessageSamples.rows, []] {
            writer = ByteWriter()
            try writer.rows(list)
            let rows = Self.extended(try Self.content(writer.bytes))
            #expect(try ByteReaderTests.read(rows) { try $0.rows() } == list)
        }
        writer = ByteWriter()
        try writer.desiredEntries(HubMessageSamples.desiredEntries)
        let desiredEntries = Self.extended(try Self.content(writer.bytes))
        #expect(
            try ByteReaderTests.read(desiredEntries) { try $0.desiredEntries() } == HubMessageSamples.desiredEntries)
    }

    @Test("a stop that was decided late keeps its effective stamp on the wire, as an entry and as a key")
    func lateStop() throws {
        let samples = HubMessageSamples.desiredEntries
        var stop = samples[0]
        (stop.content, stop.since) = (.stopped, Stamp(time: 1, incarnation: stop.stamp.incarnation))
        for list in [[stop], [stop] + samples, samples + [stop, stop]] {
            var writer = ByteWriter()
            try writer.desiredEntries(list)
            #expect(try ByteReaderTests.read(writer.bytes) { try $0.desiredEntries() } == list)
            let keys = list.map {
                DesiredKey(id: $0.id, version: $0.version, desired: $0.isRunning ? .running : .stopped)
            }
            writer = ByteWriter()
            try writer.keys(keys)
            #expect(try ByteReaderTests.read(writer.bytes) { try $0.keys() } == keys)
        }
    }

    @Test("a message and a body that only a newer version knows are skipped (S18)")
    func unknownTags() throws {
        #expect(try HubMessage.decode([4, 200, 1, 2, 3]) == .unknown(200))
        var writer = ByteWriter()
        writer.stamp(HubMessageSamples.birth)
        writer.raw([99, 3, 7, 7, 7])
        let message = try HubMessage.decode(Self.prefixed([0] + Self.prefixed(writer.bytes)))
        #expect(message == .registry(RegistryMessage(birth: HubMessageSamples.birth, body: .unknown(99))))
    }

    @Test("operations, work types and move steps that only a newer version knows are skipped (S18)")
    func unknownSteps() throws {
        for machine: UInt8 in [1, 2] {
            let message = try HubMessage.decode(Self.prefixed([machine] + Self.prefixed([77, 1, 2, 3])))
            #expect(message == .unknown(.max))
        }
        var writer = ByteWriter()
        writer.u8(1)  // asked
        writer.request(RequestID(caller: Incarnation(rawValue: 7), sequence: 1))
        writer.varint(0)
        try writer.name("n-1" as NodeName)
        writer.u8(0)
        writer.stamp(HubMessageSamples.birth)
        writer.varint(5)
        try writer.rowCount(0)
        try writer.names([] as [NodeName])
        writer.raw([99, 3, 7, 7, 7])
        let message = try HubMessage.decode(Self.prefixed([1] + Self.prefixed(writer.bytes)))
        #expect(message == .unknown(.max))
    }

    @Test("an answer that only a newer version knows is skipped, and the other answers are kept (S18)")
    func unknownAnswers() throws {
        var writer = ByteWriter()
        writer.stamp(HubMessageSamples.birth)
        let stamp = writer.bytes
        let name: [UInt8] = Self.prefixed(Array("n-1".utf8))
        let rows: [[UInt8]] = [
            [0, 0] + stamp + [0xC8, 1, 1, 7],  // outdated, and a field of a newer version
            [1, 9, 1, 2], [2, 1] + stamp + [9, 1, 2], [3, 1] + stamp + [3, 99], [4, 1] + stamp + [3, 4] + name + [77],
            [5, 1] + stamp + [2, 3],
        ]
        writer = ByteWriter()
        writer.u8(2)  // answered
        let operation = RequestID(caller: Incarnation(rawValue: 7), sequence: 1)
        writer.request(operation)
        writer.varint(4)
        try writer.rowCount(rows.count)
        try writer.fields { writer throws(WireFault) in writer.raw(rows.flatMap(Self.prefixed)) }
        let message = try HubMessage.decode(Self.prefixed([1] + Self.prefixed(writer.bytes)))
        let known = [
            ItemAnswer(place: 0, result: .outdated(HubMessageSamples.birth)),
            ItemAnswer(place: 5, result: .decided(.changed(holders: 3), stamp: HubMessageSamples.birth)),
        ]
        #expect(message == .operation(.answered(operation, chunk: 4, known)))
    }

    @Test("a message truncated at any point is refused", arguments: places)
    func truncated(place: Int) throws {
        let bytes = try HubMessageSamples.all[place].message.encoded
        let outer = try Self.content(bytes)
        for count in 0..<bytes.count {
            #expect(throws: WireFault.self) { try HubMessage.decode(Array(bytes[..<count])) }
        }
        for count in 0..<outer.count {
            #expect(throws: WireFault.self) { try HubMessage.decode(Self.prefixed(Array(outer[..<count]))) }
        }
    }

    @Test("mutated bytes are either refused or decoded to a valid message (S16)", arguments: places)
    func mutated(place: Int) throws {
        let bytes = try HubMessageSamples.all[place].message.encoded
        for seed in UInt64(0)..<500 {
            var generator = SeededGenerator(seed: seed)
            let changed = bytes.mutated(using: &generator)
            guard let decoded = try? HubMessage.decode(changed) else { continue }
            // Bytes are compared, for a number that is none equals nothing.
            let written = try decoded.encoded
            #expect(try HubMessage.decode(written).encoded == written, "\(changed.hex)")
        }
    }

    @Test("a false count of thousands is refused cheaply (S16)")
    func lyingCounts() {
        for lie: [UInt8] in [[0xFF, 0xFF, 0xFF, 0xFF, 0x0F], [0xFF, 0x7F]] {
            let bytes = Self.prefixed(lie + [0, 0, 0])
            #expect(throws: WireFault.self) { try ByteReaderTests.read(bytes) { try $0.desiredEntries() } }
            #expect(throws: WireFault.self) { try ByteReaderTests.read(bytes) { try $0.rows() } }
            #expect(throws: WireFault.self) { try ByteReaderTests.read(bytes) { try $0.keys() } }
        }
    }

    @Test("metadata, tags and arguments beyond what a child may have are neither written nor read (S16)")
    func limits() throws {
        let long = String(repeating: "x", count: Limits.metadataBytes + 1)
        var nested: MetadataValue = 1
        for _ in 0...Limits.metadataDepth + 1 { nested = .list([nested]) }
        for metadata: [String: MetadataValue] in [["a": .string(long)], [long: 1], ["a": nested]] {
            #expect(throws: WireFault.self) {
                var writer = ByteWriter()
                try writer.metadata(metadata)
            }
        }
        let full: [String: MetadataValue] = ["a": .string(String(repeating: "x", count: Limits.metadataBytes - 8))]
        var writer = ByteWriter()
        try writer.metadata(full)
        #expect(try ByteReaderTests.read(writer.bytes) { try $0.metadata() } == full)
        for tags: Set<String> in [Set((0...Limits.tags).map { "t\($0)" }), [String(repeating: "t", count: 65)], [""]] {
            #expect(throws: WireFault.self) {
                var writer = ByteWriter()
                try writer.tags(tags)
            }
        }
        let heavy = Child(id: "a", kind: "k", arguments: [UInt8](repeating: 0, count: Limits.childArgumentBytes + 1))
        #expect(throws: WireFault.self) {
            var writer = ByteWriter()
            try writer.children([heavy])
        }
    }

    @Test("metadata read twice under one key is refused, and depth is bounded while reading too (S16)")
    func hostileMetadata() {
        let twice = Self.prefixed([2, 1, 0x61, 0, 1, 0x61, 0])
        #expect(throws: WireFault.self) { try ByteReaderTests.read(twice) { try $0.metadata() } }
        let deep = Self.prefixed(
            [1, 1, 0x61] + (0..<40).flatMap { _ in [5, 1] } + [0])
        #expect(throws: WireFault.self) { try ByteReaderTests.read(deep) { try $0.metadata() } }
    }

    @Test("the scope of a stop is a last field, which is all that an earlier release skips")
    func stopScope() throws {
        var tombstone = DesiredChild(
            id: "c", stamp: HubMessageSamples.stamp(1), operationID: RequestID(node: Incarnation(rawValue: 1)),
            content: .stopped)
        let plain = tombstone
        tombstone.scope = StopScope(instances: 4...300, states: 5)
        #expect(try StoredForm.bytes(of: tombstone).suffix(7) == [23, 5, 1, 4, 0xAC, 2, 5])
        #expect(try StoredForm.bytes(of: tombstone).count == StoredForm.bytes(of: plain).count + 7)
        #expect(try StoredForm.desiredEntry(from: StoredForm.bytes(of: tombstone)) == tombstone)

        var running = plain
        running.content = .running(Child(id: "c", kind: "k"), placedOn: [])
        let entries = [plain, running, tombstone, plain, tombstone]
        var writer = ByteWriter()
        try writer.desiredEntries(entries)
        #expect(try ByteReaderTests.read(writer.bytes) { try $0.desiredEntries() } == entries)
    }

    @Test("an entry's past is a last field, which is all that an earlier release skips", arguments: 1...63)
    func past(parts: Int) throws {
        let stamp = HubMessageSamples.stamp(1)
        let operation = RequestID(caller: stamp.incarnation, sequence: 5)
        let plain = DesiredChild(
            id: "c", stamp: stamp, operationID: operation, content: .running(Child(id: "c", kind: "k"), placedOn: []))
        var entry = plain
        entry.past = DesiredChild.Past(
            lastStop: parts & 1 == 0 ? .zero : HubMessageSamples.stamp(2),
            originalSince: parts & 2 == 0 ? nil : HubMessageSamples.stamp(3), starter: parts & 4 == 0 ? nil : operation)
        entry.past.stopper = parts & 8 == 0 ? nil : RequestID(caller: stamp.incarnation, sequence: 6)
        (entry.past.hasUsersArguments, entry.past.isChange) = (parts & 16 != 0, parts & 32 != 0)
        let added = try StoredForm.bytes(of: entry).dropFirst(StoredForm.bytes(of: plain).count)
        #expect(added.starts(with: [25, UInt8(added.count - 2), UInt8(parts)]))

        var writer = ByteWriter()
        try writer.desiredEntries([plain, entry, plain])
        #expect(try ByteReaderTests.read(writer.bytes) { try $0.desiredEntries() } == [plain, entry, plain])
    }

    @Test("the starts of copies are a last field, which is all that an earlier release skips")
    func starts() throws {
        func rows(_ start: Stamp) -> [SliceRow] {
            let epoch = Epoch(HubMessageSamples.stamp(1))
            let copies = [Copy(epoch: .none, status: .passive), nil, Copy(epoch: epoch, status: .active, start: start)]
            return copies.map { SliceRow(child: "c", number: 1, copy: $0) }
        }
        var (plain, writer) = (ByteWriter(), ByteWriter())
        try plain.rows(rows(.zero))
        try writer.rows(rows(HubMessageSamples.stamp(2)))
        let added = writer.bytes.dropFirst(plain.bytes.count)
        #expect(added.starts(with: [25, UInt8(added.count - 2)]))
        #expect(try ByteReaderTests.read(writer.bytes) { try $0.rows() } == rows(HubMessageSamples.stamp(2)))
        #expect(try ByteReaderTests.read(plain.bytes) { try $0.rows() } == rows(.zero))
    }

    @Test("an offer says whether the start owns its state, or nothing", arguments: [nil, false, true], [false, true])
    func ownsState(owns: Bool?, makesFirst: Bool) throws {
        let epoch = Epoch(HubMessageSamples.stamp(1))
        let message = HubMessage.move(.offered("c", epoch, makesFirst: makesFirst, ownsState: owns))
        #expect(try HubMessage.decode(message.encoded) == message)
    }

    @Test("an offer carries a stop of any cause")
    func stop() throws {
        let stamp = HubMessageSamples.stamp(1)
        let operation = RequestID(caller: stamp.incarnation, sequence: 5)
        for cause in [HandedStop.Cause.requested(operation), .rollback(start: operation), .abandoned, .failed] {
            let stop = HandedStop(cause, starter: RequestID(caller: stamp.incarnation, sequence: 3), askedAt: stamp)
            let message = HubMessage.move(.offered("c", Epoch(stamp), makesFirst: false, ownsState: true, stop: stop))
            #expect(try HubMessage.decode(message.encoded) == message)
        }
    }

    @Test("a thousand desired entries of one kind take few bytes each")
    func compact() throws {
        let desiredEntries = (0..<1_000).map { number in
            DesiredChild(
                id: ChildID(rawValue: "child-\(100_000 + number)"), stamp: HubMessageSamples.stamp(UInt64(number) * 2),
                operationID: RequestID(caller: HubMessageSamples.incarnation, sequence: 7),
                content: .running(
                    Child(
                        id: ChildID(rawValue: "child-\(100_000 + number)"), kind: "Counter",
                        arguments: [0, 0, 0, 0, 0, 0, 0, 1]),
                    placedOn: []))
        }
        var writer = ByteWriter()
        try writer.desiredEntries(desiredEntries)
        #expect(writer.count < 20 * 1_000)
    }

    private static func prefixed(_ bytes: [UInt8]) -> [UInt8] {
        var writer = ByteWriter()
        writer.prefixed(bytes)
        return writer.bytes
    }

    private static func extended(_ bytes: [UInt8]) -> [UInt8] {
        var writer = ByteWriter()
        writer.raw(bytes)
        writer.extensionField(1, [UInt8](repeating: 0xEE, count: 200))
        writer.extensionField(70_000, [])
        return prefixed(writer.bytes)
    }

    /// What a length at the beginning spans.
    private static func content(_ bytes: [UInt8]) throws -> [UInt8] {
        try ByteReaderTests.read(bytes) { Array(try $0.prefixed()) }
    }
}

extension HubMessage {
    var encoded: [UInt8] {
        get throws {
            var writer = ByteWriter()
            try encode(into: &writer)
            return writer.bytes
        }
    }

    static func decode(_ bytes: [UInt8]) throws -> HubMessage {
        try ByteReaderTests.read(bytes) { reader in
            let message = try HubMessage(from: &reader)
            try reader.expectEnd()
            return message
        }
    }
}
