// SPDX-License-Identifier: Apache-2.0

import Foundation
import HubCore
import HubStores
import HubWire
import TestSupport
import Testing

@testable import ProcessHub

/// Reads the records of the kept directory that no public API shows. `Format7Tests` opens it with a hub.
@Suite("The records of format 7", .live)
struct Format7RecordTests {
    private static let kept = URL(filePath: #filePath).deletingLastPathComponent()
        .appending(path: "../../UserTests/Formats/Format7/directory").standardized

    private func record(_ key: StoreKey) async throws -> StoredState {
        let folder = FileManager.default.temporaryDirectory.appending(path: "kept-\(UUID().uuidString)")
        try FileManager.default.copyItem(at: Self.kept, to: folder)
        defer { try? FileManager.default.removeItem(at: folder) }
        let records = try await DirectoryStore(folder.path).read([StoredRecord.Key(key, of: "chronicles")])
        return StoredState(try #require(records.first))
    }

    private func state(of child: ChildID) async throws -> HandedState {
        let stored = try await record(.state(child))
        let copy = try StoredForm.copy(from: stored.value, version: stored.version, at: 0)
        return try #require(copy).state
    }

    @Test("the search of an earlier release does not count, because it has left removed data")
    func search() async throws {
        let search = StoredForm.timerEntrySearch(in: try await record(.hub(StoredForm.timerEntrySearchKey)))
        let seen = StoredForm.time(in: try await record(.hub(StoredForm.earlierReleaseKey)))
        #expect(seen != nil)
        #expect(TimerEntrySearch.step(after: search, earlierReleaseSeen: seen, at: 0) == .read(.init(began: 0)))
    }

    @Test("a job keeps its runs")
    func jobRuns() async throws {
        let events = try FramedStateContents(await state(of: ChildID(entity: "audit", of: .job))).systemState.events
        try #require(events.count == 1)
        let run = try ValueDecoder().decode(JobStatus.Run.self, from: events[0].bytes)
        #expect(run.result == .succeeded && run.node == "a" && run.began <= run.ended)
    }

    @Test("only a state with an activity has the digest of its work")
    func workDigest() async throws {
        #expect(try await state(of: "errand:milk").workDigest != nil)
        #expect(try await state(of: "till:t0").workDigest == nil)
    }
}
