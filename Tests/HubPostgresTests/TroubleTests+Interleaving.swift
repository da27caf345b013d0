// SPDX-License-Identifier: Apache-2.0

#if Postgres
    import Dispatch
    import HubCore
    import HubStores
    import HubTesting
    import ProcessHub
    import TestPostgres
    import TestSupport
    import Testing

    @testable import HubPostgres

    // MARK: - Writes and grants in flight

    extension TroubleTests {
        private final class OneConnection: PostgresDriver, @unchecked Sendable {  // Only `queue` uses the connection.
            private let queue = DispatchQueue(label: "session")
            private let connection: Connection

            init(_ address: String) throws {
                connection = try Connection(to: ConnectionString(address))
                connection.allowsTransactions = true
            }

            func rows(of statement: String, _ parameters: [PostgresParameter]) async throws -> [[[UInt8]]] {
                let request = Request(statement, parameters)
                return try await request.rows {
                    queue.async {
                        request.answer(Result { try self.connection.rows(of: request, timeLimit: .seconds(60)) })
                    }
                }
            }
        }

        /// A node whose transaction stays open until the test commits it.
        private struct Session {
            let driver: OneConnection
            let store: PostgresStore
            let lease: any OwnershipLease

            init(_ name: NodeName, at address: String) async throws {
                driver = try OneConnection(address)
                store = PostgresStore(driver)
                lease = try await PostgresAuthority(driver, leaseTime: .seconds(600)).lease(for: "h", in: "", to: name)
            }

            func run(_ statement: String) async throws { _ = try await driver.rows(of: statement, []) }

            func claim(_ child: ChildID, _ time: UInt64, after: UInt64? = nil) async throws {
                let claim = OwnershipClaim(child: child, epoch: epoch(time), predecessor: after.map(epoch))
                #expect(try await lease.claim([claim]) == [.granted])
            }

            func release(_ child: ChildID, _ time: UInt64) async throws {
                try await lease.release([OwnershipClaim(child: child, epoch: epoch(time), predecessor: nil)])
            }
        }

        private func sessions(_ route: Route) async throws -> (Session, Session) {
            let address = try await address(route)
            return (try await Session("a", at: address), try await Session("b", at: address))
        }

        private func untilOneWaits() async throws {
            try await until { try database.execute("select count(*) from pg_locks where not granted") == "1" }
        }

        @Test(
            "a save and the wake and sleep of another process do not wait for each other", .live, arguments: Route.all)
        func apart(route: Route) async throws {
            let (a, b) = try await sessions(route)
            try await a.claim("x", 1)
            for (open, time) in [(a, UInt64(10)), (b, 20)] {
                try await open.run("begin")
                #expect(try await a.store.write([record]).isEmpty)
                try await b.claim("y", time)
                try await b.release("y", time)
                #expect(try await a.store.write([record, PostgresTests.state("stopped", 1, [])]).isEmpty)
                try await open.run("commit")
            }
        }

        @Test("a grant waits for a write in flight, with or without an earlier owner", .live, arguments: Route.all)
        func writeFirst(route: Route) async throws {
            let (a, b) = try await sessions(route)
            try await a.claim("owned", 1)
            try await b.claim("released", 1)
            for child in ["owned", "unowned", "released"] as [ChildID] {
                let record = PostgresTests.state(child, 1)
                try await a.run("begin")
                #expect(try await a.store.write([record]).isEmpty)
                let successor = Task {
                    if child == "released" { try await b.release(child, 1) }
                    try await b.claim(child, 2, after: 1)
                    return try await b.store.read([record.key])
                }
                try await untilOneWaits()
                try await a.run("commit")
                #expect(try await successor.value == [record])
            }
        }

        @Test("a write waits for a grant in flight without holding a row, and is refused", .live, arguments: Route.all)
        func grantFirst(route: Route) async throws {
            let (a, b) = try await sessions(route)
            try await a.claim("owned", 1)
            for child in ["owned", "unowned"] as [ChildID] {
                let other: ChildID = "beside \(child)"
                try await a.claim(other, 1)
                try await b.run("begin")
                try await b.claim(child, 2, after: 1)
                async let refused = a.store.write([other, child].map { PostgresTests.state($0, 1) })
                try await untilOneWaits()
                try await b.claim(other, 2, after: 1)
                try await b.run("commit")
                #expect(try await refused.count == 2)
            }
        }

        @Test(
            "the functions of 1.0.0 are revised under a write in flight, by a role that may, and keep their version",
            .live)
        func revision() async throws {
            try database.execute(Schema.upgrade)
            let user = "u\(database.name)"
            try database.execute(
                """
                create role \(user) login password '\(PostgresServer.password)';
                grant select, insert, update, delete on all tables in schema public to \(user)
                """)
            let a = try await Session("a", at: database.server.address(of: database.name, user: user))
            let versions = "select min(version), max(version) from process_hub_schema"
            try await a.claim("x", 1)
            #expect(try await a.store.delete([record]))
            #expect(try database.execute(versions) == "1|1")
            try await a.run("begin")
            #expect(try await a.store.write([record]).isEmpty)
            let b = try await Session("b", at: database.address)
            #expect(try database.execute(versions) == "-1|1")
            async let granted: Void = b.claim("x", 2, after: 1)
            try await untilOneWaits()
            try await a.run("commit")
            try await granted
            #expect(try await a.store.write([record]) == [record.key])
        }
    }

    // MARK: - Slow records

    extension TroubleTests {
        @Test("states that exceed the statement timeout only together are all saved", .live, arguments: Route.all)
        func slowTogether(route: Route) async throws {
            try await withTestCluster(nodes: 1) { [address = try await address(route)] in
                $0.processes = [Tally.self]
                $0.store = .postgres(address)
            } body: { cluster in
                var all: [Tally] = []
                for number in 0..<12 { all.append(try await cluster.hub.start(Tally.self, id: "t-\(number)")) }
                // The timeout comes with the third state of a statement, however busy the machine is.
                try database.execute(
                    """
                    create function slow() returns trigger language plpgsql as $$ begin
                        perform pg_sleep(0.02);
                        if set_config('test.states', concat(current_setting('test.states', true), 'x'), true) = 'xxx' then
                            raise query_canceled;
                        end if;
                        return new;
                    end $$;
                    create trigger slow before insert on process_hub_records
                    for each row when (new.part = 'state') execute function slow()
                    """)
                await withDiscardingTaskGroup { group in
                    for tally in all { group.addTask { _ = try? await tally.add() } }
                }
                for tally in all { try await until { (try? await tally.count) == 1 } }
            }
        }
    }
#endif
