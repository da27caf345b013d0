// SPDX-License-Identifier: Apache-2.0

internal import Distributed
internal import HubCore
internal import Synchronization

// Replication support: state snapshots between turns, and role notifications.

extension Instances {
    /// Briefly pauses an instance between turns and takes its state. The turns of a concurrent kind may overlap for
    /// ever, so its state is taken while they are suspended.
    ///
    /// - Parameters:
    ///   - pause: the pause, if the last turn has already begun it.
    ///   - isLate: called if the process does not give its state in time. Its turns have resumed by then.
    /// - Returns: `nil` if the instance is moving or ending, or its turns do not end in time.
    /// - Throws: ``SealFault`` if the state could not be taken.
    func snapshot(
        of instance: Instance, during pause: Instance.Sealing?, isLate: @escaping @Sendable () -> Void = {}
    ) async throws(SealFault) -> HandedState? {
        if pause == nil { await instance.untilTurnsResume(atMost: Limits.copyRetry) }
        guard let pause = pause ?? instance.pauseTurns() else { return nil }
        // A timer in place of a second task, which would cost as much as the call.
        let timer = calls.deadlines.add(
            .action { [calls] in
                calls.run(instance.resumeTurns(after: pause), in: instance)
                isLate()
            }, at: Clock.elapsed().advanced(by: Limits.handoverTime))
        defer {
            calls.deadlines.cancel(timer)
            calls.run(instance.resumeTurns(after: pause), in: instance)
        }
        do throws(SealFault) {
            let state: HandedState
            if instance.kind.isConcurrent {
                guard await instance.info.record?.holdsEnded(atMost: Limits.pauseLimit) ?? true else { return nil }
                let finished = instance.gate.withLock { $0.copyOfFinishedTurns() }
                state = try await self.state(of: instance, isTimed: false) { finished }
            } else {
                guard await instance.turnsEnded(for: pause, atMost: Limits.pauseLimit) else { return nil }
                state = try await restingState(of: instance, isTimed: false)
            }
            // A move that started meanwhile takes a newer state.
            return instance.isSealed(by: pause) ? state : nil
        } catch {
            if case .busy = error { return nil }
            throw error
        }
    }

    /// Gives a moving instance's final state its line. Replies that wait for replication are sent before the move.
    ///
    /// - Throws: `busy` if a caller is still waiting after `retention`. Moving would fail its call.
    func label(_ state: HandedState, of instance: Instance, _ retention: Duration) async throws(SealFault)
        -> HandedState
    {
        guard let copies = instance.copies, copies.hasState else { return state }
        guard let state = await instance.owner.copies?.label(state, of: copies.id) else {
            throw .noState("it may be outdated")
        }
        guard copies.isSynchronous, await !copies.untilHeld(atMost: Limits.pauseLimit / 2, forCallers: retention),
            copies.callersWait > .zero
        else { return state }
        throw .busy
    }

    /// Whether an ending instance's final state must be replicated for a successor.
    func isCopied(_ instance: Instance, _ end: End) -> Bool {
        guard end.closing == .ended || end.savesState || end.leavesState, let copies = instance.copies, copies.hasState
        else {
            return false
        }
        // It was never in service, and may not even have received its state.
        if !copies.hasBegun.load(ordering: .relaxed) { return false }
        // The stop is not recorded yet, so waiting replies still need their save.
        let hasReceipts = instance.info.record?.state.withLock { !$0.agenda.state.received.isEmpty } ?? false
        if instance.info.isStopAsked, !copies.isSynchronous, !hasReceipts { return false }
        if end.sleeps { return true }
        if case .failed = end.exit { return false }  // The state may have caused the failure.
        return true
    }

    /// - Returns: whether all required copies acknowledged the final state.
    func copyLast(of instance: Instance, _ end: End) async -> Bool {
        guard let copies = instance.copies, instance.isQuiet, let state = try? await restingState(of: instance) else {
            return false
        }
        copies.took(state, isLast: true)
        let isHeld = await copies.untilHeld(
            atMost: end.savesState ? max(end.shutdown, Limits.pauseLimit) : Limits.pauseLimit, forCallers: end.shutdown)
        if isHeld { copies.lastIsHeld() }
        return isHeld
    }

    /// Notifies an instance that moved here of its active role, then starts its turns and body.
    ///
    /// - Parameter pause: the pause that holds its turns; `nil` if no notification is needed.
    func takeUpWork(_ instance: Instance, after pause: Instance.Sealing?) {
        guard let pause, let process = instance.actor as? any HubProcess else {
            return beginBody(of: instance)
        }
        // The task ends after `roleChanged` returns.
        Task.detached {
            await self.tell(.active, to: process, instance)
            self.calls.run(instance.resumeTurns(after: pause), in: instance)
            self.beginBody(of: instance)
        }
    }

    func tell<P: HubProcess>(_ role: Role, to process: P, _ instance: Instance, as turn: TurnID? = nil) async {
        await code(.roleChange, of: instance).run(as: turn) {
            await process.whenLocal { await $0.roleChanged(to: role) }
        }
    }

    /// Retires a standby instance, so that a new instance can reuse its actor.
    func retire(_ standby: Instance) async {
        guard standby.beginEnding() else { return }
        calls.close(standby, .ended, cancellingTurns: false)
        standby.cancelBody()
        _ = await standby.untilQuiet(atMost: standby.shutdown)
    }
}

extension SealFault {
    /// A description for operators.
    var text: String {
        switch self {
        case .busy: "a call to it ran, or waited for replicas or the store, for too long"
        case .bodyRuns: "its run() did not end in time after it was cancelled"
        case .noState(let reason): "its state could not be captured: \(reason)"
        case .earlierRelease: "it has timers, keys, sends, events or a journal, which the target's release lacks"
        case .tooLarge(let bytes): "its state has \(bytes) bytes, more than \(Limits.stateBytes)"
        }
    }
}
