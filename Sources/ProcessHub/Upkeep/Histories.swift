// SPDX-License-Identifier: Apache-2.0

internal import HubCore
internal import HubStores
internal import HubWire
internal import Logging
internal import Synchronization

/// Connects a hub to its entities' *histories*, the logs of their past states: checks that the store supports them,
/// reads a past state, and periodically deletes what has expired. `HistoryForm.swift` describes the records.
final class Histories: HubPart {
    let parts: HubParts
    private let inquiries: StoreInquiries

    init(_ parts: HubParts, _ inquiries: StoreInquiries) { (self.parts, self.inquiries) = (parts, inquiries) }

    /// Throws if a kind keeps a history that the store cannot write atomically with its states.
    static func check(_ plans: [KindPlan], in store: (any HubStore)?) throws(HubError) {
        guard !(store is any Committing), let kind = plans.filter({ $0.entity?.history != nil }).map(\.kind).min()
        else {
            return
        }
        let why =
            "\(kind) keeps a history, which needs a store that commits several records at once: use PostgreSQL, a "
            + "directory on a single node, or `store: .shared` in a test"
        throw HubError(.invalidConfiguration, why, outcome: .notExecuted)
    }

    /// Gives the hub's entities their ``HistoryHost``, if some kind keeps a history.
    func keep(under release: String) {
        guard storage != nil, kinds.contains(where: { calls.kinds.plan(of: $0)?.entity?.history != nil }) else {
            return
        }
        let histories: @Sendable () throws -> Histories = { [weak self] in
            guard let self else { throw CancellationError() }
            return self
        }
        let reading = HistoryHost.Reading { child, time in
            try await histories().state(of: child, asOf: time)
        } wasStopped: { child, time in
            try await histories().read { try await $0.stop(of: child, since: time) != nil }
        } lastTime: { child in
            try await histories().read { try await $0.lastTime(of: child) }
        }
        let host = HistoryHost(release: release, reading) { [weak self] child in
            self?.driver.inspect { $0.origin(ofStop: child) }.flatMap(CallOrigin.init(text:))
        }
        _ = environment.history.storeIfNil(host)
    }

    private static let noHistories =
        "with directories, only the node that hosts the entities has their histories: ask that node"

    /// Whether this node's store gets every entry. Of several nodes with directories, only the one that hosts does.
    var areWhole: Bool {
        if storage?.isShared == true { return true }
        let hosts = members.contains { $0.name == calls.name && $0.traits.weight > 0 }
        return handler.fitness.misconfiguration == nil
            && (members.count <= 1 || (hosts && environment.history.load() != nil))
    }

    /// Access to the stored histories; `nil` if the store cannot keep any.
    var stored: StoredHistory? {
        guard let storage, storage.store is any Committing else { return nil }
        return StoredHistory(storage: storage) { journal, child in
            await self.pastStateReader(of: child.entityName?.kind)?.apply(journal, of: child)
        }
    }

    /// Runs `body` on the stored histories, and turns the store's errors into a ``HubError``.
    func read<Value>(_ body: (StoredHistory) async throws -> Value) async throws(HubError) -> Value {
        guard let stored, areWhole else {
            let why = stored == nil ? "hub \(id) has no store for histories" : Self.noHistories
            throw HubError(.invalidConfiguration, why, outcome: .notExecuted)
        }
        do {
            return try await body(stored)
        } catch {
            let code: HubError.Code = Task.isCancelled ? .cancelled : .notStored
            throw error as? HubError ?? HubError(code, "the history cannot be read: \(error)", outcome: .notExecuted)
        }
    }

    /// How long the child's kind keeps its history; `nil` if it keeps none.
    private func historyTime(of child: ChildID) -> Duration? {
        child.entityName.flatMap { calls.kinds.plan(of: $0.kind) }?.entity?.history
    }

    /// The time at which the child's history begins. Older entries have expired, although they may not be deleted yet.
    func beginning(of child: ChildID) -> UInt64 {
        historyTime(of: child).map { UInt64(clamping: calls.wall - $0.wholeNanoseconds) } ?? 0
    }

