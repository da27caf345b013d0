// SPDX-License-Identifier: Apache-2.0

internal import HubCore

/// What a restore does, in order. It ends each step for all processes before it begins the next, so that no old process
/// meets a restored one, and no restored process acts before the others are there.
package enum RestoreStep: String, CaseIterable, Sendable {
    /// Fail if no member runs the kind of one of the processes.
    case check
    /// Stop the processes that exist.
    case stop
    /// Save their states. Those of sleepers are held: they lack their due times.
    case save
    /// Record those that do not sleep as desired, in the stores only.
    case record
    /// Start all that are recorded. Opening a closed hub does that too.
    case start
    /// Give the dormant states their due times.
    case release
}

/// One restore. It reads its file once for each step, with a few frames in memory at a time.
final class Restore {
    /// A process that is not stopped yet may start one that is, so stops are repeated until they find none.
    private static let stopRounds = 4
    /// How many batches are saved at once, unless they are large.
    private static let overlap = 4

    private let file: BackupFile
    /// `nil` for all hubs in the file.
    private let hub: HubID?
    private let site: any BackupSite
    private let options: RestoreOptions
    private let progress: (BackupProgress) -> Void
    private var (count, fraction) = (0, 0.0)
    /// The hubs with processes that start.
    private var starting: Set<HubID> = []
    private var hasDormant = false
    private let id = UInt64.random(in: 1 ... .max)
    private var closed: [HubID: Closing] = [:]

    init(
        _ file: BackupFile, _ hub: HubID?, _ site: any BackupSite, _ options: RestoreOptions,
        _ progress: @escaping (BackupProgress) -> Void
    ) {
        self.file = file
        self.hub = hub
        self.site = site
        self.options = options
        self.progress = progress
    }

    /// - Returns: how many processes were restored.
    func run() async throws -> Int {
        let hubs = try await check()
        try await close(hubs)
        do {
            try await write(hubs)
            try await open(hubs)
        } catch var error as HubError {
            if count > 0 || options.existing == .overwrite { error.outcome = .unknown }
            throw error
        }
        progress(BackupProgress(processes: count, fraction: 1))
        return count
    }

    /// - Returns: the hubs that the restore changes.
    private func check() async throws -> [HubID] {
        if options.removesOthers, options.existing != .overwrite || options.only != nil {
            let why = "a restore can remove other processes only if it overwrites all of its own"
            throw HubError(.invalidConfiguration, why, outcome: .notExecuted)
        }
        var kinds: [HubID: [ProcessKind: BackupEntry]] = [:]
        let hubs = try await pass(0...0.1) { name, entries in
            for entry in entries {
                try ChildRules.check(entry.child)
                if kinds[name]?[entry.child.kind] == nil { kinds[name, default: [:]][entry.child.kind] = entry.head }
                if entry.child.idle == nil { starting.insert(name) }
                if entry.isDormant { hasDormant = true }
            }
        }
        if let hub, !hubs.contains(hub) {
            throw file.fault("it has no hub \(hub), but \(hubs.map(\.rawValue).joined(separator: ", "))")
        }
        if let only = options.only, kinds.isEmpty { throw file.fault("it has no process \(only)") }
        // Also fails for a hub that is missing or has no store.
        for (name, examples) in kinds.sorted(by: { $0.key < $1.key }) {
            try await take(.check, examples.values.sorted { $0.child.id < $1.child.id }, in: name)
        }
        try await checkVacant(0.1...0.2)
        return options.removesOthers ? hubs.filter { hub == nil || $0 == hub } : kinds.keys.sorted()
    }

    private func checkVacant(_ span: ClosedRange<Double>) async throws {
        guard options.existing == .refuse else { return }
        try await pass(span) { name, entries in
            let taken = try await site.existing(among: entries.map(\.child.id), in: name)
            if let first = taken.first { throw HubError(existing: first, in: name) }
        }
    }

    /// If it fails, nothing is written yet, and the hubs are left as they were found.
    private func close(_ hubs: [HubID]) async throws {
        do {
            for name in hubs {
                closed[name] = try await site.close(name, for: id, options)
                if options.removesOthers, closed[name] == nil { throw HubError(cannotRemoveWith: "the node") }
            }
            // A caller may have started one since the first look.
            try await checkVacant(0.2...0.3)
        } catch {
            let (site, id, own) = (site, id, closed.filter { !$0.value.wasClosed }.map(\.key))
            // A task of its own, because this one may be cancelled.
            await Task { for name in own { _ = try? await site.open(name, after: id) } }.value
            throw error
        }
    }

