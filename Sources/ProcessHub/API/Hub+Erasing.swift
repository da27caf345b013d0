// SPDX-License-Identifier: Apache-2.0

public import HubCore

extension Hub {
    /// Stops a process and deletes its data, also what a stop leaves behind. See <doc:ErasingData>.
    ///
    /// The process may run, sleep, have stopped or never have existed. Its sends are delivered or given up first. Its id
    /// and the digests of its idempotency keys stay, so a repeated key runs nothing.
    ///
    /// - Parameters:
    ///   - id: the process to erase.
    ///   - deadline: for the whole operation.
    /// - Throws: ``HubError``: ``HubError/Code/refused`` while a member runs a release that cannot erase,
    ///   ``HubError/Code/deadlock`` if the process itself waits for this call, ``HubError/Code/deadlineExceeded`` with
    ///   the sends that are still open, ``HubError/Code/notStored``, and what a stop throws. Unless the outcome is
    ///   ``Outcome/notExecuted``, the process may be stopped and some of its data left. Repeating the call is safe.
    public func erase(_ id: ChildID, deadline: Duration = .seconds(30)) async throws(HubError) {
        let end = Clock.elapsed().advanced(by: deadline)
        // Before that, this node does not know the members' releases.
        guard let ready = await runtime.calls.deadlines.within(deadline, { try await self.runtime.whenInformed() })
        else { throw HubError(.deadlineExceeded, "hub \(self.id) is not ready", outcome: .notExecuted) }
        if case .failure(let error as HubError) = ready { throw error }
        try checkMayErase(id)
        let began = runtime.calls.mintEpoch()
        _ = try await stopLeavingKeys(id, by: end)
        do {
            try await eraseInSystemProcesses(id, by: end)
            // One of the sends that have ended since may have started the process again.
            if try await stopLeavingKeys(id, by: end) { try await eraseInSystemProcesses(id, by: end) }
            for state in statesSetAside() where state.child == id || state.child == id.heir { try await discard(state) }
            try await eraseInSharedStore(id, before: began, by: end)
        } catch {
            let known = error as? HubError
            let why = "\(id) is stopped but not fully erased, so repeat the erasure: \(known?.message ?? "\(error)")"
            let code: HubError.Code = known?.code ?? (error is CancellationError ? .cancelled : .notStored)
            throw HubError(code, why, outcome: .unknown)
        }
    }

    /// Erases an entity, as ``erase(_:deadline:)`` does. Its next call finds a fresh one.
    ///
    /// - Parameters:
    ///   - type: the entity's kind.
    ///   - key: its name among the entities of that kind.
    ///   - deadline: for the whole operation.
    /// - Throws: ``HubError``, as ``erase(_:deadline:)`` does.
    public func erase<E: Entity>(_ type: E.Type, _ key: String, deadline: Duration = .seconds(30))
        async throws(HubError)
    {
        try await erase(ChildID(entity: key, of: node.calls.kinds.plan(of: type)?.kind ?? E.kind), deadline: deadline)
    }

    private func checkMayErase(_ child: ChildID) throws(HubError) {
        try child.validate()
        guard !child.isSystem else {
            throw HubError(.invalidName, "\(child) belongs to the library, and cannot be erased", outcome: .notExecuted)
        }
        guard runtime.calls.server.occupied(among: [child], of: id).isEmpty else {
            let why = "\(child) cannot be erased by its own code or by a call that it waits for"
            throw HubError(.deadlock, why, outcome: .notExecuted)
        }
        let older = runtime.handler.records.members(without: .savedStops).map(\.rawValue).sorted()
        guard older.isEmpty else {
            let why = "\(child) cannot be erased until these members are upgraded: \(older.joined(separator: ", "))"
            throw HubError(.refused, why, outcome: .notExecuted)
        }
    }

    /// - Returns: whether the process existed.
    private func stopLeavingKeys(_ id: ChildID, by end: Instant) async throws(HubError) -> Bool {
        var options = StopOptions(deadline: max(.zero, Clock.elapsed().duration(to: end)))
        options.leavesKeys = true
        do { try await stop(id, options: options) } catch {
            guard error.code == .unknownProcess else { throw error }
            return false
        }
        return true
    }

    /// The heir comes first, because the sends that it gives up go to the box.
    private func eraseInSystemProcesses(_ child: ChildID, by end: Instant) async throws {
        let records = runtime.handler.records
        if let heir = records.heir(of: child) { try await erase(child, in: heir, by: end) }
        try await erase(child, in: records.deadLetters(for: child), by: end)
    }

    /// Asks until the system process has no open send of the process, and so has erased its data.
    private func erase(_ child: ChildID, in target: SystemTarget, by end: Instant) async throws {
        var (open, arguments, codec) = ([String](), Arguments(), runtime.calls.codec)
        arguments.append(child.rawValue)
        let call = KeptCall("erase(_:)", try arguments.encoded(with: codec))
        repeat {
            do {
                let bytes = try await runtime.handler.records.call(call, of: target, starts: false, by: end)
                open = try codec.decode([String].self, from: bytes)
                if open.isEmpty { return }
            } catch let error as HubError {
                if error.code == .unknownProcess { return }
                // An heir stops by itself once it has nothing left.
                guard error.code == .processStopped || (error.code == .deadlineExceeded && !open.isEmpty) else {
                    throw error
                }
            }
            try await Task.sleep(for: Limits.copyRetry)
        } while Clock.elapsed() < end
        let advice = "Fix their receivers, or give up those that `phub set-aside` lists as stuck"
        let why = "these sends are still open: \(open.joined(separator: ", ")). \(advice)"
        throw HubError(.deadlineExceeded, open.isEmpty ? "\(target.start.id) does not answer" : why, outcome: .unknown)
    }

    private func eraseInSharedStore(_ id: ChildID, before began: Epoch, by end: Instant) async throws {
        guard let storage = runtime.storage, storage.isShared else { return }
        // An earlier stop that has timed out may have yet to write its tombstone.
        while try await storage.hasState(of: id, before: began) {
            guard Clock.elapsed() < end else {
                throw HubError(.notStored, "the store still has its state", outcome: .unknown)
            }
            try await Task.sleep(for: Limits.copyRetry)
        }
        for child in [id, id.heir, .deadLetters] { try await storage.deleteUnusedPieces(of: child) }
    }
}

extension [KeptSend] {
    /// The first few in words, for the error of an erasure. A system process saves its replies, so they must show no
    /// data.
    var named: [String] {
        let first = prefix(Limits.namedOpenSends).map { "\($0.id.text) (\($0.call.method) to \($0.receiver.child))" }
        return count > first.count ? first + ["\(count - first.count) more"] : first
    }
}
