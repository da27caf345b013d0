// SPDX-License-Identifier: Apache-2.0

internal import HubCore

/// The file name of a journal, to which a `DirectoryStore` appends records, or of a table, into which it merges them.
/// File numbers grow and are never reused.
///
/// A table holds the records of all journals in its number range. A file is therefore obsolete if another file's range
/// contains its numbers.
enum StoredName: Hashable {
    case journal(Int)
    case table(ClosedRange<Int>)

    init?(_ text: String) {
        let parts = text.split(separator: ".", omittingEmptySubsequences: false)
        let numbers = parts[0].split(separator: "-").compactMap { Int($0) }
        switch (parts.count, parts.last, numbers.count) {
        case (2, "journal", 1): self = .journal(numbers[0])
        case (2, "table", 2) where numbers[0] <= numbers[1]: self = .table(numbers[0]...numbers[1])
        default: return nil
        }
        guard self.text == text else { return nil }
    }

    var text: String {
        switch self {
        case .journal(let number): "\(String(number, digits: 10)).journal"
        case .table(let numbers):
            "\(String(numbers.lowerBound, digits: 10))-\(String(numbers.upperBound, digits: 10)).table"
        }
    }

    /// The highest file number that this name covers.
    var last: Int {
        switch self {
        case .journal(let number): number
        case .table(let numbers): numbers.upperBound
        }
    }

    /// Whether the file's records have been merged into another of these tables.
    func isOutdated(among tables: [ClosedRange<Int>]) -> Bool {
        switch self {
        case .journal(let number): tables.contains { number <= $0.upperBound }
        case .table(let numbers):
            tables.contains { $0 != numbers && $0.contains(numbers.lowerBound) && $0.contains(numbers.upperBound) }
        }
    }
}
