// SPDX-License-Identifier: Apache-2.0

#if Postgres
    import Distributed
    import HubPostgres
    import HubTesting
    import Logging
    import ProcessHub
    import TestPostgres
    import TestSupport
    import Testing

    private struct Deal: Codable, Sendable {
        static var fields: [Field<Deal>] {
            [Field("shop", \.shop), Field("isPaid", \.isPaid), Field("price", \.price)]
        }
        var shop = ""
        var isPaid = false
        var price = 0
    }

    private distributed actor PlainDeal: Entity {
        static var kind: ProcessKind { "Deal" }
        static var fields: [Field<Deal>] { Deal.fields }
        var state = Deal()
        distributed func put(_ deal: Deal) { state = deal }
    }

    private distributed actor IndexedDeal: Entity {
        static var kind: ProcessKind { "Deal" }
        static var fields: [Field<Deal>] { Deal.fields }
        static var indexes: [FieldIndex] { [FieldIndex("shop", "isPaid", sortedBy: "price")] }
        var state = Deal()
    }

    @Suite("The choice of an index", .live, .needs(.postgres))
    struct IndexChoiceTests {
        private struct Advice: LogHandler {
            let book: Logbook
            var metadata = Logger.Metadata()
            var logLevel = Logger.Level.warning

            subscript(metadataKey key: String) -> Logger.Metadata.Value? {
                get { metadata[key] }
                set { metadata[key] = newValue }
            }

            func log(event: LogEvent) { if "\(event.message)".hasPrefix("a query") { book.add("\(event.message)") } }
        }

        /// Many are in the north, and many are paid. The few that are both have prices in the middle.
        private static let groups = [
            (key: "a", deal: Deal(shop: "north", isPaid: false, price: 1), copies: 600),
            (key: "b", deal: Deal(shop: "north", isPaid: true, price: 2), copies: 2),
            (key: "c", deal: Deal(shop: "east", isPaid: true, price: 3), copies: 2),
            (key: "d", deal: Deal(shop: "south", isPaid: true, price: 4), copies: 600),
        ]
        private let book = Logbook()

        private func copying(_ key: String, times: Int, as columns: String = "value, layout, entries") -> String {
            """
            insert into process_hub_records (cluster, hub, part, child, version, value, layout, entries)
            select cluster, hub, part, child || convert_to(n::text, 'UTF8'), version, \(columns)
            from process_hub_records, generate_series(1, \(times)) n where (part, child) = ('state', 'Deal:\(key)')
            """
        }

        private func withDeals(_ body: (TestCluster, PostgresServer) async throws -> Void) async throws {
            let server = try await PostgresServer()
            defer { server.end() }
            var options = TestCluster.Options(callDeadline: .seconds(600))
            options.logger = Logger(label: "test") { [book] _ in Advice(book: book) }
            try await withTestCluster(nodes: 1, options: options) { [address = server.address()] in
                $0.processes = [PlainDeal.self]
                $0.store = .postgres(address)
            } body: { cluster in
                for (key, deal, copies) in Self.groups {
                    try await cluster.hub[PlainDeal.self, key].put(deal)
                    try await server.execute(copying(key, times: copies))
                }
                try await body(cluster, server)
            }
        }

        private func deploy(_ kind: any HubProcess.Type, to cluster: TestCluster, on server: PostgresServer)
            async throws
        {
            try await cluster.deploy { [address = server.address()] in
                $0.processes = [kind]
                $0.store = .postgres(address)
            }
        }

        /// Asks with the conditions in both orders, and in both directions.
        private func expect<E: Entity>(_ keys: [String], paidIn shop: String, _ all: Query<E>) async throws
        where E.State == Deal {
            let all = all.deadline(.seconds(120)).limit(10)
            for query in [
                all.where(\.shop == shop).where(\.isPaid == true), all.where(\.isPaid == true).where(\.shop == shop),
            ] {
                #expect(try await query.sorted(by: \.price).keys().items == Array(keys.prefix(10)))
                #expect(
                    try await query.sorted(by: \.price, .descending).keys().items == Array(keys.reversed().prefix(10)))
            }
        }

        @Test("a query with only one plan is logged if it passes over many entries, or reads many states")
        func onePlan() async throws {
            try await withDeals { cluster, server in
                let deals = cluster.hub.query(PlainDeal.self).deadline(.seconds(120)).limit(1)
                let others = deals.where(\.shop != "north")
                #expect(try await others.sorted(by: \.price, .descending).keys().items == ["d99"])
                #expect(book.take().isEmpty)
                for _ in 0..<16 { #expect(try await others.sorted(by: \.price).keys().items == ["c"]) }
                #expect(book.take().map { $0.contains("no index can help") } == [true])

                let long = String(repeating: "x", count: 300)
                try await cluster.hub[PlainDeal.self, "e"].put(Deal(shop: long))
                try await server.execute(copying("e", times: 500))
                #expect(try await deals.where(\.shop == long + "y").count() == 0)
                #expect(book.take().map { $0.contains("only the first 256 bytes of shop") } == [true])
            }
        }

        @Test("a wasteful query is logged once, and stays right while its index is added and rolled back")
        func advice() async throws {
            try await withDeals { cluster, server in
                let plain = cluster.hub.query(PlainDeal.self).deadline(.seconds(120))
                try await expect(["c", "c1", "c2"], paidIn: "east", plain)
                #expect(
                    try await plain.where(\.isPaid == false).sorted(by: \.price).limit(2).keys().items == ["a", "a1"])
                #expect(try await plain.where(\.isPaid == true).where(\.price > 2).count() == 604)
                #expect(book.take().isEmpty)
                try await expect(["b", "b1", "b2"], paidIn: "north", plain)
                try await expect((["d"] + (1...600).map { "d\($0)" }).sorted(), paidIn: "south", plain)
                let line =
                    "a query of Deal by shop, isPaid, sorted by price, reads far more than it returns: "
                    + #"add FieldIndex("shop", "isPaid", sortedBy: "price") to `static var indexes`"#
                #expect(book.take() == [line])

                // Deploys are quicker without the large groups.
                try await server.execute(
                    "delete from process_hub_records where child like 'Deal:a_%' or child like 'Deal:d_%'")
                try await deploy(IndexedDeal.self, to: cluster, on: server)
                try await eventually("the index is filled in") {
                    try await server.execute(
                        "select count(distinct layout), max(length(layout)) from process_hub_records where entries <> ''"
                    ) == "1|72"
                }
                try await expect(["b", "b1", "b2"], paidIn: "north", cluster.hub.query(IndexedDeal.self))

                try await deploy(PlainDeal.self, to: cluster, on: server)
                try await cluster.hub[PlainDeal.self, "b"].put(Deal(shop: "north", isPaid: true, price: 9))
                try await expect(["b1", "b2", "b"], paidIn: "north", cluster.hub.query(PlainDeal.self))
                try await deploy(IndexedDeal.self, to: cluster, on: server)
                try await expect(["b1", "b2", "b"], paidIn: "north", cluster.hub.query(IndexedDeal.self))

                // These states lack only the index's tag. They cannot be read, so they are never filled in.
                try await server.execute(copying("a", times: 3, as: "'x', substring(layout for 60), ''"))
                let query = cluster.hub.query(IndexedDeal.self).where(\.shop == "north").where(\.isPaid == true)
                #expect(try await query.sorted(by: \.price).deadline(.seconds(120)).keys().items == ["b1", "b2", "b"])
            }
        }
    }
#endif
