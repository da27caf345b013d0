// SPDX-License-Identifier: Apache-2.0

internal import Synchronization

/// Wraps a driver, and creates or upgrades the hub's tables before the first statement.
///
/// The node's role may lack the privilege to apply the optional `Schema.revisions`. The `may…` functions tell which of
/// them this database has, so that the store can fall back to older statements.
final class Database: Sendable {
    let driver: any PostgresDriver
    private let isPrepared = Atomic(false)
    private let hasSeenTables = Atomic(false)
    private let hasReadingWrite = Atomic(false)
    private let hasEntries = Atomic(false)
    private let hasSizes = Atomic(false)
    private let hasCommits = Atomic(false)
    private let hasKeep = Atomic(false)
    private let hasKeepOne = Atomic(false)
    private let isReadOnly: Bool
    private let queries: Turns

    /// - Parameter isReadOnly: the tables must exist, and stay as they are.
    init(_ driver: any PostgresDriver, isReadOnly: Bool = false) {
        self.driver = driver
        self.isReadOnly = isReadOnly
        queries = (driver as? any SharingQueries)?.queries ?? Turns(atOnce: PostgresLimits.queries)
    }

    /// Runs a statement, preparing the tables first if needed.
    /// - Parameter columns: how many columns each row must have.
    @discardableResult
    func rows(of statement: String, _ parameters: [PostgresParameter], columns: Int = 1) async throws -> [[[UInt8]]] {
        if !isPrepared.load(ordering: .acquiring) { try await prepare() }
        do {
            let rows = try await driver.rows(of: statement, parameters)
            guard rows.allSatisfy({ $0.count == columns }) else {
                throw PostgresFailure("the driver returned a row without its \(columns) columns")
            }
            return rows
        } catch {
            // After a failover the address may lead to another database, so check the tables again.
            if !(error is CancellationError) { isPrepared.store(false, ordering: .relaxed) }
            throw error
        }
    }

    /// Runs a `select` that ends with its `from` clause. Only a primary answers, unless this database is read-only.
    func read(_ statement: String, _ parameters: [PostgresParameter], columns: Int = 1) async throws -> [[[UInt8]]] {
        let guarded = isReadOnly ? statement : "\(statement) where \(Schema.isPrimary)"
        return try await rows(of: guarded, parameters, columns: columns)
    }

    /// Runs a read that may take long. Only a few run at once, so that saves and probes find a connection.
    func query(_ statement: String, _ parameters: [PostgresParameter], columns: Int = 1) async throws -> [[[UInt8]]] {
        try await queries.take { try await read(statement, parameters, columns: columns) }
    }

    func mayReadInWrites() async throws -> Bool {
        if !isPrepared.load(ordering: .acquiring) { try await prepare() }
        return hasReadingWrite.load(ordering: .relaxed)
    }

    /// Whether the table for fields exists, and this role may write it.
    func mayIndex() async throws -> Bool {
        if !isPrepared.load(ordering: .acquiring) { try await prepare() }
        return hasEntries.load(ordering: .relaxed)
    }

    /// Whether this role may call `process_hub_put` and `process_hub_commit`, which transactions need.
    func mayCommit() async throws -> Bool {
        if !isPrepared.load(ordering: .acquiring) { try await prepare() }
        return hasCommits.load(ordering: .relaxed)
    }

    /// Whether this role may call `process_hub_keep`, the fast path of a save.
    func mayKeep() async throws -> Bool { try await mayCommit() && hasKeep.load(ordering: .relaxed) }

    /// Whether this role may call `process_hub_keep_one`. It is known once ``mayKeep()`` has returned.
    var mayKeepOne: Bool { hasKeepOne.load(ordering: .relaxed) }

    /// Whether this role may call `process_hub_sizes`. Only `true` is cached: an administrator may add it at any time.
    func mayCountRanges() async throws -> Bool {
        guard try await mayIndex() else { return false }
        if hasSizes.load(ordering: .relaxed) { return true }
        let mayCount = try await !queries.take { try await rows(of: Schema.mayCountRanges, []) }.isEmpty
        hasSizes.store(mayCount, ordering: .relaxed)
        return mayCount
    }

    /// Whether the SQL functions refuse the saves of a replaced instance, which the revision ``Schema/fences`` adds.
    func heedsFences() async throws -> Bool {
        try await mayCommit() ? !rows(of: Schema.heedsFences, []).isEmpty : false
    }

    /// Retries ``Schema/safeguards`` if that revision is missing, and returns a warning if it still is.
    func risks() async throws -> [String] {
        let question = "select ''::bytea where \(Schema.lacksSafeguards)"
        if try await driver.rows(of: question, []).isEmpty { return [] }
        try await prepare()
        if try await driver.rows(of: question, []).isEmpty { return [] }
        return [
            "the view process_hub_entities may let other roles read fields and delete states, and this node cannot "
                + "revise it: as the owner of the tables, run the SQL that `phub schema` prints"
        ]
    }

    /// Creates or upgrades the tables, and notes which functions are usable. It reads the schema's version first, so
    /// that a role that may not create tables can use existing ones.
    func prepare() async throws {
        let hadTables = hasSeenTables.load(ordering: .acquiring)
        var version = 0
        var revision = 0
        if try await !driver.rows(of: Schema.exists, []).isEmpty {
            let row = try await driver.rows(of: Schema.version, []).first ?? []
            let numbers = row.map { Int(String(decoding: $0, as: UTF8.self)) ?? 0 }
            version = numbers.first ?? 0
            revision = numbers.last ?? 0
        }
        guard version <= Schema.steps.count else {
            throw PostgresFailure(
                "the hub's tables have version \(version), and this release knows only \(Schema.steps.count)")
        }
        // New tables would make every sleeping process answer as if it were new.
        if version == 0, hadTables {
            throw PostgresFailure(
                "the hub's tables are gone: check the address and search_path, or put them back. To begin with empty "
                    + "ones, restart all nodes")
        }
        if isReadOnly {
            guard version > 0 else { throw PostgresFailure("no hub has used this database") }
            return isPrepared.store(true, ordering: .releasing)
        }
        if version < Schema.steps.count { _ = try await driver.rows(of: Schema.upgrade, []) }
        hasSeenTables.store(true, ordering: .releasing)
        if revision < Schema.revisions.count { _ = try await driver.rows(of: Schema.revise, []) }
        let mayRead = try await !driver.rows(of: Schema.mayReadInWrites, []).isEmpty
        hasReadingWrite.store(mayRead, ordering: .relaxed)
        let mayIndex = try await !driver.rows(of: Schema.mayIndex, []).isEmpty
        hasEntries.store(mayIndex, ordering: .relaxed)
        let mayCommit = try await !driver.rows(of: Schema.mayCommit, []).isEmpty
        hasCommits.store(mayIndex && mayCommit, ordering: .relaxed)
        let mayKeep = try await !driver.rows(of: Schema.mayKeep, []).isEmpty
        hasKeep.store(mayKeep, ordering: .relaxed)
        let mayKeepOne = try await !driver.rows(of: Schema.mayKeepOne, []).isEmpty
        hasKeepOne.store(mayKeepOne, ordering: .relaxed)
        hasSizes.store(false, ordering: .relaxed)
        isPrepared.store(true, ordering: .releasing)
    }
}
