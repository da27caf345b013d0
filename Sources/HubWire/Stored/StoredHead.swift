// SPDX-License-Identifier: Apache-2.0

package import HubCore

// How a state with a long journal is stored. The beginning of the journal is in *chunks*, which are records of their
// own. The state's record, its *head*, names those chunks and holds the rest. So a save writes only the new end.

/// Consecutive chunks of a stored journal. Only the instance with this epoch writes them. It alternates between two
/// tags in their names, so that a long-lived instance reuses names and leaves few tombstones.
package struct JournalRun: Equatable, Sendable {
    package let epoch: Epoch
    package let tag: UInt64
    package var count: Int

    package static func start(of child: ChildID) -> String { StoredForm.short(child.rawValue) + "\t" }

    /// The id of a chunk's child, or only the beginning of a long one.
    package static func child(ofChunk name: ChildID) -> (id: String, isCut: Bool) {
        let bytes = name.rawValue.utf8
        let cut = bytes.firstIndex(of: 1)
        let end = cut ?? bytes.lastIndex(of: UInt8(ascii: "\t")) ?? bytes.endIndex
        return (String(decoding: bytes[..<end], as: UTF8.self), cut != nil)
    }

    /// Returns the version below which a chunk is old enough to delete if its child has no stored state.
    ///
    /// - Parameter now: wall-clock milliseconds since 1970.
    package static func strayVersion(at now: UInt64) -> [UInt8] {
        let time = now - min(now, UInt64(Limits.strayChunkAge.components.seconds) * 1000)
        return Epoch(Stamp(time: time << 16, incarnation: Incarnation(rawValue: 0))).bytes
    }

    /// A name that sorts before those of a child's chunks from this epoch on.
    package static func start(of child: ChildID, at epoch: Epoch) -> String {
        start(of: child) + StoredForm.hex(epoch.stamp.time) + StoredForm.hex(epoch.stamp.incarnation.rawValue)
    }

    func prefix(of child: ChildID) -> String { Self.start(of: child, at: epoch) + StoredForm.hex(tag) }

    package func chunks(_ range: Range<Int>, of child: ChildID) -> [ChildID] {
        let prefix = prefix(of: child)
        return range.map { ChildID(prefix + StoredForm.hex(UInt64($0), digits: 6)) }
    }
}

/// The record of a child's state. A long journal has only its end there, and the rest in chunks that were written
/// before.
package struct StoredHead: Sendable {
    package var copy: FoundCopy
    package let runs: [JournalRun]

    /// Decodes a record; an empty value is a tombstone.
    ///
    /// - Parameter now: wall-clock milliseconds since 1970, for the state's age.
    package init?(_ value: [UInt8], version: [UInt8], at now: UInt64) throws(WireFault) {
        guard !value.isEmpty else {
            guard let stop = Epoch(bytes: version.prefix(16)) else { return nil }
            copy = FoundCopy.erased(at: stop.stamp)
            runs = []
            return
        }
        let stored = try StoredForm.copy(from: value)
        copy = stored.copy
        runs = stored.runs
        copy.age = .milliseconds(Int64(clamping: now - min(stored.givenAt, now)))
    }

    /// The state of a record that waits to be written.
    package init?(_ write: StoreWrite, at now: UInt64) throws(WireFault) {
        guard let (copy, time) = write.state else {
            try self.init(write.value, version: write.version, at: now)
            return
        }
        self.init(whole: copy)
        self.copy.age = .milliseconds(Int64(clamping: now - min(time, now)))
    }

    private init(whole copy: FoundCopy) { self.copy = copy; runs = [] }

    package func chunks(of child: ChildID) -> [ChildID] { runs.flatMap { $0.chunks(0..<$0.count, of: child) } }

    /// Returns the full state, joined from its chunks and this head.
    ///
    /// - Parameter chunks: their values, one after another.
    /// - Returns: `nil` if the chunks are not those that this head was written for.
    package func joined(to chunks: [UInt8]) -> FoundCopy? {
        let start = HandedState(bytes: chunks, stateVersion: HandedState.framedVersion, mailbox: copy.state.mailbox)
        guard start.position == copy.state.continues, let state = copy.state.joined(to: start),
            (try? FramedStateForm.read(state, nil)) != nil
        else { return nil }
        var whole = copy
        whole.state = state
        return whole
    }
}

/// A search for the chunks that earlier instances of a child have left behind, as when they were killed while writing.
package struct ChunkSweep: Equatable, Sendable {
    /// List the chunks after this name.
    package private(set) var last: ChildID
    /// How many to list. A page comes with its values, and most sweeps find only the chunks of other children.
    package private(set) var limit = 1
    private let child: ChildID
    /// The name at which the search ends. From there on, chunks belong to the current instance or a later one.
    private let end: ChildID
    private let version: [UInt8]
    private let kept: [JournalRun]
    /// How often the store had lost writes when the sweep began. If it loses more, the deletions are dropped.
    private let storeLossCount: UInt16

    /// - Parameter head: the state that has replaced all before it.
    init(
        of child: ChildID, from first: Epoch, head: (epoch: Epoch, version: [UInt8]), keeping kept: [JournalRun],
        storeLossCount: UInt16 = 0
    ) {
        self.child = child
        self.storeLossCount = storeLossCount
        last = ChildID(JournalRun.start(of: child, at: first))
        end = ChildID(JournalRun.start(of: child, at: head.epoch))
        version = head.version
        self.kept = kept
    }

    /// Takes a page of listed chunks.
    ///
    /// - Returns: the tombstones to write, and whether to list another page.
    package mutating func read(_ page: [StoredState]) -> (tombstones: [StoreWrite], goesOn: Bool) {
        let ranges = kept.filter { $0.count > 0 }.compactMap { run in
            run.chunks(run.count - 1..<run.count, of: child).first.map { ChildID(run.prefix(of: child))...$0 }
        }
        let unused = page.filter { chunk in
            chunk.child < end && !chunk.value.isEmpty && !ranges.contains { $0.contains(chunk.child) }
        }
        if let name = page.last?.child { last = ranges.first { $0.contains(name) }?.upperBound ?? name }
        limit = min(limit * 2, Limits.sweptChunks)
        let tombstones = unused.map { StoreWrite(deleting: $0.child, version: version, storeLossCount: storeLossCount) }
        return (tombstones, !page.isEmpty && last < end)
    }
}

extension StoreWrite {
    init(deleting chunk: ChildID, version: [UInt8], storeLossCount: UInt16) {
        self.init(.chunk(chunk), version: version, value: [])
        self.storeLossCount = storeLossCount
    }
}
