// SPDX-License-Identifier: Apache-2.0

internal import HubClient

// Finds the difference between two results of a list, in linear time. As in rsync, it indexes the blocks of the old
// text and looks for them at each place of the new one. Then it extends each match in both directions.

extension Difference {
    private static let blockBytes = 16
    /// A shorter match is not worth the JSON of a part.
    private static let leastMatch = 40
    /// For so many bytes after a match, every place is tried.
    private static let denseBytes = 2 << 10

    /// - Parameters:
    ///   - old: UTF-8.
    ///   - new: UTF-8.
    init(from old: [UInt8], to new: [UInt8]) {
        let head = Self.endOfMatch(old, 0, new, 0, limit: new.count)
        var tail = new.count - zip(old.reversed(), new[head...].reversed()).prefix { $0 == $1 }.count
        while new.isInsideCharacter(tail) { tail += 1 }
        var parts = [Part(from: 0, count: head)]
        var done = head
        func copy(_ range: Range<Int>, from: Int) {
            parts[parts.count - 1].text = String(decoding: new[done..<range.lowerBound], as: UTF8.self)
            parts.append(Part(from: from, count: range.count))
            done = range.upperBound
        }
        let blocks = tail - head < Self.leastMatch ? [:] : Self.blocks(of: old)
        var place = head
        while place + Self.blockBytes <= tail {
            // The steps grow in text that is all new. Each still tries another alignment of the blocks.
            defer { place += 1 + Self.blockBytes * ((place - done) / Self.denseBytes) }
            guard let start = blocks[new.hashOfBlock(at: place)] else { continue }
            let shift = start - place
            let end = Self.endOfMatch(old, start, new, place, limit: tail)
            var first = max(place, done)
            while first > done, first + shift > 0, old[first + shift - 1] == new[first - 1] { first -= 1 }
            while new.isInsideCharacter(first) { first += 1 }
            guard end > place, end - first >= Self.leastMatch else { continue }
            copy(first..<end, from: first + shift)
            // Rows resemble each other, so this may have been the wrong one. A block that has the byte at which the
            // match ends, often a part of an id, leads to the right one.
            place = end - Self.blockBytes
        }
        copy(tail..<new.count, from: old.count - (new.count - tail))
        self.init(parts, giving: new)
    }

    /// Where the first block with each hash begins.
    private static func blocks(of text: [UInt8]) -> [UInt64: Int] {
        let starts = stride(from: 0, through: text.count - blockBytes, by: blockBytes)
        return Dictionary(starts.map { (text.hashOfBlock(at: $0), $0) }) { first, _ in first }
    }

    /// Where `new`, from `place` on, stops having the characters that `old` has from `start` on.
    private static func endOfMatch(_ old: [UInt8], _ start: Int, _ new: [UInt8], _ place: Int, limit: Int) -> Int {
        var end = place
        while end < limit, end + start - place < old.count, old[end + start - place] == new[end] { end += 1 }
        while end > place, new.isInsideCharacter(end) { end -= 1 }
        return end
    }
}

extension [UInt8] {
    fileprivate func isInsideCharacter(_ index: Int) -> Bool { index < count && UTF8.isContinuation(self[index]) }

    /// Mixes the 16 bytes from `start` on.
    fileprivate func hashOfBlock(at start: Int) -> UInt64 {
        withUnsafeBytes {
            $0.loadUnaligned(fromByteOffset: start, as: UInt64.self) &* 0x9E37_79B9_7F4A_7C15
                ^ $0.loadUnaligned(fromByteOffset: start + 8, as: UInt64.self)
        }
    }
}
