// SPDX-License-Identifier: Apache-2.0

internal import HubCore
internal import Synchronization

// Saves the changes that a `Task` makes to an entity's state after its call has ended. Nothing reports such a change, so
// the hub *looks* for one: a second after each call, then whenever the time since that call has doubled, and before the
// entity sleeps or moves.
extension CallServer {
    /// Makes sure that a look follows soon. The calls of a busy entity share one timer.
    func watchForChanges(afterCallOf instance: Instance) {
        guard instance.copies?.hasState == true else { return }
        let now = Clock.elapsed()
        instance.info.entity?.state.withLock { cell in
            cell.lastCall = now
            let isSoon = exchange(&cell.watchedTime, with: .zero) <= Limits.changeLooks.lowerBound
            if cell.nextLook == nil || !isSoon { scheduleLook(at: instance, &cell, after: now) }
        }
    }

    private func scheduleLook(at instance: Instance, _ cell: inout EntityCell.State, after start: Instant) {
        let pause = min(max(cell.watchedTime, Limits.changeLooks.lowerBound), Limits.changeLooks.upperBound)
        let look: @Sendable () -> Void = {
            if instance.isEnding { return }
            let isDue = instance.info.entity?.state.withLock { cell in
                // A later call has looked itself, so only the time after that is left.
                let isDue = cell.lastCall <= start
                if isDue { cell.watchedTime += pause }
                self.scheduleLook(at: instance, &cell, after: isDue ? Clock.elapsed() : cell.lastCall)
                return isDue
            }
            if isDue == true { Task.detached { await self.lookForChange(in: instance) } }
        }
        if let old = cell.nextLook { deadlines.cancel(old) }
        let time = start.advanced(by: pause).nanoseconds
        let shared = Instant(nanoseconds: time - time % Limits.changeLookSpacing.wholeNanoseconds)
        cell.nextLook = deadlines.add(.action(look), at: shared)
    }

    /// Cancels the next look, whose timer would keep an ended instance in memory.
    func stopWatchingForChanges(of instance: Instance) {
        if let timer = instance.info.entity?.state.withLock({ $0.nextLook.take() }) { deadlines.cancel(timer) }
    }

    /// Runs an empty call if the state has changed, so that it is saved. A call that is running will do that itself.
    func lookForChange(in instance: Instance) async {
        guard let cell = instance.info.entity, instance.role == .active, !instance.isBusy else { return }
        let owner = instance.owner
        await ProcessCode(.takingState, of: instance.child, instance.kind.kind, owner: owner, on: owner.host).run {
            await instance.kind.entity?.noticeChange(instance.actor)
        }
        guard cell.needsSave.load(ordering: .relaxed), let turn = await ownTurn(in: instance, of: nil) else { return }
        await run(turn, in: instance, of: nil, (TurnHandle(), callDeadline)) {
            try? await supervise(nil, of: instance, isCall: false) {}
        }
    }
}
