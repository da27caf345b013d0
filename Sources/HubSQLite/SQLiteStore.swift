// SPDX-License-Identifier: Apache-2.0

// Without the trait nothing here is compiled, and GRDB is not even fetched.
#if SQLite
    internal import Foundation
    public import GRDB
    public import HubCore
    public import HubStores

    /// A store in a table of an SQLite database, `hub_records`. A second table, `hub_removals`, dates its tombstones.
    ///
    /// ```swift
    /// $0.store = try SQLiteStore("/var/lib/shop.sqlite")
    /// ```
    ///
    /// It needs the trait `SQLite` of this package, and the system's SQLite (`libsqlite3-dev` on Debian).
    /// ``HubStores/DirectoryStore`` needs neither and is faster. Use SQLite if other programs read the records too.
    public struct SQLiteStore: HubStore {
        private let database: any DatabaseWriter

        /// Opens or creates the database file, which only its owner can read. To let a group read it too, give the file
        /// the mode 0640.
        public init(_ path: String) throws {
            // SQLite gives its other files the mode of this one. Closing a file that it has open would drop its locks.
            let made = open(path, O_RDWR | O_CREAT | O_EXCL | O_CLOEXEC, 0o600)
            if made >= 0 { close(made) }
            for file in [path, path + "-wal", path + "-shm"] {
                var status = stat()
                if stat(file, &status) == 0, status.st_mode & S_IFMT == S_IFREG, status.st_mode & 0o007 != 0 {
                    chmod(file, 0o600)
                }
            }
            let pool = try DatabasePool(path: path)
            // Otherwise a power failure may lose the last writes. On macOS, only `fullfsync` flushes the drive's cache.
            try pool.writeWithoutTransaction { try $0.execute(sql: "pragma synchronous = full; pragma fullfsync = on") }
            try self.init(pool)
        }

        /// Uses an existing database. Its `pragma synchronous`, and on macOS its `pragma fullfsync`, decide whether
        /// records survive a power failure.
        public init(_ database: any DatabaseWriter) throws {
            self.database = database
            try database.write { database in
                try database.execute(
                    sql: """
                        create table if not exists hub_records (
                            hub text not null, part text not null, child text not null,
                            version blob not null, value blob not null, primary key (hub, part, child))
                        """)
                if try database.tableExists("hub_removals") { return }
                // A second table and not a column, because earlier releases rely on the number of columns.
                try database.execute(
                    sql: """
                        create table hub_removals (
                            hub text not null, part text not null, child text not null, day real not null,
                            primary key (hub, part, child)) without rowid;
                        create index hub_removals_day on hub_removals (day);
                        insert into hub_removals
                        select hub, part, child, julianday('now') from hub_records where length(value) = 0
                        """)
            }
        }

        /// Always `false`: each node has its own database, so nodes query each other.
        public var isShared: Bool { false }

        /// Writes all records in one transaction, and returns the keys of the stale ones.
        public func write(_ records: [StoredRecord]) async throws -> Set<StoredRecord.Key> {
            try await database.write { database in
                let statement = try database.cachedStatement(
                    sql: """
                        insert into hub_records values (?, ?, ?, coalesce(?, x''), coalesce(?, x''))
                        on conflict (hub, part, child) do update set version = excluded.version, value = excluded.value
                        where excluded.version >= version
                        """)
                var refused: Set<StoredRecord.Key> = []
                for record in records {
                    let key = record.key
                    try statement.execute(arguments: [
                        key.hub.rawValue, key.part.rawValue, key.child.rawValue, Data(record.version),
                        Data(record.value),
                    ])
                    if database.changesCount == 0 { refused.insert(key) }
                }
                try Self.date(records.filter { $0.value.isEmpty && !refused.contains($0.key) }, in: database)
                return refused
            }
        }

        /// Records the date of new tombstones, and deletes up to twice as many that are over 31 days old.
        private static func date(_ tombstones: [StoredRecord], in database: Database) throws {
            if tombstones.isEmpty { return }
            let statement = try database.cachedStatement(
                sql: "insert or replace into hub_removals values (?, ?, ?, julianday('now'))")
            for key in tombstones.map(\.key) {
                try statement.execute(arguments: [key.hub.rawValue, key.part.rawValue, key.child.rawValue])
            }
            let old = try Row.fetchAll(
                database, sql: "select hub, part, child from hub_removals where day < julianday('now') - 31 limit ?",
                arguments: [2 * tombstones.count])
            for row in old {
                for rows in ["hub_records where length(value) = 0 and", "hub_removals where"] {
                    try database.cachedStatement(sql: "delete from \(rows) \(isKey)")
                        .execute(arguments: StatementArguments(Array(row.databaseValues)))
                }
            }
        }

        private static let isKey = "hub = ? and part = ? and child = ?"

        /// Deletes the records, except those that are stored with a higher version.
        public func delete(_ records: [StoredRecord]) async throws -> Bool {
            if records.isEmpty { return true }
            try await database.write { database in
                let row = try database.cachedStatement(
                    sql: "delete from hub_records where \(Self.isKey) and version <= coalesce(?, x'')")
                let date = try database.cachedStatement(sql: "delete from hub_removals where \(Self.isKey)")
                for record in records {
                    let hub = record.key.hub.rawValue
                    let part = record.key.part.rawValue
                    let child = record.key.child.rawValue
                    try row.execute(arguments: [hub, part, child, Data(record.version)])
                    if database.changesCount > 0 { try date.execute(arguments: [hub, part, child]) }
                }
            }
            return true
        }

        /// Returns the records that exist, in the order of `keys`.
        public func read(_ keys: [StoredRecord.Key]) async throws -> [StoredRecord] {
            try await database.read { database in
                let statement = try database.cachedStatement(
                    sql: "select version, value from hub_records where hub = ? and part = ? and child = ?")
                return try keys.compactMap { key in
                    let row = try Row.fetchOne(
                        statement, arguments: [key.hub.rawValue, key.part.rawValue, key.child.rawValue])
                    return row.map { StoredRecord(key: key, row: $0) }
                }
            }
        }

        /// Lists a page of child records, which ends early once its values reach 4 MiB.
        public func children(of hub: HubID, after last: ChildID?, limit: Int) async throws -> [StoredRecord] {
            try await list(.child, of: hub, after: last, limit: limit)
        }

        /// Lists a page of states, which ends early once its values reach 4 MiB.
        public func states(of hub: HubID, after last: ChildID?, limit: Int) async throws -> [StoredRecord] {
            try await list(.state, of: hub, after: last, limit: limit)
        }

        private func list(
            _ part: StoredRecord.Part, of hub: HubID, after last: ChildID?, limit: Int
        ) async throws -> [StoredRecord] {
            try await database.read { database in
                let rows = try Row.fetchCursor(
                    database,
                    sql: """
                        select child, version, value from hub_records
                        where hub = ? and part = ? and child > ? order by child limit ?
                        """,
                    arguments: [hub.rawValue, part.rawValue, last?.rawValue ?? "", limit])
                var page = [StoredRecord]()
                var bytes = 0
                while bytes < Limits.storeBatchBytes, let row = try rows.next() {
                    let key = StoredRecord.Key(hub: hub, part: part, child: ChildID(row["child"] as String))
                    let record = StoredRecord(key: key, row: row)
                    page.append(record)
                    bytes += record.value.count
                }
                return page
            }
        }
    }

    extension StoredRecord {
        fileprivate init(key: Key, row: Row) {
            self.init(key: key, version: Array(row["version"] as Data), value: Array(row["value"] as Data))
        }
    }
#endif
