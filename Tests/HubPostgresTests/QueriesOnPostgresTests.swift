// SPDX-License-Identifier: Apache-2.0

#if Postgres
    import Distributed
    import HubPostgres
    import HubTesting
    import ProcessHub
    import TestPostgres
    import TestSupport
    import Testing

    @testable import HubCore

    struct Parcel: Codable, Sendable {
        var city = ""
        var stops: [Int] = []
    }

    distributed actor OldParcel: Entity {
        static var kind: ProcessKind { "Parcel" }
        static var fields: [Field<Parcel>] { [Field("city", \.city)] }
        var state = Parcel()
        distributed func put(_ parcel: Parcel) { state = parcel }
    }

    distributed actor NewParcel: Entity {
        static var kind: ProcessKind { "Parcel" }
        static var fields: [Field<Parcel>] { [Field("stops", \.stops)] }
        var state = Parcel()
    }

    distributed actor Crate: Entity {
        /// The highest number is the least.
        struct Rank: RawRepresentable, Codable, Hashable, Comparable {
            let rawValue: Int
            static func < (one: Self, other: Self) -> Bool { one.rawValue > other.rawValue }
        }
        struct State: Codable { var city = "", size = Rank(rawValue: 0), rank = Rank(rawValue: 0) }

        static var fields: [Field<State>] { [Field("city", \.city), Field("size", \.size), Field("rank", \.rank)] }
        var state = State()
        distributed func put(_ new: State) { state = new }
    }

    distributed actor Letter: Entity {
        struct Mail: RawRepresentable, Codable, Hashable {
            let rawValue: String
            static func == (one: Self, other: Self) -> Bool { one.rawValue.lowercased() == other.rawValue.lowercased() }
            func hash(into hasher: inout Hasher) { hasher.combine(rawValue.lowercased()) }
        }
        struct State: Codable { var city = "", mail = Mail(rawValue: "") }

        static var fields: [Field<State>] { [Field("city", \.city), Field("mail", \.mail)] }
        var state = State()
        distributed func put(_ city: String, _ mail: String) { state = State(city: city, mail: Mail(rawValue: mail)) }
    }

    extension PostgresTests {
        private func copying(_ child: String, times: Int) -> String {
            """
            insert into process_hub_records (cluster, hub, part, child, version, value, layout, entries)
            select cluster, hub, part, child || convert_to('-' || n, 'UTF8'), version, value, layout, entries
            from process_hub_records, generate_series(1, \(times)) n where (part, child) = ('state', '\(child)')
            """
        }

        @Test("a page is in order although its large states change while it is read", .live)
        func changingLargeStates() async throws {
            let database = try await TestDatabase()
            try await withTestCluster(nodes: 1) { [address = database.address] in
                $0.processes = [OldParcel.self]
                $0.store = .postgres(address)
            } body: { cluster in
                let hub = cluster.hub
                let stops = Array(repeating: 1, count: 2 * Limits.readInWriteBytes)
                try await withThrowingTaskGroup(of: Void.self) { group in
                    for writer in 0..<3 {
                        group.addTask {
                            for round in 0..<20 {
                                let parcel = Parcel(city: "\((round * 7 + writer * 3) % 10)", stops: stops)
                                try await hub[OldParcel.self, "\(writer)"].put(parcel)
                            }
                        }
                    }
                    for _ in 0..<20 {
                        let page = try await hub.query(OldParcel.self).sorted(by: \.city).states()
                        let cities = page.items.map(\.state.city)
                        #expect(cities == cities.sorted())
                    }
                    try await group.waitForAll()
                }
            }
        }

        @Test("values with their own equality are no gaps", .live)
        func ownEquality() async throws {
            let database = try await TestDatabase()
            try await withTestCluster(nodes: 1) { [address = database.address] in
                $0.processes = [Letter.self]
                $0.store = .postgres(address)
            } body: { cluster in
                for mail in ["ada", "Ada", "Bob"] { try await cluster.hub[Letter.self, mail].put("Kiel", mail) }
                try await cluster.hub[Letter.self, "far"].put("Oslo", "Ada")
                try await database.execute(copying("Letter:far", times: 10_001))
                let all = cluster.hub.query(Letter.self).deadline(.seconds(120))
                let ada = Letter.Mail(rawValue: "ada")
                #expect(try await all.where(\.city == "Kiel").where(\.mail == ada).keys().items == ["Ada", "ada"])
                #expect(try await all.where(\.city == "Kiel").where(\.mail != ada).count() == 1)
            }
        }

        @Test("a search for each value misses no entity that changes, and may read more of one value", .live)
        func splitSearches() async throws {
            let database = try await TestDatabase()
            try await withTestCluster(nodes: 1) { [address = database.address] in
                $0.processes = [Crate.self]
                $0.store = .postgres(address)
            } body: { cluster in
                let sorted = cluster.hub.query(Crate.self).sorted(by: \.size).deadline(.seconds(120))
                let crate = cluster.hub[Crate.self, "0"]
                try await crate.put(.init(city: "Kiel"))
                let changes = Task {
                    for turn in 0..<100 { try await crate.put(.init(size: .init(rawValue: turn % 2))) }
                }
                for _ in 0..<50 { #expect(try await sorted.keys().items == ["0"]) }
                try await changes.value

                let long = String(repeating: "x", count: 300)
                for size in 1...30 {
                    try await cluster.hub[Crate.self, "\(size)"].put(.init(city: long, size: .init(rawValue: size)))
                }
                try await database.execute(copying("Crate:30", times: 400))
                #expect(try await sorted.where(\.city != long).keys().items == ["0"])

                let cursor = try #require(try await sorted.limit(1).keys().next)
                let edited = QueryCursor(rawValue: cursor.rawValue.replacing("3030", with: "3031"))
                #expect(await failure { try await sorted.keys(after: edited) }.contains("the cursor"))
            }
        }

        @Test("the entries of 1.2 decide no query, so a large kind says that it is being indexed", .live)
        func formerEntries() async throws {
            let database = try await TestDatabase()
            try await withTestCluster(nodes: 1) { [address = database.address] in
                $0.processes = [Crate.self]
                $0.store = .postgres(address)
            } body: { cluster in
                try await cluster.hub[Crate.self, "new"].put(.init(city: "Kiel", size: .init(rawValue: 9)))
                let shapes = try #require(cluster.hub.fields(of: Crate.kind))
                let tags = ([[]] + shapes.map { [$0] }).map {
                    String(decoding: FieldSet.tag(Crate.kind, $0), as: UTF8.self)
                }
                // These states cannot be read, so they are never filled in.
                try await database.execute(
                    """
                    insert into process_hub_records (cluster, hub, part, child, version, value, layout, entries)
                    select cluster, hub, part, convert_to('Crate:' || n, 'UTF8'), version, 'x',
                        convert_to('\(tags.joined())', 'UTF8'),
                        convert_to('\(tags[0])\(tags[1])sKiel!\(tags[2])p' || lpad(to_hex(n % 3), 16, '0')
                            || '\(tags[3])p' || lpad(to_hex(n), 16, '0'), 'UTF8')
                    from process_hub_records, generate_series(1, 10002) n where (part, child) = ('state', 'Crate:new')
                    """)
                let all = cluster.hub.query(Crate.self).deadline(.seconds(120))
                for query in [all, all.where(\.city == "Kiel"), all.where(\.size <= Crate.Rank(rawValue: 1))] {
                    let error = await #expect(throws: HubError.self) { try await query.count() }
                    #expect(error?.code == .overloaded && error?.message.contains("filling in") == true)
                }
                #expect(await failure { try await all.sorted(by: \.size).limit(2).keys() }.contains("filling in"))
            }
        }

        @Test("a live list and a large count go on beside any number of unreadable states", .live)
        func manyUnreadable() async throws {
            let database = try await TestDatabase()
            try await withTestCluster(nodes: 1) { [address = database.address] in
                $0.processes = [OldParcel.self]
                $0.store = .postgres(address)
            } body: { cluster in
                try await cluster.hub[OldParcel.self, "a"].put(Parcel(city: "Oslo"))
                try await database.execute(copying("Parcel:a", times: 299))
                let query = cluster.hub.query(OldParcel.self).where(\.city == "Oslo").limit(1).deadline(.seconds(120))
                let rows = try cluster.follow(query.liveStates())
                let count = try cluster.follow(query.liveCount())
                for unreadable in [2, 10_001] {
                    try await database.execute(
                        """
                        insert into process_hub_records (cluster, hub, part, child, version, value)
                        select cluster, hub, part, convert_to('Parcel:' || n, 'UTF8'), version, 'x'
                        from process_hub_records, generate_series(1, \(unreadable)) n
                        where (part, child) = ('state', 'Parcel:a') on conflict do nothing
                        """)
                    let page = try await rows.update()
                    let counted = try await count.update()
                    #expect(page.value?.items.map(\.key) == ["a"] && page.failure?.code == .undecodableResult)
                    #expect(counted.value == 300 && counted.unreadable == unreadable && !counted.isLive)
                    await #expect(throws: HubError.self) { try await query.count() }
                }
                try await database.execute("delete from process_hub_records where value = 'x'")
                #expect(try await count.value() == 300)
            }
        }

        @Test("a new field is filled in beside the old one, and a strange state costs only its own entity", .live)
        func backfill() async throws {
            let database = try await TestDatabase()
            try await withTestCluster(nodes: 1) { [address = database.address] in
                ($0.processes, $0.store) = ([OldParcel.self], .postgres(address))
            } body: { cluster in
                for (key, stops) in ["a": [1], "b": [1, 2], "c": [1], "long": Array(0..<1_001)] {
                    try await cluster.hub[OldParcel.self, key].put(Parcel(city: "Oslo", stops: stops))
                }
                try await cluster.restartAll()
                try await database.execute(
                    "update process_hub_records set value = 'x' where (part, child) = ('state', 'Parcel:c')")
                try await cluster.deploy { [address = database.address] in
                    ($0.processes, $0.store) = ([NewParcel.self], .postgres(address))
                }
                let query = cluster.hub.query(NewParcel.self).where(\.stops, contains: 1)
                #expect(await failure { try await query.keys() }.contains("Parcel:c cannot be read"))
                let filled = "select key from process_hub_entities where fields ? 'stops' order by key"
                try await eventually { try await database.execute(filled) == "a\nb" }
                let page = try await query.allowingGaps().states()
                #expect(page.items.map(\.key) == ["a", "b", "long"] && page.unreadable == 1)
                #expect(try await cluster.hub.allChildren().isEmpty)
                let oslo = "select count(*) from process_hub_entries where position('sOslo!' in entry) > 0"
                #expect(try await database.execute(oslo) == "3")
            }
        }

        @Test("a missing or invalid index is built, and a role that may not do so is told the statement", .live)
        func indexes() async throws {
            let (database, valid) = (
                try await TestDatabase(), "select count(*) from pg_index where indisvalid and indexrelid"
            )
            let owner = PostgresStore.postgres(database.address)
            _ = try await owner.write([Self.state("x", 1)])
            let modest = PostgresStore.postgres(try await database.addModestRole())
            let advice = try #require(try await modest.keepIndexes { _ in })
            #expect(advice.contains("run: create index concurrently if not exists process_hub_records_layouts on"))
            let layouts = "= to_regclass('process_hub_records_layouts')"
            for damage in ["select", "update pg_index set indisvalid = false where indexrelid \(layouts)"] {
                try await database.execute(damage)
                #expect(try await database.execute("\(valid) \(layouts)") == "0")
                #expect(try await owner.keepIndexes { _ in } == nil)
                #expect(try await database.execute("\(valid) \(layouts)") == "1")
            }
            #expect(try await modest.keepIndexes { _ in } == nil)
        }
    }
#endif
