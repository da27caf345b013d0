// SPDX-License-Identifier: Apache-2.0

import Distributed
import HubPostgres
import ProcessHub
import Testing

enum PostgreSQLGuide {
    // Doc: UsingPostgreSQL.md
    distributed actor Invoice: Handover {
        static var saving: CopyPace { .synchronous }
        static var reads: Set<MethodName> { ["count()"] }
        private var lines: [String] = []

        init(_: NoArguments, actorSystem: HubActorSystem) { self.actorSystem = actorSystem }

        distributed func add(_ line: String) { lines.append(line) }
        distributed func count() -> Int { lines.count }

        func prepareHandoverState() -> [String] { lines }
        func alterHandoverState(_ received: [String]) { lines = received }
    }
    // Doc: end

    #if Postgres
        static func hub(on node: Node) throws -> Hub {
            // Doc: UsingPostgreSQL.md
            let hub = try Hub("invoices", on: node) {
                $0.processes = [Invoice.self]
                $0.store = .postgres("postgresql://shop@db/shop")
                $0.partition = .majority(initialSize: 3)
            }
            // Doc: end
            return hub
        }

        static func tune(_ configuration: inout HubConfiguration) {
            // Doc: UsingPostgreSQL.md
            configuration.authority = .postgres("postgresql://shop@db/shop")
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

    // Doc: UsingPostgreSQL.md
    struct MyDriver: PostgresDriver {
        let pool: Pool

        func rows(of statement: String, _ parameters: [PostgresParameter]) async throws -> [[[UInt8]]] {
            try await pool.run(statement, binding: parameters)
        }
    }
    // Doc: end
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
