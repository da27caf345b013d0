// SPDX-License-Identifier: Apache-2.0

import HubTesting
import Synchronization
import TestSupport
import Testing

@testable import ProcessHub

@Suite("LiveLists", .live)
struct LiveListsTests {
    @Test("without a shared store, a run begins again when a member goes, whose answer it may wait for")
    func lostMember() async throws {
        try await withTestCluster(nodes: 2, store: .none) { _ in
        } body: { cluster in
            let lists = try cluster.hub(on: "a").runtime.handler.lists
            let isFirst = Atomic(true)
            let source = ListSource(name: "stuck", subject: ListSubject("k")) { () throws(HubError) in
                if isFirst.exchange(false, ordering: .relaxed) {
                    try? await Task.sleep(for: .seconds(3_600))
                    throw HubError(.cancelled, "it was cancelled", outcome: .notExecuted)
                }
                return ListSource.Result(value: 1, digest: 1, entities: [], unreadable: 0, failure: nil)
            }
            let handle = try lists.follow(source, by: nil)
            try await cluster.leave("b")
            try await eventually { lists.read(at: handle, again: true)?.result?.digest == 1 }
        }
    }
}
