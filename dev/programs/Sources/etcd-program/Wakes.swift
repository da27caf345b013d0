// SPDX-License-Identifier: Apache-2.0

#if Postgres
    internal import Foundation
    internal import HubPostgres
    internal import ProcessHub
    internal import TestPostgres

    /// Times the saves of 16 processes while eight other nodes claim and release theirs, each up to 100 times a second.
    enum Wakes {
        static func run() async throws {
            let server = try await PostgresServer(fast: false)
            defer { server.end() }
            var leases: [any OwnershipLease] = []
            for node in 0..<8 {
                let authority = PostgresAuthority.postgres(server.address(), leaseTime: .seconds(600))
                leases.append(try await authority.lease(for: "h", in: "", to: "n-\(node)"))
            }
            try await server.execute(slowCommits)
            _ = try await leases[0].claim((0..<16).map { claim("owned-\($0)") })
            let store = PostgresStore.postgres(server.address())
            for _ in 0..<3 {
                let quiet = try await percentile(of: "owned", in: store, beside: [])
                let busy = try await percentile(of: "owned", in: store, beside: leases)
                let locked = try await percentile(of: "unowned", in: store, beside: leases)
                EtcdProgram.say("p99 of saves: \(quiet) alone, \(busy) beside wakes, \(locked) under the hub's lock")
            }
        }

        /// Each commit takes 2 ms longer, as with a standby in another zone.
        private static let slowCommits = """
            create function late() returns trigger language plpgsql as $$ begin perform pg_sleep(0.002); return null; end $$;
            create constraint trigger late after insert or delete on process_hub_owners
            initially deferred for each row execute function late();
            create constraint trigger late after update on process_hub_records
            initially deferred for each row when (new.child like '%-0') execute function late()
            """

        private static func claim(_ child: ChildID) -> OwnershipClaim {
            let time = UInt64(Date.now.timeIntervalSince1970 * 1_000) << 16
            let bytes = [time, 1].flatMap { withUnsafeBytes(of: $0.bigEndian, Array.init) }
            return OwnershipClaim(child: child, epoch: Epoch(bytes: bytes) ?? .none, predecessor: nil)
        }

        private static func percentile(of name: String, in store: PostgresStore, beside leases: [any OwnershipLease])
            async throws -> String
        {
            let records = (0..<16).map {
                StoredRecord(
                    key: .init(hub: "h", part: .state, child: "\(name)-\($0)"), version: claim("").epoch.bytes,
                    value: [1])
            }
            let end = ContinuousClock.now + .seconds(5)
            return try await withThrowingDiscardingTaskGroup { group in
                for (number, lease) in leases.enumerated() {
                    group.addTask {
                        while .now < end {
                            let claims = [claim("woken-\(number)")]
                            if try await lease.claim(claims) == [.granted] { try await lease.release(claims) }
                            try await Task.sleep(for: .milliseconds(10))
                        }
                    }
                }
                var times: [Duration] = []
                repeat {
                    times.append(try await ContinuousClock().measure { _ = try await store.write(records) })
                } while .now < end
                return String(format: "%.1f ms", times.sorted()[times.count * 99 / 100] / .milliseconds(1))
            }
        }
    }
#endif
