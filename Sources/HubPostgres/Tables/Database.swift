// SPDX-License-Identifier: Apache-2.0

internal import HubStores
internal import Synchronization

/// Wraps a driver, and creates or revises the hub's tables before the first statement.
final class Database: Sendable {
    let driver: any PostgresDriver
    private let isPrepared = Atomic(false)
    private let hasSeenTables = Atomic(false)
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

    /// Creates or revises the tables. It reads their status first, so that a role that may not change them can use them.
    ///
    /// - Throws: `SetupRefusal` if they need a change that this role may not make.
    private func prepare() async throws {
        let hadTables = hasSeenTables.load(ordering: .acquiring)
        let (version, isRevised) = try await status()
        guard version <= SchemaScript.version else {
            throw PostgresFailure(
                "the hub's tables have version \(version), and this release knows only \(SchemaScript.version)")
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
        if !isRevised {
            _ = try await driver.rows(of: SchemaScript.attempt, [])
            guard try await status().isRevised else { throw Self.unrevised }
        }
        hasSeenTables.store(true, ordering: .releasing)
        isPrepared.store(true, ordering: .releasing)
    }

    /// The version is 0 if there are no tables.
    private func status() async throws -> (version: Int, isRevised: Bool) {
        if try await driver.rows(of: SchemaScript.exists, []).isEmpty { return (0, false) }
        let row = try await driver.rows(of: SchemaScript.status, []).first ?? []
        let texts = row.map { String(decoding: $0, as: UTF8.self) }
        return (texts.first.flatMap { Int($0) } ?? 0, texts.last == "true")
    }

    private static let unrevised = SetupRefusal(
        "PostgreSQL lacks tables or functions that this release needs, and this node's role may not create, revise or "
            + "use them. As the owner of the tables, run the SQL that `phub schema` prints, and grant the role their use"
    )
}
