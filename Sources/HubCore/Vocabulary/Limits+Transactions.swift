// SPDX-License-Identifier: Apache-2.0

// The limits of transactions across entities. `Participant.swift` describes the protocol.
//
// An *attempt* locks the transaction's entities and runs its calls. If it fails, it is undone and retried.

extension Limits {
    package static let transactionEntities = 16
    package static let transactionCalls = 1_000
    /// The rows and arguments of one transaction. They travel in one call, with their names.
    package static let transactionBytes = argumentBytes - (64 << 10)
    /// The most digests of idempotency keys that an entity's row carries. More stay in the chunks of its journal.
    package static let digestsInRow = 1_024
    /// How long an attempt has to lock all its entities, in the order of their ids, before it is undone. A locked
    /// entity waits as long again for the outcome. If none comes, the entity restarts, so that it never goes on from
    /// half a transaction.
    package static let transactionTimeout: Duration = .seconds(1)
    /// The least concurrency that ``TransactionQueue`` allows a node: for one entity, and in all. The queue protects
    /// the cluster from attempts that would time out and be undone.
    package static let transactionPermits = (entity: 2, node: 8)

    /// The pause after an attempt that has timed out. After a refusal as stale, the pause is a tenth of this.
    package static let transactionPause: ClosedRange<Duration> = .milliseconds(20) ... .milliseconds(200)
    /// The least time between two retries that a node lets skip the queue of their next entity.
    package static let overtakingPause: Duration = .milliseconds(20)
    /// In a hub with transactions, a query reads a page at one instant. It fails if that needs more large states.
    package static let largeMatches = 2_000
    /// The retries for each entity of a transaction that is too large. Each undone attempt causes a save, which stores
    /// a long journal in chunks and so shrinks the entity's row.
    package static let savesUntilCut = 2
    /// How many entities get those retries in a transaction with a lead, whose caller does not know its entities.
    package static let ledJournals = 4
    /// How long a lead waits for the retry of a step that it has refused. The time doubles with each failed attempt.
    package static let reservation: ClosedRange<Duration> = .milliseconds(40) ... .milliseconds(640)
    /// For how long, and for how many transactions in a row, an entity puts off the save that follows a commit.
    package static let deferredSave = (time: Duration.seconds(1), commits: 16)
    /// The commits that a node gives to its store at once.
    package static let commitBatch = 256
    /// The batches that a shared store may have under way, and how late one must be to be overtaken.
    package static let commitLanes = (count: 2, lateAfter: Duration.milliseconds(50))
    /// For how many entities, and how long, a node remembers that a long, failed attempt has held them.
    package static let transactionDelays = (count: 10_000, time: Duration.seconds(60))
}
