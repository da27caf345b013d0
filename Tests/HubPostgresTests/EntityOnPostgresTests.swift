// SPDX-License-Identifier: Apache-2.0

#if Postgres
    import Distributed
    import HubPostgres
    import HubTesting
    import ProcessHub
    import TestPostgres
    import TestSupport
    import Testing

    distributed actor Till: Entity, Publishing {
        struct Declined: Error, Codable {}
        typealias Event = Int
        static var errors: [any (Error & Codable & Sendable).Type] { [Declined.self] }
        var state = 0

        distributed var sum: Int { state }

        @discardableResult
        distributed func add(_ amount: Int) throws -> Int {
            state += amount
            publish(state)
            if amount < 0 { throw Declined() }
            return state
        }

        /// Passes the sum on, and ends.
        distributed func close(into other: String) async throws {
            try await send(to: context.hub[Till.self, other]) { [state] in try await $0.add(state) }
            context.stop()
        }

        /// Stops itself as an outside caller would, which returns before the stop is saved.
        distributed func remove() async throws { try await context.hub.stop(id.child) }
    }

    // The setup of "Going to production".
    extension PostgresTests {
        private func runTills(hasAuthority: Bool = false, _ body: (TestCluster) async throws -> Void) async throws {
            let address = try await TestDatabase().address
            try await withTestCluster(nodes: 3) {
                $0.processes = [Till.self]
                $0.store = .postgres(address)
                $0.partition = .majority(initialSize: 3)
                if hasAuthority { $0.authority = .postgres(address, leaseTime: .seconds(3)) }
            } body: { cluster in
                try await body(cluster)
            }
        }

        @Test("the check of a release makes no tables, and reads in a read-only session", .live)
        func checkedRelease() async throws {
            let database = try await TestDatabase()
            let address = database.address + "?target_session_attrs=any"
            func check() async throws -> ReleaseReport {
                try await Hub.checkRelease("shop") {
                    ($0.processes, $0.store) = ([Till.self], .postgres(address))
                }
            }
            #expect(await failure(check).contains("no hub has used this database"))
            let node = Node(name: "a")
            let hub = try Hub("shop", on: node) {
                ($0.processes, $0.store) = ([Till.self], .postgres(address))
            }
            try await node.run { _ = try await hub[Till.self, "t"].add(1) }
            try await database.execute("alter database \(database.name) set default_transaction_read_only = on")
            #expect(try await check().kinds.map(\.events) == [1])
        }

        @Test(
            "an entity keeps its state, keys, sends and readers through a crash, a sleep and a stop", .live,
            arguments: [false, true])
        func entities(hasAuthority: Bool) async throws {
            try await runTills(hasAuthority: hasAuthority) { cluster in
                let (till, safe) = (cluster.hub[Till.self, "till"], cluster.hub[Till.self, "safe"])
                let (first, stream) = try await till.subscribe { try await $0.sum }
                var events = stream.makeAsyncIterator()
                #expect(try await withIdempotencyKey("first") { try await till.add(5) } == first + 5)
                await #expect(throws: Till.Declined.self) { try await till.add(-1) }

                try await cluster.crash(try cluster.host(of: "Till:till"))
                try await eventually { (try? await till.sum) != nil }
                #expect(try await withIdempotencyKey("first") { try await till.add(5) } == 5)
                #expect(try await till.add(2) == 7)
                try await cluster.advance(by: .seconds(600))
                #expect(try await cluster.hub.locate("Till:till") == nil)
                #expect(try await till.add(3) == 10)
                for sum in [5, 7, 10] { #expect(try await events.next()?.value == sum) }

                for _ in 0..<2 { try await withIdempotencyKey("last") { try await till.close(into: "safe") } }
                #expect(try await events.next()?.value == nil)
                try await cluster.settle()
                #expect(try await [till.sum, safe.sum] == [0, 10])
            }
        }

        @Test("a node that loses the database hands its entities over, with what it has not saved", .live)
        func steppingAside() async throws {
            try await runTills { cluster in
                let tills = (0..<12).map { cluster.hub[Till.self, "\($0)"] }
                for till in tills { try await till.add(1) }
                let host = try cluster.host(of: "Till:0")
                try await cluster.setStore(.unavailable, on: host)
                let error = await #expect(throws: HubError.self) { try await tills[0].add(1) }
                #expect(error?.outcome == .unknown)

                try await eventually { try cluster.hub(on: host).hasSteppedAside }
                try await cluster.settle()
                #expect(try await cluster.hub.allChildren().allSatisfy { $0.host?.node != host })
                for (place, till) in tills.enumerated() { #expect(try await till.add(1) == (place == 0 ? 3 : 2)) }

                try await cluster.setStore(.working)
                try await eventually { try !cluster.hub(on: host).hasSteppedAside }
                // No node runs it for a moment while it moves back.
                try await eventually { (try? cluster.host(of: "Till:0")) == host }
                #expect(try await tills[0].sum == 3)
                #expect(try cluster.nodes.allSatisfy { try cluster.hub(on: $0).forkedStates().isEmpty })
            }
        }

        @Test("a node that loses the database hands over a stop that it has answered", .live)
        func steppingAsideWithStop() async throws {
            try await runTills { cluster in
                let till = cluster.hub[Till.self, "till"]
                try await till.add(5)
                let host = try cluster.host(of: "Till:till")
                try await cluster.setStore(.unavailable, on: host)
                _ = try? await till.remove()
                try await eventually { try cluster.hub(on: host).hasSteppedAside }
                let other = try cluster.hub(on: try #require(cluster.nodes.first { $0 != host }))
                try await eventually { (try? await other[Till.self, "till"].sum) == 0 }
            }
        }
    }
#endif
