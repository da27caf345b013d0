// SPDX-License-Identifier: Apache-2.0

import Distributed
import HubPostgres
import ProcessHub
import Testing

enum PostgreSQLGuide {
    #if Postgres
        static func tune(_ configuration: inout HubConfiguration) {
            // Doc: UsingPostgreSQL.md
            configuration.store = .postgres("postgresql://shop@db/shop")
            // Doc: end
            // Doc: NeverTwice.md
            configuration.authority = .postgres("postgresql://shop@db/shop")
            // Doc: end
            // Doc: UsingPostgreSQL.md
            let driver = LibpqDriver("postgresql://shop@db/shop", connections: 8, timeLimit: .seconds(60))
            configuration.store = .postgres(driver)
            // Doc: end
        }
    #endif

    /// Stands for the pool of another library.
    struct Pool {
        struct Closed: Error {}
        func run(_ statement: String, binding: [PostgresParameter]) async throws -> [[[UInt8]]] { throw Closed() }
    }

    struct MyDriver: PostgresDriver {
        let pool: Pool

        func rows(of statement: String, _ parameters: [PostgresParameter]) async throws -> [[[UInt8]]] {
            try await pool.run(statement, binding: parameters)
        }
    }
}

@Suite("Guide to PostgreSQL")
struct PostgreSQLGuideTests {
    @Test("a store passes on the errors of a driver of one's own")
    func driver() async {
        let store = PostgresStore(PostgreSQLGuide.MyDriver(pool: .init()))
        await #expect(throws: PostgreSQLGuide.Pool.Closed.self) {
            try await store.children(of: "h", after: nil, limit: 1)
        }
    }
}
