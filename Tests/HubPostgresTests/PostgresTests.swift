// SPDX-License-Identifier: Apache-2.0

#if Postgres
    import Distributed
    import Foundation
    import HubCore
    import HubPostgres
    import HubStores
    import HubTesting
    import ProcessHub
    import TestPostgres
    import TestSupport
    import Testing

    @Suite("PostgreSQL", .needs(.postgres), WithPostgres())
    struct PostgresTests {
        static func state(_ child: ChildID, _ time: UInt64, _ value: [UInt8] = [1]) -> StoredRecord {
            StoredRecord(
                key: .init(hub: "h", part: .state, child: child), version: epoch(time).bytes + [0], value: value)
        }

        static func claims(_ count: Int, _ time: UInt64, after: UInt64? = nil) -> [OwnershipClaim] {
            (0..<count).map { OwnershipClaim(child: "c-\($0)", epoch: epoch(time), predecessor: after.map(epoch)) }
        }

        static func lease(_ node: NodeName, at address: String, seconds: Int = 60) async throws -> any OwnershipLease {
            try await PostgresAuthority.postgres(address, leaseTime: .seconds(seconds)).lease(
                for: "h", in: "", to: node)
        }
    }

    // MARK: - The store

    extension PostgresTests {
        @Test("the store keeps all rules, whatever the database's encoding", .live)
        func rules() async throws {
            let database = try await TestDatabase("encoding 'LATIN1' template template0")
            try await PostgresStore.postgres(database.address).check()
        }

        @Test(
            "store and authority work through PgBouncer in transaction mode", .live,
            .needs(.pgbouncer))
        func pooled() async throws {
            let database = try await TestDatabase()
            let address = database.server.address(of: database.name, port: try await database.server.startPooler())
            try await PostgresStore.postgres(address).check(largestValueBytes: 1 << 20)
            let (a, b) = (try await Self.lease("a", at: address), try await Self.lease("b", at: address))
            #expect(try await a.claim(Self.claims(1, 10)) == [.granted])
            #expect(try await b.claim(Self.claims(1, 20)) != [.granted])
            #expect(try await a.renew() == .seconds(54))
            #expect(try await Self.preparedAfterManyWrites(through: LibpqDriver(address, connections: 1)) == 0)
        }

        private static func preparedAfterManyWrites(through driver: LibpqDriver) async throws -> Int {
            let store = PostgresStore(driver)
            for value in UInt8(1)...20 {
                let record = state("often", 1, [value])
                #expect(try await store.write([record]) == [])
                #expect(try await store.read([record.key]).map(\.value) == [[value]])
            }
            return try await driver.rows(of: "select name from pg_prepared_statements", []).count
        }

        @Test("a direct connection prepares frequent statements, and goes on if its session loses them", .live)
        func prepared() async throws {
            let driver = LibpqDriver(try await TestDatabase().address, connections: 1)
            #expect(try await Self.preparedAfterManyWrites(through: driver) == 2)
            _ = try await driver.rows(of: "discard all", [])
            #expect(try await Self.preparedAfterManyWrites(through: driver) == 0)
        }

        @Test(
            "the server gives a silent connection up when libpq does, unless the role or the address says otherwise",
            .live)
        func keepalives() async throws {
            let database = try await TestDatabase()
            func settings(_ parameters: String = "") async throws -> [String] {
                let statement = "select setting from pg_settings where name like 'tcp%' order by name"
                return try await LibpqDriver(database.address + parameters).rows(of: statement, [])
                    .map { String(decoding: $0[0], as: UTF8.self) }
            }
            // The count, the idle time and the interval. Only Linux has the fourth setting.
            #expect(try await settings().prefix(3) == ["4", "2", "1"])
            #if os(Linux)
                #expect(try await settings().last == "6000")
            #endif
            try await database.execute("alter role hub in database \(database.name) set tcp_keepalives_count = 7")
            let own = "?keepalives_idle=30&options=-ctcp_keepalives_interval%3D5"
            #expect(try await settings(own).prefix(3) == ["7", "30", "5"])
        }

        @Test("names stay text, clusters stay apart, and a batch may name a record twice", .live)
        func names() async throws {
            let store = PostgresStore.postgres(try await TestDatabase().address)
            let (one, other) = (try store.store(for: "one"), try store.store(for: "other"))
            let names: [ChildID] = ["\0", "\u{1}\t", "\"; drop table process_hub_records; --", "$1", "'", "🦀"]
            let records = names.map { Self.state($0, 1) }
            #expect(try await one.write(records).isEmpty)
            #expect(try await one.states(of: "h", after: nil, limit: 100) == records)
            #expect(try await other.read(records.map(\.key)).isEmpty)
            let twice = [Self.state("x", 2, [2]), Self.state("x", 3, [3]), Self.state("x", 1)]
            #expect(try await one.write(twice) == [twice[0].key])
            #expect(try await one.read(twice.map(\.key)) == [twice[1]])
        }

        @Test("a page of large states ends early, and old tombstones are deleted", .live)
        func bounds() async throws {
            let database = try await TestDatabase()
            let store = PostgresStore.postgres(database.address)
            _ = try await store.write((0..<4).map { Self.state("s-\($0)", 1, [UInt8](repeating: 1, count: 3 << 20)) })
            #expect(try await store.states(of: "h", after: nil, limit: 100).count == 2)
            _ = try await store.write([Self.state("s-0", 2, []), Self.state("s-1", 2, [])])
            try await database.execute(
                "update process_hub_records set removed = now() - interval '32 days' where child = 's-0'")
            _ = try await store.write([Self.state("s-2", 2, [])])
            #expect(try await store.states(of: "h", after: nil, limit: 100).map(\.key.child) == ["s-1", "s-2", "s-3"])
        }

        @Test("nodes that start together create the tables once, and those of a later release are refused", .live)
        func tables() async throws {
            let database = try await TestDatabase()
            try await withThrowingDiscardingTaskGroup { [address = database.address] group in
                for number in 0..<6 {
                    group.addTask { _ = try await PostgresStore.postgres(address).write([Self.state("\(number)", 1)]) }
                }
            }
            #expect(try await database.execute("select count(*) from process_hub_records") == "6")
            let modest = PostgresStore.postgres(try await database.addModestRole())
            #expect(try await modest.write([Self.state("x", 1)]).isEmpty)
            try await database.execute("insert into process_hub_schema values (99)")
            let text = await failure { try await PostgresStore.postgres(database.address).write([Self.state("y", 1)]) }
            #expect(text.contains("version 99"))
        }

        @Test("tables that were dropped are created again, but not by a node that has used them", .live)
        func dropped() async throws {
            let database = try await TestDatabase()
            let running = PostgresStore.postgres(database.address)
            _ = try await running.write([Self.state("x", 1)])
            let tables = ["records", "owners", "leases", "floors", "schema"].map { "process_hub_\($0)" }
            try await database.execute("drop table \(tables.joined(separator: ", ")) cascade")
            _ = await failure { try await running.states(of: "h", after: nil, limit: 9) }
            #expect(await failure { try await running.states(of: "h", after: nil, limit: 9) }.contains("are gone"))
            let (store, record) = (PostgresStore.postgres(database.address), Self.state("y", 1))
            _ = try await store.write([record])
            #expect(try await store.states(of: "h", after: nil, limit: 9) == [record])
        }

        @Test("reads wait only a limited time for a lock", .live)
        func lockTimeout() async throws {
            let database = try await TestDatabase()
            let (store, record) = (PostgresStore.postgres(database.address), Self.state("x", 1))
            _ = try await store.write([record])
            // The view shows a read the setting that it runs under.
            try await database.execute(
                """
                alter table process_hub_records rename to kept;
                create view process_hub_records as
                select cluster, hub, part, child, version, convert_to(current_setting('lock_timeout'), 'UTF8') as value
                from kept
                """)
            let seen = try await store.read([record.key]) + store.states(of: "h", after: nil, limit: 1)
            #expect(seen.map { String(decoding: $0.value, as: UTF8.self) } == ["10s", "10s"])
        }

        @Test(
            "a commit waits for a synchronous standby, whatever the role's setting", .live,
            arguments: [("off", "on"), ("local", "on"), ("remote_apply", "remote_apply")])
        func synchronousCommit(setting: String, used: String) async throws {
            let address = try await TestDatabase().address + "?options=-csynchronous_commit%3D\(setting)"
            let driver = LibpqDriver(address)
            _ = try await PostgresStore(driver).write([Self.state("x", 1)])
            let statement = "select convert_to(current_setting('synchronous_commit'), 'UTF8') from process_hub_begin()"
            #expect(try await driver.rows(of: statement, []) == [[Array(used.utf8)]])
        }

        @Test("an isolation level that would break the fence is refused by name", .live)
        func isolation() async throws {
            let options = "?options=-cdefault_transaction_isolation%3Dserializable"
            let store = PostgresStore.postgres(try await TestDatabase().address + options)
            #expect(await failure { try await store.write([Self.state("x", 1)]) }.contains("read committed"))
        }
    }

    // MARK: - Connections

    extension PostgresTests {
        @Test("a wrong password, a missing database and a standby are named, and the password never is", .live)
        func refusals() async throws {
            let server = try #require(WithPostgres.server)
            let cases = [
                (server.address().replacing("sesame", with: "sesame-2"), "password authentication failed"),
                (server.address(of: "nowhere"), "database \"…\" does not exist"),
                (server.address() + "?options=-cdefault_transaction_read_only%3Don", "read-only"),
            ]
            for (address, words) in cases {
                let store = PostgresStore.postgres(address)
                var text = await failure { try await store.children(of: "h", after: nil, limit: 1) }
                #expect(text.contains(words))
                dump(store, to: &text)
                #expect(!text.contains("sesame"))
            }
        }

        @Test(
            "a malformed connection string fails the hub's initializer without showing the password",
            arguments: [
                "", "mysql://u:sesame@127.0.0.1/d", "postgresql://u:sesame%zz@127.0.0.1/d",
                "postgresql://u:a@sesame@127.0.0.1/d", "postgresql://u:sesame/a@127.0.0.1/d", "password=open sesame",
                "postgresql://u:sesame@[::1/d", "postgresql://u:sesame@127.0.0.1/d?colour=red", "password=sesame<NUL>",
                "postgresql://127.0.0.1?password=a@sesame",
            ])
        func malformed(address: String) async {
            // A zero byte in the test's output would make it a binary file.
            let address = address.replacing("<NUL>", with: "\0")
            let store = await failure { try Hub("h", on: Node(name: "a")) { $0.store = .postgres(address) } }
            let authority = await failure { try Hub("h", on: Node(name: "a")) { $0.authority = .postgres(address) } }
            for text in [store, authority] {
                #expect(text.hasPrefix("invalidConfiguration: PostgreSQL's connection string"))
                #expect(!text.contains("sesame"))
            }
        }

        @Test("TLS checks the server's certificate", .live)
        func tls() async throws {
            let server = try #require(WithPostgres.server)
            func encrypted(trusting name: String) async throws -> [[[UInt8]]] {
                let root = WithPostgres.certificates.appending(path: name).path
                return try await LibpqDriver("\(server.address())?sslmode=verify-ca&sslrootcert=\(root)")
                    .rows(of: "select 'y'::bytea from pg_stat_ssl where pid = pg_backend_pid() and ssl", [])
            }
            #expect(try await encrypted(trusting: "ca.pem") == [[Array("y".utf8)]])
            #expect(
                await failure { try await encrypted(trusting: "other-ca.pem") }.contains("certificate verify failed"))
        }

        @Test("a silent server costs the time limit, a cancelled task nothing, and a restarted one no error", .live)
        func outages() async throws {
            let server = try await PostgresServer()
            defer { server.end() }
            let store = PostgresStore(LibpqDriver(server.address(), connections: 1, timeLimit: .seconds(3)))
            let record = Self.state("x", 1)
            try await eventually { (try? await store.write([record])) != nil }
            await server.send(SIGSTOP)
            #expect(await failure { try await store.read([record.key]) }.contains("silent for 3.0 seconds"))
            let task = Task { try await store.read([record.key]) }
            task.cancel()
            await #expect(throws: CancellationError.self) { try await task.value }
            await server.send(SIGCONT)
            try await eventually { (try? await store.read([record.key])) == [record] }
            await server.send(SIGKILL)
            try await server.start()
            #expect(try await store.read([record.key]) == [record])
        }
    }

    // MARK: - The authority

    extension PostgresTests {
        @Test("only one of two leases owns a child until it releases it, and epochs only grow", .live)
        func exclusive() async throws {
            let address = try await TestDatabase().address
            let (a, b) = (try await Self.lease("a", at: address), try await Self.lease("b", at: address))
            #expect(try await a.claim(Self.claims(300, 10)).allSatisfy { $0 == .granted })
            #expect(try await a.claim(Self.claims(1, 10)) == [.granted])
            let answer = try await b.claim(Self.claims(1, 20))[0]
            if case .taken(let time) = answer { #expect(time > .seconds(5)) } else { Issue.record("\(answer)") }
            #expect(try await b.claim(Self.claims(1, 9)) == [.outdated(by: epoch(10))])
            #expect(try await b.claim(Self.claims(1, 20, after: 10)) == [.granted])
            for _ in 0..<2 { try await a.release(Self.claims(300, 10)) }
            #expect(try await a.claim(Self.claims(1, 30)) != [.granted])
            #expect(try await b.claim(Self.claims(2, 10)) == [.outdated(by: epoch(20)), .outdated(by: epoch(10))])
            #expect(try await b.claim(Self.claims(300, 21)).allSatisfy { $0 == .granted })
            #expect(try await b.notes(leaving: "2 1") == ["a": "", "b": "2 1"])
            await b.end()
            #expect(try await b.renew() == nil)
            #expect(try await b.notes(leaving: "2 2") == ["a": ""])
            await #expect(throws: PostgresFailure.self) { try await b.claim(Self.claims(1, 40)) }
            #expect(try await a.claim(Self.claims(300, 30)).allSatisfy { $0 == .granted })
        }

        @Test("a lease expires by the database's clock, and who waits for its children hears of it", .live)
        func expiry() async throws {
            let database = try await TestDatabase()
            let (a, b) = (
                try await Self.lease("a", at: database.address), try await Self.lease("b", at: database.address)
            )
            #expect(try await a.claim(Self.claims(1, 10)) == [.granted])
            let (heard, report) = AsyncStream.makeStream(of: OwnershipChange.self)
            let watch = Task { await b.watch { report.yield($0) } }
            // A time limit on the test would include its wait for other live tests.
            let timeout = Task {
                try await Task.sleep(for: .seconds(60))
                report.finish()
            }
            defer {
                watch.cancel()
                timeout.cancel()
            }
            #expect(try await b.claim(Self.claims(1, 20)) != [.granted])
            try await database.execute("update process_hub_leases set expires = now() where node = 'a'")
            #expect(await heard.first { _ in true } == .released(["c-0"]))
            #expect(try await a.renew() == nil)
            #expect(try await b.claim(Self.claims(1, 20)) == [.granted])
        }

        @Test(
            "a lease that an operator deletes is not renewed, and frees nothing while its node may still serve", .live)
        func revoked() async throws {
            let database = try await TestDatabase()
            let a = try await Self.lease("a", at: database.address)
            #expect(try await a.claim(Self.claims(1, 10)) == [.granted])
            try await database.execute("delete from process_hub_leases")
            #expect(try await Self.lease("b", at: database.address).claim(Self.claims(1, 20)) != [.granted])
            #expect(try await a.renew() == nil)
            #expect(try await Self.lease("a", at: database.address).claim(Self.claims(1, 10)) == [.granted])
        }

        @Test("a state is either read by the next owner or refused, however the write races the grant", .live)
        func fence() async throws {
            let address = try await TestDatabase().address
            let (writer, reader) = (PostgresStore.postgres(address), PostgresStore.postgres(address))
            let lease = try await Self.lease("a", at: address)
            for round in UInt64(1)...150 {
                let old = Self.state("c-0", round, [UInt8(round)])
                async let refused = writer.write([old])
                #expect(try await lease.claim(Self.claims(1, round + 1)) == [.granted])
                let seen = try await reader.read([old.key])
                #expect(try await refused.isEmpty == (seen == [old]))
            }
            #expect(try await writer.write([Self.state("c-0", 150)]).count == 1)
            #expect(try await writer.write([Self.state("c-0", 151)]).isEmpty)
        }

        @Test("synchronous processes keep every reply across the crash of all nodes", .live)
        func cluster() async throws {
            let address = try await TestDatabase().address
            try await withTestCluster(nodes: 2) {
                $0.processes = [Tally.self]
                $0.store = .postgres(address)
                $0.authority = .postgres(address, leaseTime: .seconds(4))
            } body: { cluster in
                let ids: [ChildID] = ["a'b", "\"; --", "🦀"]
                for id in ids { #expect(try await cluster.hub.start(Tally.self, id: id).add() == 1) }
                try await cluster.restartAll(crashing: true)
                for id in ids {
                    try await eventually { (try? await cluster.hub.process(id, as: Tally.self).count) == 1 }
                }
            }
        }
    }
#endif
