// SPDX-License-Identifier: Apache-2.0

internal import HubCore
internal import HubStores
internal import HubWire
internal import Logging

/// Tells renames from other changes of a release. Each node stores the *shapes* of its release, which are the properties
/// of each entity's state, and loads those of earlier releases.
///
/// - A wake needs them to tell a dropped property from a renamed one.
/// - A kind without a stored shape is new. It may be a renamed type if there are *orphans*: stored entities of a kind
///   that this release neither runs nor ignores. Then its entities do not wake, and its shape is not stored, so that the
///   next start checks again. A kind that has once passed is never refused, and so a rollback is not.
struct ReleaseShapes: HubPart {
    let parts: HubParts
    let inquiries: StoreInquiries
    let listing: ProcessListing
    let ignoredKinds: Set<ProcessKind>
    /// Opens when the first attempt to store this release's shapes has ended.
    private let isRecorded = Latch()

    private var pages: StorePages? { storage.map { StorePages(store: $0.store, hub: id, deadlines: calls.deadlines) } }

    var shapes: [StateShape] { kinds.compactMap { calls.kinds.plan(of: $0)?.entity?.shape } }

    func start() {
        let releases = environment.releases
        guard !shapes.isEmpty else {
            for latch in [releases.isLoaded, releases.hasCheckedKinds, isRecorded] { latch.open() }
            return
        }
        parts.runUntilEnd { [epoch = calls.mintEpoch()] in await exchangeShapes(startedAt: epoch) }
    }

    /// Waits briefly for this release's shapes to be stored, so that they are recorded even if the node leaves at once.
    func untilRecorded() async {
        if storage != nil { _ = await isRecorded.wait(atMost: Limits.promptProbe) }
    }

    /// Loads the shapes of other releases, and stores those of this one. With a shared store, one read and one write are
    /// enough. Otherwise the node keeps asking new members for theirs, so that the shapes spread.
    private func exchangeShapes(startedAt epoch: Epoch) async {
        let releases = environment.releases
        var unwritten: [StoredState] = []
        var hasRead = pages == nil
        var asked = Set<Incarnation>()
        var timeout = Self.timeout.lowerBound
        var patience = Limits.kindCheck.lowerBound
        while !Task.isCancelled {
            if !hasRead, let stored = try? await pages?.shapes() {
                releases.add(stored)
                // ProcessHub 1.6 has recorded no first starts.
                unwritten = releases.records.filter { !stored.contains($0) }
                hasRead = true
            }
            if releases.kinds.isSuperset(of: shapes.map(\.kind)) { releases.hasCheckedKinds.open() }
            var hasHeard = storage?.isShared == true
            if !hasHeard, (try? await whenInformed()) != nil {
                asked.formIntersection(members.map(\.incarnation))
                let others = members.filter { $0.name != calls.name && !asked.contains($0.incarnation) }
                let answers = await shapes(of: others.shuffled().prefix(Limits.releaseRound.members), within: timeout)
                asked.formUnion(answers.keys)
                for records in answers.values { unwritten += releases.add(records) }
                timeout = others.isEmpty ? Self.timeout.lowerBound : Backoff.pause(after: timeout, in: Self.timeout)
                if !others.isEmpty, timeout < Limits.historyWait { continue }
                hasHeard = others.isEmpty || !asked.isEmpty
            }
            var accepted: [StateShape]?
            if hasRead, hasHeard, !releases.isLoaded.isOpen {
                // A member that leaves meanwhile never answers, so the first attempts are short.
                accepted = try? await calls.deadlines.within(patience) { try await checkNewKinds() }?.get()
                patience = min(patience * 2, Limits.kindCheck.upperBound)
            }
            unwritten += releases.start(accepted ?? [], at: epoch)
            if (try? await write(shapes: unwritten)) != nil { unwritten = [] }
            if accepted != nil { for latch in [releases.isLoaded, releases.hasCheckedKinds] { latch.open() } }
            isRecorded.open()
            if storage?.isShared == true, releases.isLoaded.isOpen, unwritten.isEmpty { return }
            try? await Task.sleep(for: Limits.releaseRound.pause)
        }
    }

    /// The range of timeouts for asking members. It starts short, because wakes may wait for the first answers.
    private static let timeout = (Limits.promptProbe / 2)...Limits.storeAnswer

    /// - Returns: the shapes of each member that has answered.
    private func shapes(of members: some Sequence<Member>, within time: Duration) async -> [Incarnation: [StoredState]]
    {
        await members.concurrentMap { member in
            let answer = await calls.deadlines.within(time) {
                try await inquiries.ask(member.name, StoreInquiry(.shapes))
            }
            return (member.incarnation, try? answer?.get())
        }.reduce(into: [:]) { $0[$1.0] = $1.1 }
    }

    private func write(shapes: [StoredState]) async throws {
        guard let pages, !shapes.isEmpty else { return }
        // A store may refuse a request that has the same key twice.
        let newest = Dictionary(shapes.map { ($0.child, $0) }) { _, later in later }.values
        let records = newest.map { shape in
            let key = StoredRecord.Key(hub: StoredForm.shapes(of: id), part: .child, child: shape.child)
            return StoredRecord(key: key, version: shape.version, value: shape.value)
        }
        _ = try await pages.inTime { try await pages.store.write(records) }
    }
}

// MARK: - Renamed types

extension ReleaseShapes {
    /// A sentence for each kind that this node refuses.
    var refusedKinds: [String] { kinds.sorted().compactMap(environment.releases.refusal(of:)) }

    /// Refuses the new kinds if the hub has orphans.
    ///
    /// - Returns: the shapes of the kinds that are not refused.
    private func checkNewKinds() async throws -> [StateShape] {
        let releases = environment.releases
        let new = Set(shapes.map(\.kind)).subtracting(releases.kinds).subtracting([.job, .backfill])
        if new.isEmpty { return shapes }
        // A store of an early version has entities without their shapes.
        let stored = releases.kinds.union((try? await pages?.prefixes()) ?? [])
        for orphan in stored.subtracting(kinds).subtracting(ignoredKinds).sorted() where !orphan.isSystem {
            guard try await hasEntities(of: orphan) else { continue }
            for kind in new {
                if try await hasEntities(of: kind) { continue }
                let why =
                    "hub \(id) has entities of the kind \(orphan), which this release lacks, so the new kind "
                    + "\(kind) is refused: \(orphan.fixForOrphans)"
                releases.refuse(kind, because: why.escaped)
                logger.error("\(why.escaped)")
            }
            break
        }
        return shapes.filter { releases.refusal(of: $0.kind) == nil }
    }

    private func hasEntities(of kind: ProcessKind) async throws(HubError) -> Bool {
        if storage == nil { return try await !listing.awakeEntities(of: kind).isEmpty }
        var last: ChildID?
        repeat {
            let page = try await listing.storedEntities(of: kind, after: last)
            let found = page.all.flatMap(\.records).compactMap { try? $0.copy()?.child?.kind }
            // The prefix may belong to other processes whose ids have a colon too.
            if !found.isEmpty { return found.contains(kind) }
            last = page.next
        } while last != nil
        return false
    }
}

extension ProcessKind {
    var fixForOrphans: String {
        "if its type was renamed, give that `static var kind: ProcessKind { \"\(self)\" }`; otherwise add the kind to "
            + "the hub's ignoredKinds"
    }
}
