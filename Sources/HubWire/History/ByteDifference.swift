// SPDX-License-Identifier: Apache-2.0

internal import HubCore

/// Turns one encoded state into the next. It is a list of steps: new bytes, and then a range of the old ones.
package enum ByteDifference {
    private static let block = 16

    /// Takes time in proportion to the two sizes.
    package static func between(_ old: [UInt8], _ new: [UInt8]) -> [UInt8] {
        old.withUnsafeBytes { old in new.withUnsafeBytes { new in between(old, new) } }
    }

    private static func between(_ old: UnsafeRawBufferPointer, _ new: UnsafeRawBufferPointer) -> [UInt8] {
        var writer = ByteWriter(capacity: 64)
        var written = 0
        func copy(_ length: Int, from start: Int, to place: Int) {
            writer.varint(UInt64(place - written))
            writer.raw(UnsafeRawBufferPointer(rebasing: new[written..<place]))
            writer.varint(UInt64(start))
            writer.varint(UInt64(length))
            written = place + length
        }
        func common(from start: Int, at place: Int) -> Int {
            let most = min(old.count - start, new.count - place)
            var length = 0
            while length + 8 <= most, word(old, start + length) == word(new, place + length) { length += 8 }
            while length < most, old[start + length] == new[place + length] { length += 1 }
            return length
        }
        var blocks: [UInt32] = []
        var place = 0
        var shift = 0
        while place + block <= new.count {
            // Most changes replace a few bytes, or move all that follows them.
            var start = place + shift
            var length = common(from: start, at: place)
            func consider(_ other: Int) {
                guard other >= 0, other != start, case let found = common(from: other, at: place), found > length else {
                    return
                }
                start = other
                length = found
            }
            consider(place + old.count - new.count)
            if place - written >= block || writer.count > 4 * block, old.count >= block {
                if blocks.isEmpty { blocks = index(old) }
                consider(Int(blocks[slot(new, place, among: blocks.count)]))
            }
            guard length >= (writer.count > 4 * block ? 4 * block : block) else {
                place += 1
                continue
            }
            copy(length, from: start, to: place)
            shift = start - place
            place += length
        }
        if written < new.count { copy(0, from: 0, to: new.count) }
        return writer.bytes
    }

    /// By its hash, where each block first occurs.
    private static func index(_ bytes: UnsafeRawBufferPointer) -> [UInt32] {
        var blocks = [UInt32](repeating: 0, count: 2 * bytes.count / block)
        for number in (0..<bytes.count / block).reversed() {
            blocks[slot(bytes, number * block, among: blocks.count)] = UInt32(number * block)
        }
        return blocks
    }

    private static func slot(_ bytes: UnsafeRawBufferPointer, _ start: Int, among count: Int) -> Int {
        Int(XXHash64.hash(UnsafeRawBufferPointer(rebasing: bytes[start..<start + block])) % UInt64(count))
    }

    private static func word(_ bytes: UnsafeRawBufferPointer, _ start: Int) -> UInt64 {
        bytes.loadUnaligned(fromByteOffset: start, as: UInt64.self)
    }

    /// - Returns: `nil` if the difference is damaged.
    package static func apply(_ difference: [UInt8], to old: [UInt8]) -> [UInt8]? {
        try? difference.withUnsafeBytes { memory in
            var reader = ByteReader(memory)
            var new: [UInt8] = []
            while !reader.isAtEnd {
                new += try reader.prefixed()
                let start = try reader.number()
                let length = try reader.number()
                guard start <= old.count, length <= old.count - start, new.count <= Limits.stateBytes else {
                    throw reader.fault(.invalidField)
                }
                new += old[start..<start + length]
            }
            return new
        }
    }
}
