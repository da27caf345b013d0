// SPDX-License-Identifier: Apache-2.0

internal import HubCore
internal import Synchronization

// Calls to a process's copies, and replies that wait for synchronous replication.

extension HubID {
    /// The table key for this node's copies of the hub's processes. It ends with a control character, so it cannot
    /// collide with a real hub id.
    var ofCopies: HubID { HubID(rawValue: rawValue + "\u{1F}") }
    var isOfCopies: Bool { rawValue.utf8.last == 0x1F }
    /// The key for the copies on another node, distinct from the local key.
    func copies(on node: NodeName) -> HubID { HubID(rawValue: "\(rawValue)\u{1F}\(node.rawValue)\u{1F}") }
    /// The real hub id, without a copy suffix.
    var shown: HubID { isOfCopies ? HubID(rawValue: String(rawValue.prefix { $0 != "\u{1F}" })) : self }
}

extension Epoch {
    /// Lower than any instance's epoch, so the instance responds with its own.
    static let lowest = Epoch(Stamp(time: 1, incarnation: Incarnation(rawValue: 0)))
}

extension HubError {
    init(passive process: ProcessID, _ method: MethodName) {
        self.init(
            .notActive, "\(process.child) is a standby on this node, and \(method) is not a read-only method",
            outcome: .notExecuted)
    }

    /// The error for a call that was executed but whose changes may be lost.
    init(uncopied call: String, _ loss: CopyLoss) {
        let (code, why): (Code, String) =
            switch loss {
            case .ended: (.processStopped, "the process ended before its state was replicated")
            case .partitioned: (.partitioned, "its side of the cluster lost quorum before its state was replicated")
            case .notStored(let why): (.notStored, why)
            case .reverted(let why): (.unsavableState, "the process returns to its last saved state, because \(why)")
            }
        self.init(code, "\(call): executed, but its changes may be lost: \(why)", outcome: .unknown)
    }
}

extension Instance {
    /// Why a copied update must still not be acknowledged: the next owner may already have read the older state.
    var lostLease: CopyLoss? { isOwned ? nil : .notStored("the node's lease ended before the state was saved") }

    /// A passive replica accepts only read-only methods.
    func admits(_ method: MethodName) -> Bool {
        guard owner.hub.isOfCopies, role == .passive else { return true }
        return kind.replication?.reads.contains(method) ?? false
    }
}

// MARK: - Synchronous replication

extension CallServer {
    /// Makes a local call. For synchronous kinds, the reply waits until the copies have the new state.
    ///
    /// - Returns: `false` if the process has moved.
    func callHere(
        _ instance: Instance, _ method: MethodPlan, _ arguments: Arguments, _ result: ResultPlace, _ frame: CallFrame
    ) async throws -> Bool {
        guard let copies = instance.copies, copies.isSynchronous else {
            return try await callLater(instance, method, arguments, result, frame)
        }
        let limit = frame.limit ?? Clock.elapsed().advanced(by: callDeadline)
        do {
            guard try await callLater(instance, method, arguments, result, frame) else { return false }
        } catch {
            if let error = error as? HubError,
                error.outcome == .notExecuted || [.partitioned, .trapped].contains(error.code)
            {
                throw error
            }
            if !instance.runs(anyOf: frame.chain) { try await untilCopied(instance, copies, method, by: limit) }
            throw error
        }
        // A call-back is part of the outer turn. Ask only now, because that turn may have ended while this one waited.
        if instance.runs(anyOf: frame.chain) { return true }
        do {
            try await untilCopied(instance, copies, method, by: limit)
        } catch {
            ResultForms.form(of: result.type)?.destroy(result.address)  // The caller will not take ownership.
            throw error
        }
        return true
    }

    /// Waits until the copies have what a closure of `withLocal` has changed, unless it is part of an outer turn.
    @usableFromInline
    func untilCopied(_ turn: LocalTurn) async throws {
        guard let copies = turn.instance.copies, !turn.instance.runs(anyOf: CallFrame.current.chain) else { return }
        try await untilCopied(
            turn.instance, copies, nil, by: turn.scope.limit ?? Clock.elapsed().advanced(by: callDeadline))
    }

    private func untilCopied(
        _ instance: Instance, _ copies: CopyFlow, _ method: MethodPlan?, by limit: Instant
    ) async throws {
        let promise = Promise<HubError?>()
        copies.afterCopied(by: limit) { loss in
            promise.fulfill(
                (loss ?? instance.lostLease).map {
                    HubError(uncopied: "\(instance.id).\(TrapSite(turnOf: method).name)", $0)
                })
        }
        let isLate: @Sendable () -> Void = {
            let text = "\(instance.id).\(TrapSite(turnOf: method).name): the state was not replicated in time"
            promise.fulfill(HubError(.deadlineExceeded, text, outcome: .unknown))
        }
        let timer = deadlines.add(.action(isLate), at: limit)
        defer { deadlines.cancel(timer) }
        if let fault = await promise.value() { throw fault }
    }
}

// MARK: - Calls to copies

extension CallDriver {
    /// Makes a call to one copy of a process, or to the nearest that may answer it.
    func callCopy(
        _ target: CopyTarget, _ method: MethodPlan, _ arguments: Arguments, _ result: ResultPlace, _ frame: CallFrame
    ) async throws -> [UInt8]? {
        var frame = frame
        frame.copyTarget = nil
        if let node = target.node, node != name {
            let copy = ProcessID(hub: target.id.hub.copies(on: node), child: target.id.child)
            return try await sender.callRemotely(
                copy, method, try sender.encode(arguments, for: copy, method), frame, to: node)
        }
        let copy = ProcessID(hub: target.id.hub.ofCopies, child: target.id.child)
        let isRead = kinds.plan(of: method.kind)?.replication?.reads.contains(method.name) ?? false
        if let instance = table.instance(target.id) ?? (isRead || target.node != nil ? table.instance(copy) : nil) {
            guard instance.kind.kind == method.kind else { throw server.wrongKind(instance, method) }
            guard instance.admits(method.name) else { throw HubError(passive: target.id, method.name) }
            note(instance, in: target)
            if try await server.callHere(instance, method, arguments, result, frame) { return nil }
        }
        if target.node != nil { throw HubError(refused: .notHere, "\(target.id)", outcome: .notExecuted) }
        return try await sender.callRemotely(
            target.id, method, try sender.encode(arguments, for: target.id, method), frame)
    }

    /// Records the version and age of the answering instance's state.
    private func note(_ instance: Instance, in target: CopyTarget) {
        let isCopy = instance.owner.hub.isOfCopies
        let held = isCopy ? instance.owner.held?(instance.child) : nil
        let age = held.map { $0.since.duration(to: Clock.elapsed()) } ?? .zero
        let version = isCopy ? held?.version : instance.readGate { $0.version }
        target.answered.withLock { $0 = (version, age) }
    }
}
