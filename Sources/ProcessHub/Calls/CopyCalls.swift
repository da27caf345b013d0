// SPDX-License-Identifier: Apache-2.0

internal import HubCore
internal import Synchronization

// Calls to copies of a process, and answers that wait until the copies hold what they tell.

extension HubID {
    /// Under this name a node finds the copies that it has of a hub's processes. No hub has it: it ends with a control
    /// character.
    var ofCopies: HubID { HubID(rawValue: rawValue + "\u{1F}") }
    var isOfCopies: Bool { rawValue.utf8.last == 0x1F }
    /// The same of those on another node: this one has its own.
    func copies(on node: NodeName) -> HubID { HubID(rawValue: "\(rawValue)\u{1F}\(node.rawValue)\u{1F}") }
    /// The hub that others know.
    var shown: HubID { isOfCopies ? HubID(rawValue: String(rawValue.prefix { $0 != "\u{1F}" })) : self }
}

extension Epoch {
    /// Below every epoch that an instance has: it says its own.
    static let lowest = Epoch(Stamp(time: 1, incarnation: Incarnation(rawValue: 0)))
}

extension HubError {
    init(passive process: ProcessID, _ method: MethodName) {
        self.init(
            .notActive, "\(process.child) waits here to take over, and \(method) is none of the methods that only read",
            outcome: .notExecuted)
    }

    /// A call was executed, and what it changed may be lost.
    init(unheld call: String, _ why: String) {
        self.init(
            why == CopyFlow.ended ? .processStopped : why == CopyFlow.partitioned ? .partitioned : .notStored,
            "\(call): executed, and what it changed may be lost: \(why)", outcome: .unknown)
    }
}

extension Instance {
    /// Whether one of these turns runs in it.
    func runs(anyOf chain: [TurnID]) -> Bool {
        !chain.isEmpty && gate.withLock { gate in chain.contains { gate.runs($0) } }
    }

    /// A copy that waits to take over answers who only reads.
    func admits(_ method: MethodName) -> Bool {
        guard owner.hub.isOfCopies, info.facts.role == .passive else { return true }
        return kind.replication?.reads.contains(method) ?? false
    }
}

// MARK: - Answers that wait

extension CallDriver {
    /// Makes a call on this node. Its answer waits until the copies of the process have its state, where the kind asks for that.
    ///
    /// - Returns: `false` if the process has moved.
    func callHere(
        _ instance: Instance, _ method: MethodPlan, _ arguments: Arguments, _ result: ResultPlace, _ frame: CallFrame
    ) async throws -> Bool {
        guard let copies = instance.copies, copies.isSynchronous, !instance.runs(anyOf: frame.chain) else {
            return try await callLater(instance, method, arguments, result, frame)
        }
        let limit = frame.limit ?? Clock.elapsed().advanced(by: callDeadline)
        do {
            guard try await callLater(instance, method, arguments, result, frame) else { return false }
        } catch {
            if let error = error as? HubError, error.outcome == .notExecuted { throw error }
            try await untilHeld(instance, copies, method, by: limit)
            throw error
        }
        do {
            try await untilHeld(instance, copies, method, by: limit)
        } catch {
            ResultForms.form(of: result.type)?.destroy(result.address)  // nobody takes it over
            throw error
        }
        return true
    }

    private func untilHeld(
        _ instance: Instance, _ copies: CopyFlow, _ method: MethodPlan, by limit: Instant
    ) async throws {
        let promise = Promise<HubError?>()
        copies.afterHeld { loss in
            promise.fulfill(loss.map { HubError(unheld: "\(instance.id).\(method.name)", $0) })
        }
        let isLate: @Sendable () -> Void = {
            let text = "\(instance.id).\(method.name): others did not take the state in time"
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
            return try await callRemotely(copy, method, try encode(arguments, for: copy, method), frame, to: node)
        }
        let copy = ProcessID(hub: target.id.hub.ofCopies, child: target.id.child)
        let isRead = kinds.plan(of: method.kind)?.replication?.reads.contains(method.name) ?? false
        if let instance = table.instance(target.id) ?? (isRead || target.node != nil ? table.instance(copy) : nil) {
            guard instance.kind.kind == method.kind else { throw wrongKind(instance, method) }
            guard instance.admits(method.name) else { throw HubError(passive: target.id, method.name) }
            note(instance, in: target)
            if try await callHere(instance, method, arguments, result, frame) { return nil }
        }
        if target.node != nil { throw HubError(refused: .notHere, "\(target.id)", outcome: .notExecuted) }
        return try await callRemotely(target.id, method, try encode(arguments, for: target.id, method), frame)
    }

    /// Says what answers, and how old its state is.
    private func note(_ instance: Instance, in target: CopyTarget) {
        let isCopy = instance.owner.hub.isOfCopies
        let held = isCopy ? instance.owner.held?(instance.child) : nil
        let age = held.map { $0.since.duration(to: Clock.elapsed()) } ?? .zero
        let version = isCopy ? held?.version : instance.gate.withLock { $0.version }
        target.answered.withLock { $0 = (version, age) }
    }
}
