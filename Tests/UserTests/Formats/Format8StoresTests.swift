// SPDX-License-Identifier: Apache-2.0

import TestSupport
import Testing

@Suite("Format 8 in SQLite and etcd", .live)
struct Format8StoresTests {
    private let kept = KeptStores("Format8/Others")

    @Test("SQLite keeps its entities, keys, timers, sends, activities and dead letters", .needs(.sqliteTrait))
    func sqlite() async throws { try await kept.sqlite(Format4Tests.check) }

    @Test("etcd keeps its entities, keys, timers, sends, activities and dead letters", .needs(.etcd))
    func etcd() async throws { try await kept.etcd(Format4Tests.check) }
}
