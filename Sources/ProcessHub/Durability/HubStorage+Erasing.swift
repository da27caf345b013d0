// SPDX-License-Identifier: Apache-2.0

internal import HubCore
internal import HubStores
internal import HubWire

// Helps to erase a process's data for good: checks that no old state is left, and deletes leftover chunks.
//
// A large state is stored as a head, and the chunks that it names (``StoredHead``). A chunk's name is its child's id, a
// tab and hex digits. An id that is too long for that is *cut*: its beginning is followed by the byte 1 and a hash. So
// the id with `~`, or the beginning with the byte 2, sorts after all those chunks, and a listing can skip them.
extension HubStorage {
    func hasState(of child: ChildID, before epoch: Epoch) async throws -> Bool {
        try await reader.read([key(.state(child))]).contains {
            !$0.value.isEmpty && $0.version.lexicographicallyPrecedes(epoch.bytes)
        }
    }

    /// Looks at the next chunk. If a crash has left it behind, deletes its child's unused chunks. They may hold data
    /// that the state has removed since.
    ///
    /// - Returns: the name to go on after; `nil` at the end.
    func tidyChunks(after last: ChildID?) async throws -> ChildID? {
        guard let chunk = try await page(of: StoredForm.chunks(of: hub), after: last, limit: 1)?.first else {
            return nil
        }
        if chunk.value.isEmpty { return chunk.key.child }
        let (id, isCut) = JournalRun.child(ofChunk: chunk.key.child)
        // A cut name does not tell whose chunk it is, so all children with that beginning are tidied.
        guard !isCut else {
            try await deleteUnusedChunks(ofIDsAfter: id)
            return max(chunk.key.child, ChildID(id + "\u{2}"))
        }
        let child = ChildID(id)
        // Without a state, the chunk may belong to a first save in flight.
        if let state = try await reader.read([key(.state(child))]).first, let head = try? head(in: state) {
            let used = head.runs.map { $0.chunks(0..<$0.count, of: child) }
            if let end = used.first(where: { $0.contains(chunk.key.child) })?.last { return end }
            try await deleteUnusedChunks(of: child)
        }
        return max(chunk.key.child, ChildID(JournalRun.start(of: child) + "~"))
    }

    /// Tidies all children whose ids begin with `prefix` and go on.
    private func deleteUnusedChunks(ofIDsAfter prefix: String) async throws {
        var last = ChildID(prefix)
        while true {
            let own = try await records(after: last).prefix { $0.key.child.rawValue.utf8.starts(with: prefix.utf8) }
            guard let end = own.last else { return }
            for state in own where (try? head(in: state)) != nil { try await deleteUnusedChunks(of: state.key.child) }
            last = end.key.child
        }
    }

    /// Deletes the chunks that are older than the child's stored state and not part of it. The node that wrote them
    /// does that too, but later, and not if it crashes.
    func deleteUnusedChunks(of child: ChildID) async throws {
        let prefix = JournalRun.start(of: child)
        guard try await probes.hasRecords(of: StoredForm.chunks(of: hub), startingWith: prefix) else { return }
        let state = try await reader.read([key(.state(child))]).first
        let head = try state.flatMap { try self.head(in: $0) }
        guard head != nil || state?.value.isEmpty != false else {
            throw Fault(description: "\(child): its stored state is damaged")
        }
        // Without a state, only chunks go that are too old to belong to a first save in flight.
        let version = state?.version ?? JournalRun.strayVersion(at: Clock.wallMilliseconds())
        let used = Set(head?.chunks(of: child) ?? [])
        var last = ChildID(prefix)
        while let page = try await page(of: StoredForm.chunks(of: hub), after: last, limit: Limits.sweptChunks) {
            let own = page.filter { $0.key.child.rawValue.utf8.starts(with: prefix.utf8) }
            let tombstones = own.filter { !$0.value.isEmpty && !used.contains($0.key.child) }
                .filter { $0.version.lexicographicallyPrecedes(version) }
                .map { StoreWrite(.chunk($0.key.child), version: version, value: []) }
            if !tombstones.isEmpty {
                try await reader.inTime { try await self.store.remove(tombstones.map(self.writer.record)) }
            }
            guard own.count == page.count, let end = own.last else { return }
            last = end.key.child
        }
    }
}
