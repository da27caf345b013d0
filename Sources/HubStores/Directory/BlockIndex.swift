// SPDX-License-Identifier: Apache-2.0

internal import HubCore

/// The sparse index of a *table*, a file of records sorted by key: the offset and first key of each block, about 60
/// bytes per 8 KiB of records. The index follows the records in the file and is kept in memory.
struct BlockIndex: Sendable {
    /// For each block: its offset (8 bytes), the length of its first key (2) and that key.
    private(set) var bytes: [UInt8] = []
    private var entries: [Int] = []

    private static let blockBytes = 8 << 10
    private static let fixedCount = 10

    init() {}

    /// `nil` unless the bytes are a valid index for a table whose records end at `end`.
    init?(bytes: [UInt8], end: Int) {
        self.bytes = bytes
        var index = 0
        var last = 0
        while index < bytes.count {
            guard index + Self.fixedCount <= bytes.count else { return nil }
            let (offset, keyCount) = entry(at: index)
            guard offset > last, offset < end, index + Self.fixedCount + keyCount <= bytes.count else { return nil }
            last = offset
            entries.append(index)
            index += Self.fixedCount + keyCount
        }
    }

    /// Notes the next record, and begins a block if it does not fit the last. An oversized record gets its own block.
    mutating func add(_ key: RecordKey, at offset: Int, count: Int) {
        if let last = entries.last, offset + count - entry(at: last).offset <= Self.blockBytes { return }
        entries.append(bytes.count)
        bytes.append(number: UInt64(offset))
        bytes.append(number: UInt16(key.bytes.count))
        bytes += key.bytes
    }

    /// The byte range of the only block that can contain the key; `end` is `nil` for the last block.
    func block(for key: RecordKey) -> (start: Int, end: Int?)? {
        let next = entries.partitioningIndex {
            let start = $0 + Self.fixedCount
            return key.bytes.order(beside: bytes[start..<(start + entry(at: $0).keyCount)]) < 0
        }
        guard next > 0 else { return nil }
        return (entry(at: entries[next - 1]).offset, next < entries.count ? entry(at: entries[next]).offset : nil)
    }

    private func entry(at index: Int) -> (offset: Int, keyCount: Int) {
        bytes.withUnsafeBytes { memory in
            (
                Int(clamping: memory.number(at: index, as: UInt64.self)),
                Int(memory.number(at: index + 8, as: UInt16.self))
            )
        }
    }
}
