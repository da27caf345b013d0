// SPDX-License-Identifier: Apache-2.0

/// Finds duplicate ids in a batch. It is a hash set with open addressing, which needs one allocation, or none for a
/// batch of one.
struct BatchIndex: Hashable, Sendable {
    /// Each entry has a batch index in its low bits, and part of the id's hash above, which avoids most id comparisons.
    /// `.max` marks a free entry.
    private var entries: [UInt32]

    init(count: Int) {
        var size = 1
        while size < count * 2 { size *= 2 }
        entries = count > 1 ? Array(repeating: .max, count: size) : []
    }

    /// Inserts the id at `index` of the batch.
    ///
    /// - Parameter id: returns the id at an index.
    /// - Returns: `false` if the id is a duplicate.
    mutating func insert(_ index: Int, id: (Int) -> ChildID) -> Bool {
        if entries.isEmpty { return true }
        let (position, tag) = probe(id(index), id: id)
        guard entries[position] == .max else { return false }
        entries[position] = tag | UInt32(index)
        return true
    }

    /// The index of an id that was inserted.
    func find(_ child: ChildID, id: (Int) -> ChildID) -> Int? {
        guard !entries.isEmpty, case let entry = entries[probe(child, id: id).position], entry != .max else {
            return nil
        }
        return Int(entry) & (entries.count - 1)
    }

    /// The position of the id's entry, or else of the free entry that it would get, and the entry's high bits.
    private func probe(_ child: ChildID, id: (Int) -> ChildID) -> (position: Int, tag: UInt32) {
        let hash = XXHash64.hash(child.rawValue)
        let mask = entries.count - 1
        let indexMask = UInt32(mask)
        let tag = UInt32(truncatingIfNeeded: hash >> 32) & ~indexMask
        var position = Int(truncatingIfNeeded: hash) & mask
        while case let known = entries[position], known != .max {
            if known & ~indexMask == tag, id(Int(known & indexMask)) == child { break }
            position = (position + 1) & mask
        }
        return (position, tag)
    }
}
