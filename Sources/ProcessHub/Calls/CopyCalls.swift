// SPDX-License-Identifier: Apache-2.0

internal import HubCore
internal import Synchronization

// This file has two jobs:
// - For a *synchronous* kind, it makes the reply to a local call wait until the copies have the call's changes.
// - It routes a call to the replica that the caller has chosen.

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
            case .ended: (.processStopped, "the process ended before its state was saved")
            case .partitioned: (.partitioned, "its side of the cluster lost quorum before its state was saved")
            case .notStored(let why): (.notStored, why)
            case .reverted(let why): (.unsavableState, "the process returns to its last saved state, because \(why)")
            }
        self.init(code, "\(call): executed, but its changes may be lost: \(why)", outcome: .unknown)
    }
}

extension Instance {
    /// The error for a reply if the node's ownership lease has ended, or else `nil`. A saved update must not be
    /// acknowledged then, because the next owner may already have read the older state.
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
    func callLocally(
        _ instance: Instance, _ method: MethodPlan, _ arguments: Arguments, _ result: ResultPlace, _ frame: CallFrame
    ) async throws -> Bool {
        guard let copies = instance.copies, copies.isSynchronous else {
            return try await callQueued(instance, method, arguments, result, frame)
        }
        defer { frame.stopwatch?.stop() }
        let reply = LocalReply(
            of: instance, copies, to: method, in: frame.chain,
            by: frame.limit ?? Clock.elapsed().advanced(by: callDeadline))
        do {
            guard try await callQueued(instance, method, arguments, result, frame, reply: reply) else { return false }
        } catch {
            // Fail at once if the method has not run, was interrupted or has trapped. Otherwise it may have changed the
            // state before it threw, so the error waits for the copies as a result would.
            if let error = error as? HubError,
                error.outcome == .notExecuted || [.partitioned, .trapped].contains(error.code)
            {
                throw error
            }
            try await reply.untilCopied(deadlines)
            throw error
        }
        do {
            try await reply.untilCopied(deadlines)
        } catch {
            ResultForms.form(of: result.type)?.destroy(result.address)  // The caller will not take ownership.
            throw error
        }
        return true
    }

    /// Waits until the copies have what a closure of `withLocal` has changed, unless it is part of an outer turn.
    @usableFromInline
    func untilCopied(_ turn: LocalTurn) async throws {
        guard let copies = turn.instance.copies else { return }
        let limit = turn.scope.limit ?? Clock.elapsed().advanced(by: callDeadline)
        try await LocalReply(of: turn.instance, copies, to: nil, in: CallFrame.current.chain, by: limit)
            .untilCopied(deadlines)
    }
}

/// The reply to a caller on the process's own node, which waits until the copies have the turn's changes.
///
/// The reply starts waiting before the turn's snapshot is taken, so that saving the snapshot also confirms that no
/// newer instance exists. If it started later, that would take another round trip to the copies.
final class LocalReply: Sendable {
    private let instance: Instance
    private let copies: CopyStream
    private let method: MethodPlan?
    private let chain: [TurnID]
    private let limit: Instant
    private let isWaiting = Atomic(false)
    /// The error for the caller, or `nil` once the copies have the changes.
    private let fault = Promise<HubError?>()

    init(of instance: Instance, _ copies: CopyStream, to method: MethodPlan?, in chain: [TurnID], by limit: Instant) {
        self.instance = instance
        self.copies = copies
        self.method = method
        self.chain = chain
        self.limit = limit
    }

    private var place: String { "\(instance.id).\(TrapSite(turnOf: method).name)" }

    /// Starts the wait for the copies. A call-back does not wait, because it is part of an outer turn that is still
    /// running.
    ///
    /// - Returns: whether the reply waits.
    @discardableResult
    func turnEnded() -> Bool {
        if instance.runs(anyOf: chain) { return false }
        if isWaiting.exchange(true, ordering: .relaxed) { return true }
        copies.afterCopied(by: limit) { [self] loss in
            fault.fulfill((loss ?? instance.lostLease).map { HubError(uncopied: place, $0) })
        }
        return true
    }

