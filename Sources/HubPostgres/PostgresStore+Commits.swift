// SPDX-License-Identifier: Apache-2.0

internal import HubCore
package import HubStores

// Atomic writes of groups of records, as for the states of a transaction. The SQL is in `Schema+Commits.swift`.
extension PostgresStore: Committing {
    private static let committing = Schema.call("process_hub_commit", parameters: 11)

    /// Writes each group wholly or not at all, and returns for each whether it was written. The SQL identifies a group
    /// by its index in the batch.
    package func commit(_ groups: [[StoredRecord]]) async throws -> [Bool] {
        var verdicts: [Bool] = []
        for batch in WriteBatches.of(groups: groups) {
            let names = batch.indices.map { Array(String($0).utf8) }
            let groupOfEach = zip(batch, names).flatMap { repeatElement($1, count: $0.count) }
            let all = parameters(putting: ArraySlice(batch.joined())) + [.list(groupOfEach)]
            let refused = Set(try await database.rows(of: Self.committing, all).map { $0[0] })
            verdicts += names.map { !refused.contains($0) }
        }
        return verdicts
    }
}
