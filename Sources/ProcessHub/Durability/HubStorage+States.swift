// SPDX-License-Identifier: Apache-2.0

internal import HubCore
internal import HubStores
internal import HubWire

// Reads stored states. A long journal is stored as a head and chunks (``StoredHead``), which are joined here. A state
// is *whole* once it has its chunks. A *fault* is the reason why one state cannot be read.
extension HubStorage {
    /// Loads the newest state or tombstone of each child.
    ///
    /// - Throws: the store's error, or a ``Fault`` if one of the states cannot be read.
    func load(_ children: [ChildID]) async throws -> [ChildID: FoundCopy] {
        let (states, faults) = try await load(children, known: [:])
        if let why = faults.values.first { throw Fault(description: why) }
        return states
    }

    /// Loads the newest state or tombstone of each child, and reports unreadable ones separately.
    ///
    /// - Parameter known: the states that the caller has. A stored state whose updates they include may come without
    ///   its chunks. For a damaged one, see ``Lineage/Point/replaces(damaged:turns:)``.
    /// - Returns: the states, and why others cannot be read: they are damaged, or need a later version of the library.
    ///   A process must not start without such a state, because it would overwrite it.
    func load(_ children: [ChildID], known: [ChildID: Lineage.Point], skipsQueue: Bool = false) async throws -> (
        states: [ChildID: FoundCopy], faults: [ChildID: String]
    ) {
        var (heads, faults, _) = try await heads(of: children, known: known, skipsQueue: skipsQueue)
        for (child, head) in heads where !head.runs.isEmpty {
            writer.saw(head, of: child)
            if known[child]?.dominates(head.copy.point) == true { continue }
            if let whole = try await whole(head, of: child) {
                heads[child]?.copy = whole
            } else {
                heads[child] = nil
                if known[child]?.replaces(damaged: head.copy.epoch, turns: head.copy.turns) == true { continue }
                faults[child] = "\(child): its stored journal is damaged"
            }
        }
        return (heads.mapValues(\.copy), faults)
    }

    /// Returns the newest states, queued or stored, without their chunks.
    ///
    /// - Returns: also the records that cannot be decoded, and in `faults` why.
    func heads(of children: [ChildID], known: [ChildID: Lineage.Point] = [:], skipsQueue: Bool = false) async throws
        -> (
            heads: [ChildID: StoredHead], faults: [ChildID: String], undecodable: [StoredState]
        )
    {
        defer { logProblems() }
        var heads = [ChildID: StoredHead]()
        var faults = [ChildID: String]()
        var undecodable = [StoredState]()
        for child in children where !skipsQueue {
            heads[child] = try writer.unwritten(.state(child)).flatMap {
                try StoredHead($0, at: Clock.wallMilliseconds())
            }
        }
        // Another node may have stored a later state than the one queued here.
        let keys = children.filter { isShared || hasSleepers || heads[$0] == nil }.map { key(.state($0)) }
        for record in try await reader.read(keys) {
            let child = record.key.child
            guard heads[child]?.copy.version.lexicographicallyPrecedes(record.version) ?? true else { continue }
            do { heads[child] = try head(in: record) } catch {
                heads[child] = nil
                faults[child] = error.description
            }
            if heads[child] == nil, !record.value.isEmpty {
                let epoch = Epoch(bytes: record.version.prefix(16)) ?? .none
                if faults[child] == nil, known[child]?.replaces(damaged: epoch, turns: nil) == true { continue }
                faults[child] = faults[child] ?? "\(child): its stored state is damaged"
                undecodable.append(StoredState(undecodable: child, version: record.version))
            }
        }
        return (heads, faults, undecodable)
    }

    /// Returns the stored states without their chunks, ignoring queued writes.
    ///
    /// - Returns: also the children whose records the store fails to read.
    func storedHeads(of children: [ChildID]) async throws -> (copies: [ChildID: FoundCopy], unread: Set<ChildID>) {
        var copies: [ChildID: FoundCopy] = [:]
        let found = try await reader.readEach(children.map { key(.state($0)) })
        for record in found.records { copies[record.key.child] = try? head(in: record)?.copy }
        return (copies, Set(found.faults.keys.map(\.child)))
    }

    /// Decodes a record; `nil` if it is damaged.
    ///
    /// - Throws: if only a later version of the library can read it.
    func head(in record: StoredRecord) throws(Fault) -> StoredHead? {
        do {
            return try StoredHead(record.value, version: record.version, at: Clock.wallMilliseconds())
        } catch {
            if error.rule == .laterVersion { throw Fault(description: "\(record.key.child): \(error)") }
            unreadable(record.key, error)
            return nil
        }
    }