    /// The entity's state at a past time. If the entity was stopped then, this is its state before that stop.
    private func state(of child: ChildID, asOf time: UInt64) async throws -> PastState {
        let (last, next) = try await read { try await $0.steps(of: child, around: time) }
        var found = last.flatMap { $0.change.isStop ? $0.before : $0.after }
        // The last entry before `time` may have expired and been deleted. The next entry's `before` is then the state.
        if last == nil, let next, let previous = next.previous, previous.time <= time, previous.digest != 0 {
            found = next.before
        }
        guard let found, time >= beginning(of: child) else {
            throw StateJSON.fault("the history of \(child) has no state of that time")
        }
        // Unless `time` is in the entry's own millisecond, check that no unrecorded change (a *gap*) follows the entry.
        guard let last, last.change.time / 1_000_000 < time / 1_000_000 else { return found }
        let reader = pastStateReader(of: child.entityName?.kind)
        let isInGap = if let next { next.followsGap } else { await reader?.endsInGap(after: last) == true }
        guard isInGap else { return found }
        throw StateJSON.fault(
            "that time is in a gap of the history of \(child); the entry before the gap is \(last.change.time)")
    }

    func start() { parts.runUntilEnd { await self.sweepRepeatedly() } }

    /// Deletes expired history periodically. With a shared store, only the first member that is not draining does so.
    private func sweepRepeatedly() async {
        var pause = HistorySweep.pause(afterWorkingFor: .zero)
        while stored != nil, (try? await Task.sleep(for: pause)) != nil {
            let sweeper = storage?.isShared == true ? members.first { $0.service != .draining }?.name : calls.name
            guard readsIndex, sweeper == calls.name else { continue }
            do {
                let time = try await sweep()
                pause = HistorySweep.pause(afterWorkingFor: time ?? (calls.kinds.keepHistory ? .zero : nil))
            } catch {
                if Task.isCancelled { return }
                let why = Escaped("\(error)")
                logger.warning(
                    "the deletion of old histories has failed, and goes on later", metadata: ["why": "\(why)"])
            }
        }
    }

    var ownTimes: [HistoryRetention] {
        kinds.compactMap { kind in
            calls.kinds.plan(of: kind)?.entity?.history.map {
                HistoryRetention(kind: kind, nanoseconds: $0.wholeNanoseconds)
            }
        }
    }

    /// The longest retention of each kind on any member. During a deploy, a node with a shorter retention must not
    /// delete what the others keep.
    private func longestHistoryTimes(of members: [Member]) async throws -> [ProcessKind: Duration] {
        var times = ownTimes
        for member in members where member.name != calls.name {
            times += try await inquiries.ask(member.name, StoreInquiry(.historyTimes)).map(HistoryRetention.init(row:))
        }
        let pairs = times.map { ($0.kind, Duration.nanoseconds($0.nanoseconds)) }
        return Dictionary(pairs, uniquingKeysWith: max)
    }

    /// Deletes the *segments*, or runs of history entries, that ``HistorySweep`` finds too old or too many.
    ///
    /// - Returns: the time spent reading the segments' summaries; `nil` if there are none.
    @discardableResult
    func sweep() async throws -> Duration? {
        guard let history = stored else { return nil }
        var rules = HistorySweep()
        var last: ChildID?
        var reading = Duration.zero
        var asked: [Member]?
        var times: [ProcessKind: Duration] = [:]
        while true {
            let began = ContinuousClock.now
            let page = try await history.page(of: SegmentID.summaries, after: last, limit: Limits.storePage)
            reading += began.duration(to: .now)
            guard let end = page.last else { return last == nil ? nil : reading }
            last = end.key.child
            if case let present = members, present != asked {
                times = try await longestHistoryTimes(of: present)
                asked = present
            }
            let wall = calls.wall - calls.context.clocks.dispute.earlier.wholeNanoseconds
            for summary in page.compactMap({ SegmentSummary($0.value) }) {
                let keptFor = summary.id.child.entityName.flatMap { times[$0.kind] }
                var lastEntry: UInt64?
                if rules.needsLastEntry(of: summary, keptFor: keptFor, at: wall) {
                    let newest = try await history.page(of: summary.id.entries, limit: 1).first
                    lastEntry = newest.flatMap { PastChange($0.value) }?.time
                }
                guard rules.cuts(at: summary, keptFor: keptFor, lastEntry: lastEntry, at: wall) else { continue }
                try await history.delete(from: summary.id)
            }
        }
    }
}
