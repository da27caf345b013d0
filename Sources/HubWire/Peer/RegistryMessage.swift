// SPDX-License-Identifier: Apache-2.0

package import HubCore

// The wire format of ``RegistryMessage``, which keeps the members' registries in sync. ``Registry`` explains deltas and
// exchanges.
//
// A receipt acknowledges a delta. In an exchange, two nodes compare digests of buckets of entries, and then the keys
// and entries of the buckets that differ.

extension RegistryMessage {
    package func encode(into writer: inout ByteWriter) throws(WireFault) {
        try writer.fields { writer throws(WireFault) in
            writer.stamp(birth)
            writer.u8(body.tag)
            try writer.fields { writer throws(WireFault) in try body.encode(into: &writer) }
        }
    }

    package init(from reader: inout ByteReader) throws(WireFault) {
        var fields = try reader.fields()
        let birth = try fields.stamp()
        let tag = try fields.u8()
        var inner = try fields.fields()
        let body = try Body(tag, from: &inner)
        try fields.skipExtensionFields()
        self.init(birth: birth, body: body)
    }
}

/// The byte that precedes a `RegistryMessage.Body`. The numbers never change.
private enum Tag: UInt8 {
    case delta = 0
    case received = 1
    case compare = 2
    case compared = 3
    case keys = 4
    case differences = 5
    case desiredEntries = 6
    case completed = 7
    case sliceWanted = 8
    case relayAsked = 9
}

extension RegistryMessage.Body {
    fileprivate var tag: UInt8 {
        switch self {
        case .delta: Tag.delta.rawValue
        case .received: Tag.received.rawValue
        case .compare: Tag.compare.rawValue
        case .compared: Tag.compared.rawValue
        case .keys: Tag.keys.rawValue
        case .differences: Tag.differences.rawValue
        case .desiredEntries: Tag.desiredEntries.rawValue
        case .completed: Tag.completed.rawValue
        case .sliceWanted: Tag.sliceWanted.rawValue
        case .relayAsked: Tag.relayAsked.rawValue
        case .unknown(let tag): tag
        }
    }

    fileprivate func encode(into writer: inout ByteWriter) throws(WireFault) {
        switch self {
        case .delta(let delta): try delta.encode(into: &writer)
        case .received(let receipt): try receipt.encode(into: &writer)
        case .compare(let summary): try summary.encode(into: &writer)
        case .compared(let summary, let buckets):
            try summary.encode(into: &writer)
            try writer.rowCount(buckets.count)
            try writer.digests(buckets)
        case .keys(let keys): try keys.encode(into: &writer)
        case .differences(let differences): try differences.encode(into: &writer)
        case .desiredEntries(let desiredEntries): try writer.desiredEntries(desiredEntries)
        case .completed(let round, let horizon):
            writer.varint(round)
            writer.stamp(horizon)
        case .sliceWanted(let hubBoot, let from):
            try writer.hubBoot(hubBoot)
            writer.varint(from)
        case .relayAsked(let node): try writer.name(node)
        case .unknown: break
        }
    }

    fileprivate init(_ tag: UInt8, from reader: inout ByteReader) throws(WireFault) {
        switch Tag(rawValue: tag) {
        case .delta: self = .delta(try Delta(from: &reader))
        case .received: self = .received(try Receipt(from: &reader))
        case .compare: self = .compare(try Summary(from: &reader))
        case .compared:
            let summary = try Summary(from: &reader)
            let buckets = try reader.column(try reader.rowCount()) { reader throws(WireFault) in
                BucketDigest(digest: try reader.u64(), count: UInt32(clamping: try reader.varint()))
            }
            self = .compared(summary, buckets: buckets)
        case .keys: self = .keys(try BucketKeys(from: &reader))
        case .differences: self = .differences(try BucketDifferences(from: &reader))
        case .desiredEntries: self = .desiredEntries(try reader.desiredEntries())
        case .completed: self = .completed(round: try reader.varint(), horizon: try reader.stamp())
        case .sliceWanted: self = .sliceWanted(try reader.hubBoot(), from: try reader.varint())
        case .relayAsked: self = .relayAsked(try reader.name())
        case nil:
            self = .unknown(tag)
            return  // Unknown layout: skip the remaining fields.
        }
        try reader.skipExtensionFields()
    }
}

// MARK: - Deltas

extension Delta {
    fileprivate func encode(into writer: inout ByteWriter) throws(WireFault) {
        writer.varint(number)
        try writer.desiredEntries(desiredEntries)
        writer.u8((slice == nil ? 0 : 1) | (mayDelayReceipt ? 2 : 0))
        if let slice { try writer.range(slice) }
        // `loose` holds the rows of the sender's slice that are sent out of order.
        try writer.rows(loose)
    }

    fileprivate init(from reader: inout ByteReader) throws(WireFault) {
        let number = try reader.varint()
        let desiredEntries = try reader.desiredEntries()
        let flags = try reader.flags(atMost: 3)
        let slice = flags & 1 != 0 ? try reader.range() : nil
        self.init(
            number: number, desiredEntries: desiredEntries, slice: slice, loose: try reader.rows(),
            mayDelayReceipt: flags & 2 != 0)
    }
}

