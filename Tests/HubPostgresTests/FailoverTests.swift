// SPDX-License-Identifier: Apache-2.0

#if Postgres
    import Foundation
    import HubCore
    import HubStores
    import TestPostgres
    import TestSupport
    import Testing

    @testable import HubPostgres

    @Suite("A new primary", .needs(.postgres))
    struct FailoverTests {
        private static let port = "select convert_to(current_setting('port'), 'UTF8')"

        private func address(_ ports: Int...) -> String {
            "postgresql://hub:\(PostgresServer.password)@\(ports.map { "127.0.0.1:\($0)" }.joined(separator: ","))/postgres"
        }

        private func set(_ server: PostgresServer, readOnly value: String) async throws {
            try await server.execute("alter system set default_transaction_read_only = \(value)")
            try await server.execute("select pg_reload_conf()")
            try await eventually { try await server.execute("show transaction_read_only") == value }
        }

        private func promote(_ standby: PostgresServer) async throws {
            try await standby.start()
            try await standby.promote()
        }

        @Test("a statement to a silent server moves to its successor", .live)
        func silent() async throws {
            let old = try await PostgresServer()
            defer { old.end() }
            let new = try await PostgresServer(copying: old)
            defer { new.end() }
            let driver = LibpqDriver(
                address(old.port, new.port) + "?connect_timeout=2", connections: 1,
                timeLimit: .seconds(600))
            try await eventually { (try? await driver.rows(of: Self.port, [])) != nil }
            await old.send(SIGSTOP)
            try await promote(new)
            let expected = [[Array("\(new.port)".utf8)]]
            // On a stalled machine, connecting may fail. Only the time limit must not be what ends the wait.
            #expect(await !failure { try await driver.rows(of: Self.port, []) }.contains("silent for 600"))
            try await eventually { (try? await driver.rows(of: Self.port, [])) == expected }
        }

        @Test("a slow statement on the primary runs once, to its end", .live)
        func slow() async throws {
            let server = try await PostgresServer()
            defer { server.end() }
            try await server.execute("create sequence runs")
            let driver = LibpqDriver(server.address() + "?connect_timeout=600", timeLimit: .seconds(600))
            _ = try await driver.rows(of: "do $$ begin perform nextval('runs'); perform pg_sleep(2); end $$", [])
            #expect(try await server.execute("select last_value from runs") == "1")
        }

        @Test("no read is answered by a former primary that keeps its sessions", .live)
        func readable() async throws {
            let old = try await PostgresServer()
            defer { old.end() }
            let new = try await PostgresServer(copying: old)
            defer { new.end() }
            func driver(_ address: String) -> LibpqDriver {
                LibpqDriver(address + "?connect_timeout=600", connections: 1, timeLimit: .seconds(600))
            }
            let record = PostgresTests.state("x", 1)
            let both = address(old.port, new.port)
            let stores = (0..<3).map { _ in PostgresStore(driver(both)) }
            let onlyOld = address(PostgresServer.pooler == nil ? old.port : try await old.startPooler())
            let stranded = PostgresStore(driver(onlyOld))
            for store in stores + [stranded] {
                for _ in 0...PostgresLimits.usesToPrepare { #expect(try await store.read([record.key]).isEmpty) }
            }
            let lease = try await PostgresAuthority(driver(both)).lease(for: "h", in: "", to: "a")

            try await set(old, readOnly: "on")
            try await promote(new)
            let child = StoredRecord(key: .init(hub: "h", part: .child, child: "x"), version: [1], value: [1])
            _ = try await PostgresStore(driver(both)).write([record, child])
            _ = try await PostgresAuthority(driver(both), leaseTime: .seconds(600)).lease(for: "h", in: "", to: "b")

            #expect(try await stores[0].read([record.key]) == [record])
            #expect(try await stores[1].states(of: "h", after: nil, limit: 9) == [record])
            #expect(try await stores[2].children(of: "h", after: nil, limit: 9) == [child])
            #expect(try await lease.notes(leaving: nil)["b"] != nil)
            #expect(await failure { try await stranded.read([record.key]) }.contains("read-only"))
        }

        @Test(
            "the host that answered comes first, with its address and its port",
            arguments: [
                (["host": "a,b,c", "port": "2"], ["host=b,c,a"]),
                (["host": "b,b", "port": "1,2"], ["host=b,b", "port=2,1"]),
                (["host": "a,b", "hostaddr": "x,y", "port": ","], ["host=b,a", "hostaddr=y,x", "port=,"]),
                (["hostaddr": "a,b"], ["hostaddr=b,a"]), (["host": "b"], []), ([:], []),
            ])
        func order(options: [String: String], settings: [String]) {
            #expect(HostList(options, startingAt: "b", port: "2").settings.map { "\($0)=\($1)" } == settings)
        }
    }
#endif
