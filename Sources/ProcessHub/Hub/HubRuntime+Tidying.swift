// SPDX-License-Identifier: Apache-2.0

internal import HubCore
internal import HubStores
internal import HubWire
internal import Logging
internal import Logging
internal import Synchronization

// Keeps the store's index of sleepers in order: deletes the hints that no state needs, and adds those that are missing.

extension HubRuntime {
    func tidyRepeatedly() async {
        var pause = Limits.sweepPause.lowerBound
        while (try? await Task.sleep(for: pause)) != nil {
            if readsIndex { pause = TimerIndex.pause(afterTidyingFor: (try? await tidyIndex()) ?? .zero) }
        }
    }

    /// Deletes the tombstones of earlier releases, and hints that are superseded. It rests as long as it works.
    ///
    /// - Returns: how long it has worked.
    func tidyIndex() async throws -> Duration {
        guard let storage, try await storage.delete([]) else { return .zero }
        var (last, worked, began) = (ChildID?.none, Duration.zero, ContinuousClock.now)
        while let page = try await storage.page(of: StoredForm.hints(of: id), after: last) {
            last = page.last?.key.child
            let tombstones = page.filter(\.value.isEmpty).map {
                StoreWrite(.hint($0.key.child), version: $0.version, value: [])
            }
            let hints = try await superseded(
                among: page.compactMap { StoredForm.hint(in: StoredState($0)).hint }, in: storage)
            _ = try await storage.delete(
                tombstones + hints.map { StoreWrite(StoredForm.key(of: $0), version: $0.version, value: []) })
            let time = began.duration(to: .now)
            try await Task.sleep(for: time)
            (worked, began) = (worked + time, .now)
        }
        return worked
    }

    private func superseded(among hints: [WakeHint], in storage: HubStorage) async throws -> [WakeHint] {
        let (share, wall) = (timerShare, calls.wall)
        // The others are visited soon anyway.
        let own = hints.filter {
            $0.time > WakeHint.time(of: wall.later(by: Limits.tidyPause.lowerBound)) && share.has($0, at: wall)
        }
        var found: [WakeHint] = []
        for first in stride(from: 0, to: own.count, by: Limits.tidiedHints) {
            let part = own[first...].prefix(Limits.tidiedHints)
            let stored = try await storage.storedHeads(of: part.map(\.child)).copies
            found += part.filter { stored[$0.child].map($0.isSuperseded) ?? false }
        }
        return found
    }
}

// MARK: - Missing hints

extension HubRuntime {
    func searchHintsRepeatedly() async {
        while (try? await Task.sleep(for: Limits.sweepPause.lowerBound)) != nil {
            guard readsIndex, let storage, case let members = members else { continue }
            let isDue = state.withLock {
                $0.hintSearch.isDue(on: calls.name, among: members, isShared: storage.isShared, at: Clock.elapsed())
            }
            do {
                if isDue { try await searchHints(in: storage) }
            } catch {
                if Task.isCancelled { return }
                state.withLock { $0.hintSearch.failed(at: Clock.elapsed()) }
                logger.warning(
                    "the search for sleepers that are due has failed, and goes on later",
                    metadata: ["why": "\(Escaped("\(error)"))"])
            }
        }
    }

    /// See ``HintSearch``.
    func searchHints(in storage: HubStorage) async throws {
        let record = try await storage.reader.read([storage.key(.hub(StoredForm.hintSearchKey))]).first
        let recorded = record.flatMap { StoredForm.time(ofHintSearch: $0.version) }
        while HintSearch.isNeeded(after: recorded, at: calls.wall) {
            let began = ContinuousClock.now
            let page = try await storage.records(after: state.withLock { $0.hintSearch.last })
            guard let last = page.last?.key.child else { break }
            try await addHints(for: page, in: storage)
            state.withLock { $0.hintSearch.searched(page.count, upTo: last) }
            try await Task.sleep(for: HintSearch.pause(afterWorkingFor: began.duration(to: .now)))
        }
        let isLarge = state.withLock { $0.hintSearch.ended(at: Clock.elapsed()) }
        if isLarge { storage.writer.write(StoredForm.write(hintSearchAt: calls.wall)) }
    }

    private func addHints(for states: [StoredRecord], in storage: HubStorage) async throws {
        let needed = states.compactMap { record in
            let copy = try? StoredForm.copy(from: record.value, version: record.version, at: Clock.wallMilliseconds())
            return copy.flatMap { StoredForm.hint(for: $0, of: record.key.child) }
        }
        if needed.isEmpty { return }
        let keys = needed.map { storage.key(StoredForm.key(of: $0)) }
        let found = Dictionary(try await storage.reader.read(keys).map { ($0.key, StoredState($0)) }) { $1 }
        let missing = zip(needed, keys).compactMap { HintSearch.repair($0, found: found[$1]) }
        if missing.isEmpty { return }
        let records = missing.map { storage.writer.record(StoredForm.write($0)) }
        _ = try await storage.reader.inTime { try await storage.store.write(records) }
        state.withLock { $0.index.hintsWereAdded() }
    }
}