extension Receipt {
    fileprivate func encode(into writer: inout ByteWriter) throws(WireFault) {
        writer.stamp(to)
        writer.varint(number)
        writer.u8(slice == nil ? 0 : 1)
        if let slice {
            try writer.hubBoot(slice.hubBoot)
            writer.varint(slice.number)
            writer.u8((slice.isGap ? 1 : 0) | (slice.isWhole ? 2 : 0))
        }
        try writer.keys(covered)
    }

    fileprivate init(from reader: inout ByteReader) throws(WireFault) {
        let to = try reader.stamp()
        let number = try reader.varint()
        var slice: SlicePosition?
        if try reader.flag() {
            let hubBoot = try reader.hubBoot()
            let position = try reader.varint()
            let flags = try reader.u8()
            slice = SlicePosition(hubBoot: hubBoot, number: position, isGap: flags & 1 != 0, isWhole: flags & 2 != 0)
        }
        self.init(to: to, number: number, slice: slice, covered: try reader.keys())
    }
}

extension ByteWriter {
    /// Packs several digests per append, because there are thousands.
    fileprivate mutating func digests(_ buckets: [BucketDigest]) throws(WireFault) {
        // A bucket is budgeted at 13 bytes: 8 for its digest, and up to 5 for its count.
        let most = PackedBytes.capacity / 13
        try fields { writer in
            for start in stride(from: 0, to: buckets.count, by: most) {
                writer.packed { words in
                    for index in start..<min(start + most, buckets.count) {
                        words.u64(buckets[index].digest)
                        words.varint(UInt64(buckets[index].count))
                    }
                }
            }
        }
    }
}

extension ByteReader {
    /// A byte that says whether something follows.
    fileprivate mutating func flag() throws(WireFault) -> Bool { try flags(atMost: 1) == 1 }

    fileprivate mutating func flags(atMost most: UInt8) throws(WireFault) -> UInt8 {
        let start = offset
        let flags = try u8()
        guard flags <= most else { throw WireFault(.invalidField, at: start) }
        return flags
    }
}

// MARK: - Exchanges

extension Summary {
    fileprivate func encode(into writer: inout ByteWriter) throws(WireFault) {
        try writer.fields { writer throws(WireFault) in
            writer.varint(round)
            writer.stamp(horizon)
            // Two bits are retired. Every release sets them, so they can get no new meaning.
            let flags = [isReady, relaysChanges, true, true, hasHashRange, knowsParents, knowsStarts]
            // The first flag becomes the lowest bit.
            writer.u8(flags.reversed().reduce(0) { $0 << 1 | ($1 ? 1 : 0) })
            writer.u64(digest)
            try writer.rowCount(slices.count)
            try writer.column(slices) { writer, slice throws(WireFault) in
                try writer.hubBoot(slice.hubBoot)
                writer.varint(slice.number)
                writer.u64(slice.hash)
            }
        }
    }

    fileprivate init(from reader: inout ByteReader) throws(WireFault) {
        var fields = try reader.fields()
        let round = try fields.varint()
        let horizon = try fields.stamp()
        let flags = try fields.u8()
        let digest = try fields.u64()
        let slices = try fields.column(try fields.rowCount()) { reader throws(WireFault) in
            SliceSummary(hubBoot: try reader.hubBoot(), number: try reader.varint(), hash: try reader.u64())
        }
        try fields.skipExtensionFields()
        self.init(
            round: round, horizon: horizon, isReady: flags & 1 != 0, relaysChanges: flags & 2 != 0, digest: digest,
            slices: slices)
        hasHashRange = flags & 16 != 0
        knowsParents = flags & 32 != 0
        knowsStarts = flags & 64 != 0
    }
}

extension BucketKeys {
    fileprivate func encode(into writer: inout ByteWriter) throws(WireFault) {
        writer.varint(round)
        writer.stamp(horizon)
        try writer.rowCount(buckets.count)
        try writer.column(buckets) { writer, bucket throws(WireFault) in
            writer.u16(bucket.index)
            try writer.keys(bucket.keys)
        }
    }

    fileprivate init(from reader: inout ByteReader) throws(WireFault) {
        let round = try reader.varint()
        let horizon = try reader.stamp()
        let buckets = try reader.column(try reader.rowCount()) { reader throws(WireFault) in
            Bucket(index: try reader.u16(), keys: try reader.keys())
        }
        self.init(round: round, horizon: horizon, buckets: buckets)
    }
}

extension BucketDifferences {
    fileprivate func encode(into writer: inout ByteWriter) throws(WireFault) {
        writer.varint(round)
        for indices in [equal, unequal] {
            try writer.rowCount(indices.count)
            try writer.column(indices) { writer, index in writer.u16(index) }
        }
        try writer.desiredEntries(desiredEntries)
        try writer.rowCount(wanted.count)
        try writer.names(wanted)
        try writer.keys(covered)
    }

    fileprivate init(from reader: inout ByteReader) throws(WireFault) {
        self.init(round: try reader.varint())
        equal = try reader.column(try reader.rowCount()) { reader throws(WireFault) in try reader.u16() }
        unequal = try reader.column(try reader.rowCount()) { reader throws(WireFault) in try reader.u16() }
        desiredEntries = try reader.desiredEntries()
        wanted = try reader.names(try reader.rowCount())
        covered = try reader.keys()
    }
}
