// SPDX-License-Identifier: Apache-2.0

internal import HubCore
internal import Synchronization

// Children that run nowhere and begin because they are called: those that sleep in a store, and those that their callers say how
// to start.

/// What became of a call to one.
enum Waking {
    /// Somebody finds out what it is made from, and starts it.
    case isUnderWay
    /// It did not begin; for a moment nobody tries again, unless it may have failed for want of an origin. There is no fault if
    /// nobody knows such a child.
    case failed(HubError?, hadOrigin: Bool)
}

extension HubRuntime {
    func isKnown(_ child: ChildID) -> Bool { calls.table[ProcessID(hub: id, child: child)] != nil }

    func isWaking(_ process: ProcessID) -> Bool {
        let origin = process.origin
        guard origin != nil || storage != nil, !isOver else { return false }
        let isFirst = waking.withLock { waking -> Bool? in
            switch waking[process.child] {
            case .isUnderWay: return false
            case .failed(_, let hadOrigin) where hadOrigin || origin == nil: return nil
            case .failed, nil:
                waking[process.child] = .isUnderWay
                return true
            }
        }
        guard let isFirst else { return false }
        // It ends when the child runs, or cannot; the start has a deadline.
        if isFirst { Task.detached { await self.wake(process.child, origin) } }
        return true
    }

    /// Why a child could not begin that is called.
    func wakingFault(of child: ChildID) -> HubError? {
        waking.withLock { if case .failed(let fault, _)? = $0[child] { fault } else { nil } }
    }

    /// Returns when these run, as far as they were put to sleep.
    ///
    /// - Throws: ``HubError`` if the store cannot say whether one of them sleeps.
    func wake(_ children: [ChildID]) async throws {
        let asleep = try await sleeping(children.filter { !isKnown($0) })
        if !asleep.isEmpty { _ = await start(asleep) }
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
        for child in try await sleeping(unknown) { sleepers[child.id] = child }
        return sleepers
    }

    private func sleeping(_ ids: [ChildID]) async throws -> [Child] {
        try await withThrowingTaskGroup(of: Child?.self) { group in
            var found: [Child] = []
            for (place, id) in ids.enumerated() {
                if place >= Limits.copiesPerMessage, case let child?? = try await group.next() { found.append(child) }
                try Task.checkCancellation()
                group.addTask { try await self.sleeping(id) }
            }
            for try await case let child? in group { found.append(child) }
            return found
        }
    }

    private func sleeping(_ child: ChildID) async throws(HubError) -> Child? {
        // Begun without the member that has its state, it would write over that.
        while storage?.isShared == false, !isReunited, !isOver {
            guard (try? await Task.sleep(for: Limits.storeRetry)) != nil else { return nil }
        }
        return try await copies.sleeping(child)
    }

    private func wake(_ child: ChildID, _ origin: Child?) async {
        var (isStarted, fault) = (false, nil as HubError?)
        do throws(HubError) {
            // What sleeps knows best what it is made from.
            if let made = try await sleeping(child) ?? origin {
                fault = await start([made])
                isStarted = fault == nil
            }
        } catch {
            fault = error
        }
        waking.withLock { $0[child] = isStarted ? nil : .failed(fault, hadOrigin: origin != nil) }
        calls.changed(ProcessID(hub: id, child: child))
        if isStarted { return }
        let until = Clock.elapsed().advanced(by: Limits.wakingPause)
        _ = calls.deadlines.add(
            .action { [weak self] in
                self?.waking.withLock { waking in
                    if case .failed? = waking[child] { waking[child] = nil }
                }
            }, at: until)
    }

    /// - Returns: why it does not run.
    private func start(_ children: [Child]) async -> HubError? {
        do throws(HubError) {
            // Many may call it at a time, on all nodes: it is started once.
            let record = OperationRecord(children.map(\.id))
            try await start(children, StartOptions(existing: .keep), as: record).outcome().check()
            return nil
        } catch {
            return error
        }
    }
}
