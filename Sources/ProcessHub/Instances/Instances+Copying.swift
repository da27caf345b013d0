// SPDX-License-Identifier: Apache-2.0

internal import Distributed
internal import HubCore
internal import Synchronization

// What the copies of a process need of its instances: states between two turns, and the word that tells a role.

extension Instances {
    /// The state of an instance as it is between two turns, which goes on at once.
    ///
    /// - Returns: `nil` if it moves or ends, or its turns take long.
    /// - Throws: why it gave none.
    func snapshot(of instance: Instance) async throws(SealFault) -> HandedState? {
        await instance.untilTurnsResume(atMost: Limits.copyRetry)
        guard let pause = instance.pauseTurns() else { return nil }
        defer { calls.run(instance.resumeTurns(after: pause), in: instance) }
        guard await instance.turnsEnded(for: pause, atMost: Limits.pauseLimit) else { return nil }
        do throws(SealFault) {
            let state = try await restingState(of: instance)
            // A move that began meanwhile takes a later one.
            return instance.isSealed(by: pause) ? state : nil
        } catch {
            if case .busy = error { return nil }
            throw error
        }
    }

    /// The last state of an instance that moves goes to its copies too: whoever waits for that is answered before.
    func copy(_ state: HandedState, of instance: Instance) async {
        guard let copies = instance.copies, copies.isSynchronous else { return }
        copies.took(state)
        let isHeld = Latch()
        copies.afterHeld { _ in isHeld.open() }
        _ = await isHeld.wait(atMost: Limits.pauseLimit / 2)
    }

    /// Whether the last state of an instance that ends goes to its copies: another one is to go on with it.
    func isCopied(_ instance: Instance, _ end: End) -> Bool {
        guard end.closing == .ended, let copies = instance.copies, copies.hasState, !instance.info.isStopAsked else {
            return false
        }
        if end.sleeps { return true }
        if case .failed = end.exit { return false }  // what made it fail may be in its state
        return true
    }

    /// - Returns: whether all that are to have it do.
    func copyLast(of instance: Instance) async -> Bool {
        guard let copies = instance.copies, instance.isQuiet, let state = try? await restingState(of: instance) else {
            return false
        }
        copies.took(state)
        let isHeld = Promise<Bool>()
        copies.afterHeld { loss in isHeld.fulfill(loss == nil) }
        let isLate: @Sendable () -> Void = { isHeld.fulfill(false) }
        let timer = calls.deadlines.add(.action(isLate), at: Clock.elapsed().advanced(by: Limits.pauseLimit))
        defer { calls.deadlines.cancel(timer) }
        return await isHeld.value()
    }

    /// An instance that moved here is told that it works, and then its turns and its body begin.
    ///
    /// - Parameter pause: of its turns; `nil` if it is told nothing.
    func takeUpWork(_ instance: Instance, after pause: Instance.Sealing?) {
        guard let pause, let process = instance.actor as? any HubProcess else {
            return beginBody(of: instance)
        }
        // It ends when the process has heard it.
        Task.detached {
            await Self.tell(.active, to: process)
            self.calls.run(instance.resumeTurns(after: pause), in: instance)
            self.beginBody(of: instance)
        }
    }

    static func tell<P: HubProcess>(_ role: Role, to process: P) async {
        await process.whenLocal { await $0.roleChanged(to: role) }
    }

    /// What an instance begins with whose predecessor was lost, or failed.
    func beginning(of start: PendingStart, _ kind: KindPlan) async -> Beginning? {
        guard let copies = start.owner.copies, start.order.cause != .start || start.order.child.idle != nil,
            !start.order.isHidden, start.order.state == nil
        else { return nil }
        return await copies.beginning(of: start.order, kind)
    }

    /// Takes the actor out of an instance that waited to take over: another one goes on with it.
    func retire(_ standby: Instance) async {
        guard standby.beginEnding() else { return }
        calls.close(standby, .ended, cancellingTurns: false)
        standby.cancelBody()
        _ = await standby.untilQuiet(atMost: standby.shutdown)
    }
}

extension SealFault {
    /// As an operator reads it.
    var text: String {
        switch self {
        case .busy: "a call to it ran for too long"
        case .bodyRuns: "its run() did not end in time after it was cancelled"
        case .noState(let reason): "it gave no state: \(reason)"
        case .tooLarge(let bytes): "its state has \(bytes) bytes, more than \(Limits.stateBytes)"
        }
    }
}
