// SPDX-License-Identifier: Apache-2.0

// What the loop of an import and the node that performs its steps tell each other. See `BulkSteps.swift`.

package struct ImportBatch: Codable, Sendable {
    private enum CodingKeys: String, CodingKey {
        case header, delimiter, options, exactRows, checkedRows, plainRows = "rows"
    }

    /// The header of a CSV file; `nil` for JSON.
    var header: RowReader.Row?
    /// `nil` for JSON, or if the client does not say.
    var delimiter: String?
    var options: ImportOptions?
    /// A node before 2.0 would ignore options and misread some values. It does not know this name, so it gets no rows.
    var checkedRows: [RowReader.Row]?
    /// The rows from the `phub` of 1.6, and from earlier ones.
    var exactRows: [RowReader.Row]?
    var plainRows: [RowReader.Row] = []

    package var rows: [RowReader.Row] { checkedRows ?? exactRows ?? plainRows }
}

/// The result of a step of an import. If a row has a fault, the step has created nothing.
package struct ImportAnswer: Codable, Sendable {
    package var created = 0
    package var faults: [RowReader.Fault] = []
    /// The valid rows whose entities could not be created.
    package var failures: [BulkFailure]?
    /// `nil` from a node before 2.0, which has not seen the rows.
    var isChecked: Bool? = true
    /// The same, for the `phub` of 1.6.
    var isExact: Bool? = true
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
