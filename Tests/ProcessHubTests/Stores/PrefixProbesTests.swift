// SPDX-License-Identifier: Apache-2.0

import HubCore
import HubStores
import TestSupport
import Testing

@testable import ProcessHub

@Suite("PrefixProbes")
struct PrefixProbesTests {
    @Test("questions that share their listings get the answers that each would get alone")
    func shared() async throws {
        let (store, names) = (MemoryStore(), ["a1", "abc", "b", "d1", "d2", "f9"])
        _ = store.write(
            names.map { StoredRecord(key: .init(hub: "h", part: .child, child: ChildID($0)), version: [1], value: [1]) }
        )
        let probes = PrefixProbes(StoreReader(store, Deadlines()) { _ in })
        let prefixes = ["a", "ab", "abc", "b", "c", "d", "d", "d1", "e", "f", "g"]
        try await withThrowingTaskGroup(of: Void.self) { group in
            for hub: HubID in ["g", "h", "i"] {
                for prefix in Array(repeating: prefixes, count: 5).joined() {
                    group.addTask {
                        let expected = hub == "h" && names.contains { $0.hasPrefix(prefix) && $0 != prefix }
                        let found = try await probes.hasRecords(of: hub, startingWith: prefix)
                        #expect(found == expected)
                    }
                }
            }
            try await group.waitForAll()
        }
    }
}