    private func write(_ hubs: [HubID]) async throws {
        for name in hubs where options.removesOthers {
            var last: ChildID?
            repeat {
                try Task.checkCancellation()
                last = try await site.clear(name, after: last, as: id)
            } while last != nil
        }
        for _ in 0..<Self.stopRounds where options.existing == .overwrite {
            var stopped = 0
            try await pass(0.1...0.3) { stopped += try await take(.stop, $1, in: $0) }
            if stopped == 0 { break }
        }
        try await saveAll()
        if !starting.isEmpty {
            try await pass(0.8...0.9) { try await take(.record, $1.filter { $0.child.idle == nil }, in: $0) }
        }
    }

    private func open(_ hubs: [HubID]) async throws {
        // A member that is not closed wakes a sleeper as soon as that has its due time.
        let isTight = hubs.allSatisfy { closed[$0]?.earlier.isEmpty == true }
        if isTight { try await release() }
        for name in hubs {
            if closed.removeValue(forKey: name) != nil {
                try await site.open(name, after: id)
            } else if starting.contains(name) {
                _ = try await site.restore(.start, [], into: name, options.existing, as: nil)
            }
        }
        if !isTight { try await release() }
    }

    private func claim(on hub: HubID) -> UInt64? { closed[hub] == nil ? nil : id }

    private func release() async throws {
        if hasDormant { try await pass(0.9...1) { try await take(.release, $1.filter(\.isDormant), in: $0) } }
    }

    private func saveAll() async throws {
        var batches: [(hub: HubID, bytes: [UInt8])] = []
        try await pass(0.3...0.8) { hub, entries in
            batches += try BackupEntry.batches(of: entries).map { (hub, $0) }
            let bytes = batches.reduce(0) { $0 + $1.bytes.count }
            guard batches.count >= Self.overlap || bytes >= Limits.storeBatchBytes else { return }
            try await save(batches)
            batches = []
        }
        try await save(batches)
    }

    /// Waits for all of them even if one fails, so that nothing is written after the restore has ended.
    private func save(_ batches: [(hub: HubID, bytes: [UInt8])]) async throws {
        let (site, existing) = (site, options.existing)
        let results = await withThrowingTaskGroup(of: Int.self) { group in
            for (hub, bytes) in batches {
                let claim = claim(on: hub)
                group.addTask { try await site.restore(.save, bytes, into: hub, existing, as: claim) }
            }
            var results: [Result<Int, any Error>] = []
            while let result = await group.nextResult() { results.append(result) }
            return results
        }
        count += results.reduce(0) { $0 + ((try? $1.get()) ?? 0) }
        for case .failure(let error) in results { throw error }
    }

    @discardableResult
    private func take(_ step: RestoreStep, _ entries: [BackupEntry], in hub: HubID) async throws -> Int {
        var count = 0
        for batch in try BackupEntry.batches(of: entries.map(\.head)) {
            count += try await site.restore(step, batch, into: hub, options.existing, as: claim(on: hub))
        }
        return count
    }

    /// Gives `body` the chosen processes of each frame.
    ///
    /// - Returns: the hubs in the file.
    @discardableResult
    private func pass(_ span: ClosedRange<Double>, _ body: (HubID, [BackupEntry]) async throws -> Void) async throws
        -> [HubID]
    {
        var hubs: [HubID] = []
        try await file.rewind()
        while let (frame, payload) = try await file.next() {
            try Task.checkCancellation()
            if frame == .hub {
                hubs.append(HubID(String(decoding: payload, as: UTF8.self)))
                continue
            }
            guard let name = hubs.last, let entries = try? BackupEntry.entries(in: payload) else {
                throw file.fault("it has a process that this release cannot read")
            }
            let chosen = entries.filter {
                options.only == nil || [options.only, options.only?.heir].contains($0.child.id)
            }
            if hub == nil || hub == name, !chosen.isEmpty { try await body(name, chosen) }
            fraction = max(fraction, span.lowerBound + (await file.fraction) * (span.upperBound - span.lowerBound))
            progress(BackupProgress(processes: count, fraction: fraction))
        }
        return hubs
    }
}
