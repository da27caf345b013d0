// SPDX-License-Identifier: Apache-2.0

#if Postgres
    import Distributed
    import HubPostgres
    import ProcessHub
    import Synchronization
    import TestSupport
    import Testing

    /// Holds all statements back while it is told so.
    private final class SilentDriver: PostgresDriver {
        let isSilent = Atomic(false)
        private let driver: LibpqDriver

        init(_ address: String) { driver = LibpqDriver(address) }

        func rows(of statement: String, _ parameters: [PostgresParameter]) async throws -> [[[UInt8]]] {
            while isSilent.load(ordering: .relaxed) { try await Task.sleep(for: .milliseconds(20)) }
            return try await driver.rows(of: statement, parameters)
        }
    }

    distributed actor Latecomer: Entity {
        /// Ends after the first wake has given up, and before the store's time limit.
        static var startDeadline: Duration { .seconds(11) }
        var state = 0

        distributed func add(_ amount: Int) { state += amount }
    }

    extension PostgresTests {
        @Test("callers of a running and of a waking entity are told that the store does not answer", .live)
        func silentStore() async throws {
            let driver = SilentDriver(try await TestDatabase().address)
            let node = Node(name: "a")
            let hub = try Hub("shop", on: node) {
                $0.processes = [Till.self]
                $0.store = .postgres(driver)
            }
            @Sendable func fault(of key: String) async -> String {
                await failure {
                    try await withCallDeadline(.milliseconds(200)) { try await hub[Till.self, key].add(1) }
                }
            }
            try await node.run {
                try await eventually { (try? await hub[Till.self, "running"].add(1)) != nil }
                driver.isSilent.store(true, ordering: .relaxed)
                defer { driver.isSilent.store(false, ordering: .relaxed) }
                for key in ["running", "waking"] {
                    try await eventually {
                        let text = await fault(of: key)
                        // After a stall, the store's own time limit may have passed.
                        return text.contains("the store does not answer") || text.hasPrefix("notStored")
                    }
                }
            }
        }

        @Test("a start that waits for the store until its deadline blames no initializer", .live, .needs(.fullRun))
        func silentStart() async throws {
            let driver = SilentDriver(try await TestDatabase().address)
            let node = Node(name: "a")
            let hub = try Hub("shop", on: node) {
                $0.processes = [Latecomer.self]
                $0.store = .postgres(driver)
            }
            try await node.run {
                try await eventually { (try? await hub[Latecomer.self, "running"].add(1)) != nil }
                driver.isSilent.store(true, ordering: .relaxed)
                defer { driver.isSilent.store(false, ordering: .relaxed) }
                try await eventually {
                    let text = await failure { try await hub[Latecomer.self, "waking"].add(1) }
                    #expect(!text.contains("initializer"))
                    return text.hasPrefix("notStored")
                }
            }
        }
    }
#endif