    func untilCopied(_ deadlines: Deadlines) async throws {
        guard turnEnded() else { return }
        let timeOut: @Sendable () -> Void = { [self] in
            fault.fulfill(
                HubError(.deadlineExceeded, "\(place): the state was not replicated in time", outcome: .unknown))
        }
        let timer = deadlines.add(.action(timeOut), at: limit)
        defer { deadlines.cancel(timer) }
        if let fault = await fault.value() { throw fault }
    }
}

// MARK: - Calls to copies

extension CallDriver {
    /// Makes a call to the replica on a given node. If no node is given, a local replica answers a read-only method,
    /// and the active instance answers the rest.
    ///
    /// A start returns before the replicas are made, so a call waits for one that is assigned to its node.
    func callCopy(
        _ target: CopyTarget, _ method: MethodPlan, _ arguments: Arguments, _ result: ResultPlace, _ frame: CallFrame
    ) async throws -> [UInt8]? {
        var frame = frame
        frame.copyTarget = nil
        let end = frame.limit ?? Clock.elapsed().advanced(by: callDeadline)
        if let node = target.node, node != name {
            let copy = ProcessID(hub: target.id.hub.copies(on: node), child: target.id.child)
            let bytes = try sender.encode(arguments, for: copy, method)
            frame.bound(at: end)
            while true {
                do {
                    return try await sender.callRemotely(copy, method, bytes, frame, to: node)
                } catch let error as HubError where error.code == .unknownProcess && error.outcome == .notExecuted {
                    guard await waits(for: target, until: end) else { throw error }
                }
            }
        }
        let copy = ProcessID(hub: target.id.hub.ofCopies, child: target.id.child)
        while target.node != nil, table.instance(target.id) ?? table.instance(copy) == nil {
            guard await waits(for: target, until: end) else { break }
        }
        let isRead = kinds.plan(of: method.kind)?.replication?.reads.contains(method.name) ?? false
        if let instance = table.instance(target.id) ?? (isRead || target.node != nil ? table.instance(copy) : nil) {
            guard instance.kind.kind == method.kind else { throw server.wrongKind(instance, method) }
            guard instance.admits(method.name) else { throw HubError(passive: target.id, method.name) }
            note(instance, in: target)
            if method.passesObjects {
                let bytes = try sender.encode(arguments, for: instance.id, method)
                return try await sender.callRemotely(
                    instance.id, method, bytes, frame, to: instance.id.hub.isOfCopies ? name : nil)
            }
            if try await server.callLocally(instance, method, arguments, result, frame) { return nil }
        }
        if target.node != nil {
            throw HubError(.unknownProcess, "\(target.id) has no replica on \(name)", outcome: .notExecuted)
        }
        return try await sender.callRemotely(
            target.id, method, try sender.encode(arguments, for: target.id, method), frame)
    }

    /// Pauses for a replica that does not exist yet.
    ///
    /// - Returns: `false` if the call must fail: the replica is no longer assigned, or the caller cannot wait longer.
    private func waits(for target: CopyTarget, until end: Instant) async -> Bool {
        let pause = Limits.replicaPollInterval
        guard Clock.elapsed().advanced(by: pause) < end, target.isAssigned() else { return false }
        return (try? await Task.sleep(for: pause)) != nil
    }

    /// Records the version and age of the answering instance's state.
    private func note(_ instance: Instance, in target: CopyTarget) {
        let isCopy = instance.owner.hub.isOfCopies
        let held = isCopy ? instance.owner.held?(instance.child) : nil
        let age = held.map { $0.since.duration(to: Clock.elapsed()) } ?? .zero
        let version = isCopy ? held?.version : instance.readMailbox { $0.version }
        target.answered.withLock { $0 = (version, age) }
    }
}
