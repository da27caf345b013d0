// SPDX-License-Identifier: Apache-2.0

#if Postgres
    import Distributed
    import HubCore
    import HubTesting
    import ProcessHub
    import TestPostgres
    import TestSupport
    import Testing

    @testable import HubPostgres

    distributed actor Manuscript: Entity {
        var state = ""

        distributed func add(_ count: Int) { state += String(repeating: "x", count: count) }
    }

    // What administrators do to the hub's tables.
    extension PostgresTests {
        private func refusal(of sql: String, as role: String, in database: TestDatabase) async -> String {
            let driver = LibpqDriver(database.address)
            return await failure { try await driver.rows(of: "do $$ begin set local role \(role); \(sql); end $$", []) }
        }

        @Test(
            "a role that is locked out of the records gets nothing from default privileges", .live,
            arguments: [(3, false), (4, false), (4, true)])
        func defaultPrivileges(format: Int, byRowSecurity: Bool) async throws {
            let database = try await TestDatabase()
            let (web, reports) = ("w\(database.name)", "r\(database.name)")
            try await database.execute(
                """
                create role \(web); create role \(reports);
                alter default privileges in schema public grant all on tables to \(web);
                """)
            try await database.load(format: format)
            try await database.execute(
                """
                \(byRowSecurity ? "alter table process_hub_records enable row level security" : "revoke all on process_hub_records from \(web)");
                \(format > 3 ? "grant select on process_hub_entities to \(reports)" : "")
                """)
            _ = try await PostgresStore.postgres(database.address).write([Self.state("Parcel:a", 1)])
            #expect(await refusal(of: "perform from process_hub_entities", as: web, in: database).contains("denied"))
            #expect(
                await refusal(of: "delete from process_hub_entities", as: "hub", in: database).contains("read-only"))
            let entry = await refusal(of: "insert into process_hub_entries values (1, '')", as: web, in: database)
            #expect(entry.contains(byRowSecurity ? "row-level security" : "denied"))
            if format > 3 {
                let parcels = "set role \(reports); select key from process_hub_entities where kind = 'Parcel'"
                #expect(try await database.execute(parcels) == "a")
            }
        }

        @Test("saves and queries go on through a renamed schema and truncated tables", .live)
        func renamedAndTruncated() async throws {
            let database = try await TestDatabase()
            try await database.execute(
                #"create schema one; alter database \#(database.name) set search_path = "The other", one"#)
            try await withTestCluster(nodes: 1) { [address = database.address] in
                $0.processes = [OldParcel.self]
                $0.store = .postgres(address)
            } body: { cluster in
                let query = cluster.hub.query(OldParcel.self).where(\.city == "Oslo").deadline(.seconds(120))
                try await cluster.hub[OldParcel.self, "a"].put(Parcel(city: "Oslo"))
                try await eventually("the index is built") {
                    let index = "indexrelid = to_regclass('process_hub_records_layouts')"
                    return try await database.execute("select indisvalid from pg_index where \(index)") == "t"
                }
                try await database.execute(#"alter schema one rename to "The other""#)
                try await cluster.hub[OldParcel.self, "b"].put(Parcel(city: "Oslo"))
                // It commits only when the query waits for it.
                let locks = """
                    pg_locks where relation = 'process_hub_entries'::regclass
                    and database = (select oid from pg_database where datname = current_database())
                    """
                async let truncated = database.execute(
                    """
                    truncate process_hub_entries;
                    do $$ begin
                        while not exists (select from \(locks) and not granted) loop perform pg_sleep(0.01); end loop;
                    end $$
                    """)
                try await eventually {
                    try await database.execute("select granted from \(locks) and mode = 'AccessExclusiveLock'") == "t"
                }
                #expect(try await query.keys().items == ["a", "b"])
                _ = try await truncated
            }
            _ = try await Self.lease("a", at: database.address)
            #expect(
                try await database.execute("delete from process_hub_leases; select revoked from process_hub_leases")
                    == "t")
            for tables in ["process_hub_records", "process_hub_records, process_hub_entries"] {
                let left = "begin; truncate \(tables); select count(*) from process_hub_entries"
                #expect(try await database.execute(left) == "0")
            }
        }

        @Test("the last saves of entities with differences make the server compile no trigger", .live)
        func triggerAtShutdown() async throws {
            let database = try await TestDatabase()
            try await database.execute(
                """
                \(SchemaScript.text())
                alter database \(database.name) set jit = on;
                create table compiled (is_compiled boolean);
                create function audit() returns trigger language plpgsql as $$ begin
                    insert into compiled
                    select current_setting('jit')::boolean and not current_setting('enable_seqscan')::boolean;
                    return null;
                end $$;
                create trigger audit after insert or update or delete on process_hub_records
                for each row execute function audit()
                """)
            let chunks = "select count(*) from process_hub_records where position('journal' in hub) > 0"
            try await withTestCluster(nodes: 1) { [address = database.address] in
                ($0.processes, $0.store) = ([Manuscript.self], .postgres(address))
            } body: { cluster in
                try await eventually { cluster.hub.isFullyDeployed }
                for key in ["a", "b", "c"] {
                    for count in [30_000, 1, 1, 1, 1, 1, 1] { try await cluster.hub[Manuscript.self, key].add(count) }
                }
                #expect(try await database.execute(chunks) == "3")
                try await cluster.restartAll()
                #expect(try await database.execute(chunks) == "0")
            }
            #expect(try await database.execute("select bool_or(is_compiled) from compiled") == "f")
        }

        @Test("a node whose role may not make or revise the tables refuses to start", .live, arguments: [nil, 2, 7])
        func refusedStart(format: Int?) async throws {
            let database = try await TestDatabase()
            if let format { try await database.load(format: format) }
            let address = try await database.addModestRole()
            for isAuthority in [false, true] {
                let node = Node(name: "a")
                _ = try Hub("h", on: node) {
                    if isAuthority { $0.authority = .postgres(address) } else { $0.store = .postgres(address) }
                }
                let error = await #expect(throws: HubError.self) { try await node.run() }
                #expect(error?.code == .invalidConfiguration && error?.message.contains("`phub schema`") == true)
            }
            try await database.execute(
                SchemaScript.text() + (format == nil ? "grant all on all tables in schema public to public" : ""))
            #expect(try await PostgresStore.postgres(address).write([Self.state("x", 1)]).isEmpty)
        }

        @Test("every release's tables get the functions and triggers of new ones", .live, arguments: 2...8)
        func sameSchema(format: Int) async throws {
            func catalog(of database: TestDatabase) async throws -> String {
                try await database.execute(
                    """
                    select md5(pg_get_functiondef(oid)) || proname from pg_proc
                    where proname like 'process_hub_%' and proname not like 'process_hub_write%'
                    union all select pg_get_triggerdef(oid) from pg_trigger
                    union all select version::text from process_hub_schema order by 1
                    """)
            }
            let (old, new) = (try await TestDatabase(), try await TestDatabase())
            try await old.load(format: format)
            for database in [old, new] { try await database.execute(SchemaScript.text()) }
            #expect(try await catalog(of: old) == catalog(of: new))
        }

        @Test("new tables have all that a node of 1.6 calls or looks for", .live)
        func rollback() async throws {
            // 1.6 calls `process_hub_write…` only if it lacks `process_hub_put`.
            let sought = """
                select concat(oid::regprocedure, pg_get_function_result(oid), position('_fenced' in prosrc) > 0)
                from pg_proc where proname like 'process_hub_%' and proname not like 'process_hub_write%'
                union all select version::text from process_hub_schema order by 1
                """
            let (old, new) = (try await TestDatabase(), try await TestDatabase())
            try await old.load(format: 8)
            _ = try await PostgresStore.postgres(new.address).write([Self.state("x", 1)])
            #expect(try await old.execute(sought) == new.execute(sought))
            // And the tables of 1.6 need no revision.
            #expect(try await PostgresStore.postgres(old.addModestRole()).write([Self.state("x", 1)]).isEmpty)
        }

        @Test("revisions that logical replication has only recorded do not count", .live, arguments: [4, 5])
        func recordedRevisions(format: Int) async throws {
            let database = try await TestDatabase()
            try await database.load(format: format)
            try await database.execute(
                "insert into process_hub_schema values (-4), (-5), (-6) on conflict do nothing")
            let store = PostgresStore.postgres(try await database.addModestRole())
            #expect(await failure { try await store.write([Self.state("x", 1)]) }.contains("phub schema"))
            try await database.execute(SchemaScript.text(isForSubscriber: true))
            #expect(try await store.write([Self.state("x", 1)]).isEmpty)
        }

        @Test("the script writes no row on a subscriber, can be repeated, and refuses a later release's tables", .live)
        func script() async throws {
            let database = try await TestDatabase()
            try await database.load(format: 2)
            let rows = "select count(*) from process_hub_schema"
            #expect(try await database.execute(SchemaScript.text(isForSubscriber: true) + rows) == "1")
            for _ in 0..<2 { #expect(try await database.execute(SchemaScript.text() + rows) == "7") }
            try await database.execute("insert into process_hub_schema values (-99)")
            let driver = LibpqDriver(database.address)
            #expect(await failure { try await driver.rows(of: SchemaScript.text(), []) }.contains("a later release"))
            #expect(try await PostgresStore(driver).write([Self.state("x", 1)]).isEmpty)
        }
    }
#endif
