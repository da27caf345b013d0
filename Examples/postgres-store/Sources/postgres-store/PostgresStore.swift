// SPDX-License-Identifier: Apache-2.0

import HubCore
import HubStores

/// A store that all nodes share. Each function is one SQL statement.
struct PostgresStore: HubStore {
    private let database: Database

    /// - Parameter options: a connection string, such as `host=127.0.0.1 dbname=shop`.
    init(_ options: String) async throws {
        database = Database(options)
        // With the collation "C", names are compared and sorted by their bytes.
        try await database.run {
            // Nodes that create the table at the same moment would collide.
            try $0.query("begin")
            try $0.query("select pg_advisory_xact_lock(hashtext('hub_records'))")
            try $0.query(
                """
                create table if not exists hub_records (
                    hub text collate "C", part text collate "C", child text collate "C",
                    version bytea not null, value bytea not null, primary key (hub, part, child))
                """)
            try $0.query("commit")
        }
    }

    func write(_ records: [StoredRecord]) async throws -> Set<StoredRecord.Key> {
        // Sorted, so that nodes writing the same records cannot deadlock.
        let sorted = records.sorted { ($0.key.hub, $0.key.child) < ($1.key.hub, $1.key.child) }
        return try await database.run { connection in
            try connection.query("begin")
            do {
                let refused = try sorted.filter { record in
                    let written = try connection.query(
                        """
                        insert into hub_records values ($1, $2, $3, $4, $5) on conflict (hub, part, child)
                        do update set version = excluded.version, value = excluded.value
                        where excluded.version >= hub_records.version returning version
                        """, record.key.parameters + [record.version, record.value])
                    return written.isEmpty
                }
                try connection.query("commit")
                return Set(refused.map(\.key))
            } catch {
                _ = try? connection.query("rollback")
                throw error
            }
        }
    }

    func read(_ keys: [StoredRecord.Key]) async throws -> [StoredRecord] {
        try await database.run { connection in
            try keys.flatMap { key in
                try connection.query(
                    "select version, value from hub_records where hub = $1 and part = $2 and child = $3", key.parameters
                ).map { StoredRecord(key: key, version: $0[0], value: $0[1]) }
            }
        }
    }

    func children(of hub: HubID, after last: ChildID?, limit: Int) async throws -> [StoredRecord] {
        try await database.run { connection in
            try connection.query(
                """
                select version, value, child from hub_records
                where hub = $1 and part = 'child' and child > $2 order by child limit \(limit)
                """, [Array(hub.rawValue.utf8), Array((last?.rawValue ?? "").utf8)]
            ).map { row in
                let child = ChildID(String(decoding: row[2], as: UTF8.self))
                return StoredRecord(key: .init(hub: hub, part: .child, child: child), version: row[0], value: row[1])
            }
        }
    }
}

extension StoredRecord.Key {
    fileprivate var parameters: [[UInt8]] { [hub.rawValue, part.rawValue, child.rawValue].map { Array($0.utf8) } }
}
