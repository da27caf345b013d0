// SPDX-License-Identifier: Apache-2.0

// Exports, imports and erasures of many entities go in *steps* of a page each, so that their memory is bounded. A node
// performs the steps (`Hub+BulkSteps.swift`). The loops around them (`Bulk.swift`) run where the file is: in the same
// program, or in `phub`, which sends these values to the admin API.

/// The result of a step of an export or an erasure.
package struct BulkPage: Codable, Sendable {
    /// The entities that were exported or erased.
    package var count: Int
    /// An export's lines, each with its line break.
    package var lines: String?
    /// The cursor of the next step; `nil` after the last.
    package var next: String?

    package init(count: Int, lines: String? = nil, next: String? = nil) {
        self.count = count
        self.lines = lines
        self.next = next
    }
}

/// The rows for one step of an import.
package struct ImportBatch: Codable, Sendable {
    /// The header of a CSV file; `nil` for JSON lines.
    package var header: RowReader.Row?
    package var rows: [RowReader.Row] = []
}

/// The result of a step of an import. If a row has a fault, the step has created nothing.
package struct ImportAnswer: Codable, Sendable {
    package var created = 0
    package var faults: [RowReader.Fault] = []
}

/// How far an import has come.
public struct ImportProgress: Hashable, Codable, Sendable {
    /// The entities of the file that were read and found valid.
    public internal(set) var checked = 0
    /// The entities that this import has created; 0 in a dry run.
    public internal(set) var created = 0
    /// The entities that were there already, and were left as they were; 0 in a dry run.
    ///
    /// If a node crashes during the import, this may include a few that the import has created itself.
    public internal(set) var existing = 0
}