    /// Reads a head's chunks and joins them, and starts again if the state is replaced meanwhile.
    ///
    /// - Returns: `nil` if the journal is damaged.
    private func whole(_ first: StoredHead, of child: ChildID) async throws -> FoundCopy? {
        var head = first
        for _ in 0..<Limits.catchUpRounds {
            let names = head.chunks(of: child)
            var bytes: [UInt8] = []
            for start in stride(from: 0, to: names.count, by: Limits.readChunks) where bytes.count <= Limits.stateBytes
            {
                let keys = names[start...].prefix(Limits.readChunks).map { key(.chunk($0)) }
                for chunk in try await reader.read(keys) { bytes += chunk.value }
            }
            if let whole = head.joined(to: bytes) {
                writer.checked(head, of: child, isWhole: true)
                return whole
            }
            // A later write, even of the same state, may have replaced the chunks meanwhile.
            guard let later = try await heads(of: [child]).heads[child],
                later.copy.version != head.copy.version || later.runs != head.runs
            else {
                writer.checked(head, of: child, isWhole: false)
                unreadable(key(.state(child)), Fault(description: "its journal is damaged"))
                return nil
            }
            if later.runs.isEmpty { return later.copy }
            head = later
        }
        throw Fault(description: "\(child): its journal changes faster than it can be read")
    }

    /// The next page of all states, without their chunks. The first page waits for pending writes.
    func records(after last: ChildID?, limit: Int = Limits.storePage) async throws -> [StoredRecord] {
        let page = try await reader.inTime { [self] in
            if last == nil {
                let isWritten = Latch()
                // Wait for the queue but for no particular process, so that one failing record neither ends nor
                // prolongs the wait. No process has the empty name.
                writer.afterWrites(of: [""]) { _ in isWritten.open() }
                _ = await isWritten.waitUnlessCancelled()
            }
            return try await store.states(of: hub, after: last, limit: limit)
        }
        guard page.allSatisfy({ $0.key.child > last ?? "" }) else {
            throw Fault(description: "the store's pages of states are not in order")
        }
        return page
    }

    /// The next page of all states, each of them whole.
    ///
    /// - Parameter withUnreadable: whether a state that cannot be read is returned as its record is. Such a record must
    ///   not be copied to another store. Otherwise a damaged journal is left out, because no store has a use for it.
    func states(after last: ChildID?, withUnreadable: Bool = false) async throws -> [StoredState] {
        var last = last
        while case let page = try await records(after: last), !page.isEmpty {
            let states = try await wholeStates(in: page, withUnreadable: withUnreadable)
            if !states.isEmpty { return states }
            last = page.last?.key.child
        }
        return []
    }

    /// The states that the store has already, each of them whole or as its unreadable record.
    func storedStates(of children: [ChildID]) async throws -> [StoredState] {
        var states: [StoredState] = []
        for record in try await reader.read(children.map { key(.state($0)) }) {
            states += try await wholeStates(in: [record], withUnreadable: true)
        }
        return states
    }

    /// Returns an encoded state with its chunks joined in, or unchanged if it has none or they are damaged.
    ///
    /// - Returns: `nil` if a later state has replaced those chunks.
    func whole(_ value: [UInt8], of child: ChildID) async throws -> [UInt8]? {
        let now = Clock.wallMilliseconds()
        guard StoredForm.mayHaveChunks(value), let head = try? StoredHead(value, version: [], at: now),
            !head.runs.isEmpty, let copy = try await whole(head, of: child)
        else { return value }
        return copy.version == head.copy.version ? try StoredForm.bytes(of: copy, at: now) : nil
    }

    private func wholeStates(in page: [StoredRecord], withUnreadable: Bool) async throws -> [StoredState] {
        var states = [StoredState]()
        var bytes = 0
        for record in page where bytes < Limits.storeBatchBytes {
            let child = record.key.child
            guard StoredForm.mayHaveChunks(record.value),
                let head = withUnreadable ? try? head(in: record) : try head(in: record), !head.runs.isEmpty
            else {
                states.append(StoredState(record))
                continue
            }
            guard let copy = try await whole(head, of: child) else {
                if withUnreadable { states.append(StoredState(record)) }
                continue
            }
            let value = copy.isErased ? [] : try StoredForm.bytes(of: copy, at: Clock.wallMilliseconds())
            states.append(StoredState(child: child, version: copy.version, value: value))
            bytes += value.count
        }
        return states
    }
}
