// SPDX-License-Identifier: Apache-2.0

internal import HubCore
internal import Synchronization

// On-demand starts, for children that are asleep in a store or are called through an `orStart` reference.

/// The on-demand starts of a hub. Those that are due at the same time share their lookup and their operation.
struct Wakes {
    enum Progress {
        /// The child's specification is being looked up, or it is being started. `origin` is the caller's.
        case isUnderWay(origin: Child?, endSpan: (@Sendable (HubError?) -> Void)?)
        /// The start failed; the error is `nil` if the child is unknown. The failure is cached briefly, but a caller
        /// with an origin may retry an attempt that had none.
        case failed(HubError?, hadOrigin: Bool)
    }

    var all: [ChildID: Progress] = [:]
    var unlooked: [ChildID] = []
    var unstarted: [(child: Child, sleptUnder: Epoch?)] = []
    var hasTask = false

    /// - Returns: `nil` if there is nothing to do, which ends the task.
    mutating func takeRound() -> (unlooked: [ChildID], unstarted: [(child: Child, sleptUnder: Epoch?)])? {
        hasTask = !(unlooked.isEmpty && unstarted.isEmpty)
        defer { (unlooked, unstarted) = ([], []) }
        return hasTask ? (unlooked, unstarted) : nil
    }
}

extension HubRuntime {
    func isKnown(_ child: ChildID) -> Bool { calls.table[ProcessID(hub: id, child: child)] != nil }

    func wakeIfPossible(_ process: ProcessID) -> WakeProgress {
        if isDeclaring(process.child) { return .underWay }
        let origin = process.origin
        guard origin != nil || storage != nil, !isOver else { return .unknown }
        return changeWakes { wakes in
            switch wakes.all[process.child] {
            case .isUnderWay: break
            case .failed(let fault, let hadOrigin) where hadOrigin || origin == nil:
                return fault.map(WakeProgress.failed) ?? .unknown
            case .failed, nil:
                wakes.all[process.child] = .isUnderWay(
                    origin: origin, endSpan: handler.spans?.beginWake(of: process.child))
                wakes.unlooked.append(process.child)
            }
            return .underWay
        }
    }

    /// The work goes on in a task, because the caller may hold the lock of a call.
    private func changeWakes<Value: Sendable>(_ change: (inout Wakes) -> Value) -> Value {
        let (value, needsTask) = waking.withLock { wakes in
            let value = change(&wakes)
            let needsTask = !wakes.hasTask && !(wakes.unlooked.isEmpty && wakes.unstarted.isEmpty)
            if needsTask { wakes.hasTask = true }
            return (value, needsTask)
        }
        // The task ends with the first round that has nothing to do.
        if needsTask { Task.detached { await self.wakeMore() } }
        return value
    }

    /// Works in rounds. Each looks up the children that were called during the last, and starts those that it found.
    private func wakeMore() async {
        await untilReunited()
        while let (unlooked, unstarted) = waking.withLock({ $0.takeRound() }) {
            var unknown: [ChildID] = []
            for child in unlooked { if isKnown(child) { woke(child) } else { unknown.append(child) } }
            let round = Round(unknown.count + unstarted.count)
            lookUp(unknown) {
                self.lookedUp($0, $1)
                round.finishOne()
            }
            if !unstarted.isEmpty { wake(unstarted, in: round) }
            let end = Clock.elapsed().advanced(by: Limits.wakeRound)
            let timer = calls.deadlines.add(.action { round.isOver.fulfill(()) }, at: end)
            await round.isOver.value()
            calls.deadlines.cancel(timer)
        }
    }

    private final class Round: Sendable {
        let isOver = Promise<Void>()
        private let left: Atomic<Int>

        init(_ count: Int) {
            left = Atomic(count)
            if count == 0 { isOver.fulfill(()) }
        }

        func finishOne() { if left.subtract(1, ordering: .relaxed).newValue == 0 { isOver.fulfill(()) } }
    }

    private func lookedUp(_ child: ChildID, _ result: Result<SleepingChild?, HubError>) {
        let sleeper: SleepingChild?
        do { sleeper = try result.get() } catch { return notWoken(child, error) }
        if sleeper == nil, isKnown(child) { return woke(child) }
        let isFound = changeWakes { wakes in
            // The stored specification takes precedence over the caller's.
            guard case .isUnderWay(let origin, _)? = wakes.all[child], let found = sleeper?.child ?? origin else {
                return false
            }
            wakes.unstarted.append((found, sleeper?.epoch))
            return true
        }
        if !isFound { notWoken(child, nil) }
    }

    /// Each child's callers go on as soon as it is decided, however long the others take.
    private func wake(_ children: [(child: Child, sleptUnder: Epoch?)], in round: Round) {
        let undecided = Undecided(children.map(\.child.id))
        let decide: @Sendable (ChildID, HubError?) -> Void = { child, fault in
            guard undecided.children.withLock({ $0.remove(child) }) != nil else { return }
            // One that has stopped again already is started anew by the calls that still wait.
            if let fault, fault.code != .unknownProcess { self.notWoken(child, fault) } else { self.woke(child) }
            round.finishOne()
        }
        let record = OperationRecord(children.map(\.child.id)) { answers in
            for answer in answers {
                decide(answer.child, OperationOutcome.One.done(answer.outcome).error(of: answer.child))
            }
        }
        let operation = start(children, as: record)
        // The task ends when the starts succeed, fail or time out.
        Task.detached {
            do throws(HubError) {
                for (child, one) in try await operation.outcome().children { decide(child, one.error(of: child)) }
            } catch {
                for child in record.children { decide(child, error) }
            }
        }
    }

    private final class Undecided: Sendable {
        let children: Mutex<Set<ChildID>>
        init(_ children: [ChildID]) { self.children = Mutex(Set(children)) }
    }

    private func start(_ children: [(child: Child, sleptUnder: Epoch?)], as record: OperationRecord) -> OperationRecord
    {
        // `.keep` lets concurrent callers on any node share one start.
        var options = StartOptions(existing: .keep)
        for (child, epoch) in children { options.sleepers[child.id] = epoch }
        return start(children.map(\.child), options, as: record)
    }

    private func woke(_ child: ChildID) {
        if case .isUnderWay(_, let endSpan)? = waking.withLock({ $0.all.removeValue(forKey: child) }) { endSpan?(nil) }
        calls.changed(ProcessID(hub: id, child: child))
    }

    private func notWoken(_ child: ChildID, _ fault: HubError?) {
        let endSpan = waking.withLock { wakes -> (@Sendable (HubError?) -> Void)? in
            guard case .isUnderWay(let origin, let endSpan)? = wakes.all[child] else { return nil }
            wakes.all[child] = .failed(fault, hadOrigin: origin != nil)
            return endSpan
        }
        endSpan?(fault)
        calls.changed(ProcessID(hub: id, child: child))
        let forget: @Sendable () -> Void = { [weak self] in
            self?.waking.withLock { if case .failed? = $0.all[child] { $0.all[child] = nil } }
        }
        _ = calls.deadlines.add(.action(forget), at: Clock.elapsed().advanced(by: Limits.wakingPause))
    }
}

// MARK: - Operations on children that may be asleep

extension HubRuntime {
    /// Starts a child if it is asleep, and waits until it runs.
    ///
    /// - Returns: whether it was asleep.
    @discardableResult
    func wake(_ child: ChildID) async throws(HubError) -> Bool {
        guard !isKnown(child), let sleeper = try await sleeping(child) else { return false }
        do throws(HubError) {
            try await start([(sleeper.child, sleeper.epoch)], as: OperationRecord([child])).outcome().check()
            return true
        } catch {
            if error.code == .unknownProcess { return false }  // It was stopped meanwhile.
            throw error
        }
    }

    /// Starts sleeping children, and waits a while for them to run.
    func wake(_ sleepers: [SleepingChild], atMost time: Duration) async {
        if sleepers.isEmpty { return }
        let record = start(sleepers.map { ($0.child, $0.epoch) }, as: OperationRecord(sleepers.map(\.child.id)))
        _ = await calls.deadlines.within(time) { _ = try await record.outcome() }
    }

    /// Looks for children in the stores, and leaves out those for which that fails.
    func lookUp(_ children: [ChildID]) async -> [(ChildID, SleepingChild?)] {
        let (results, continuation) = AsyncStream<(ChildID, Result<SleepingChild?, HubError>)>.makeStream()
        lookUp(children) { continuation.yield(($0, $1)) }
        var found: [(ChildID, SleepingChild?)] = []
        for await (child, result) in results.prefix(children.count) {
            if case .success(let sleeper) = result { found.append((child, sleeper)) }
        }
        return found
    }

    /// The children with an idle time among these, awake or asleep.
    func sleepers(among ids: [ChildID]) async throws -> [ChildID: Child] {
        guard storage?.hasSleepers == true else { return [:] }
        var (sleepers, unknown) = ([ChildID: Child](), [ChildID]())
        for id in ids where (try? id.validate()) != nil {
            guard isKnown(id), let child = child(id) else {
                unknown.append(id)
                continue
            }
            if child.idle != nil { sleepers[id] = child }
        }
        for sleeper in try await sleeping(unknown) { sleepers[sleeper.child.id] = sleeper.child }
        return sleepers
    }

    /// Those of the children that are asleep.
    func sleeping(_ ids: [ChildID]) async throws -> [SleepingChild] {
        try await withThrowingTaskGroup(of: SleepingChild?.self) { group in
            var found: [SleepingChild] = []
            for (place, id) in ids.enumerated() {
                if place >= Limits.copiesPerMessage, case let child?? = try await group.next() { found.append(child) }
                try Task.checkCancellation()
                group.addTask { try await self.sleeping(id) }
            }
            for try await case let child? in group { found.append(child) }
            return found
        }
    }

    private func sleeping(_ child: ChildID) async throws(HubError) -> SleepingChild? {
        guard await untilReunited() else { return nil }
        let promise = Promise<Result<SleepingChild?, HubError>>()
        lookUp([child]) { promise.fulfill($1) }
        return try await promise.value().get()
    }

    /// Waits for previous members. A start without the one that has the state would fork from it.
    ///
    /// - Returns: `false` if the task was cancelled.
    @discardableResult
    private func untilReunited() async -> Bool {
        while storage?.isShared == false, !isReunited, !isOver {
            guard (try? await Task.sleep(for: Limits.storeRetry)) != nil else { return false }
        }
        return true
    }

    func lookUp(
        _ children: [ChildID], done: @escaping @Sendable (ChildID, Result<SleepingChild?, HubError>) -> Void
    ) {
        guard storage != nil, !children.isEmpty else {
            for child in children { done(child, .success(nil)) }
            return
        }
        durability.lookUp(children) { child, result in
            let result = result.mapError {
                self.isPartitioned ? HubError(refused: .partitioned, "\(child)", outcome: .notExecuted) : $0
            }
            done(child, result)
        }
    }
}
