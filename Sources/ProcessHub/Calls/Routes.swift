// SPDX-License-Identifier: Apache-2.0

internal import HubCore
internal import Synchronization

/// Writes to the read table, which calls and lookups read.
extension CallDriver {
    /// Publishes rows from a hub's state machine.
    func publish(_ rows: [ReadRow], of hub: HubID) {
        for row in rows {
            let id = ProcessID(hub: hub, child: row.child)
            table.publish(row.content, of: id, isComing: row.isComing, failures: row.failures)
        }
        // Check after writing, so a call that starts waiting concurrently either sees the row or is notified.
        guard waiting.hasCallersOfProcesses else { return }
        for row in rows { changed(ProcessID(hub: hub, child: row.child)) }
    }

    /// Re-routes waiting calls after a hub's initial sync or during its shutdown, so that those that wait in vain fail.
    func informed(of hub: HubID) {
        for process in waiting.processes where process.hub == hub { changed(process) }
    }

    /// Records a newer activation reported by a process. Implausible epochs are ignored.
    ///
    /// - Parameter isComing: whether the activation may not have started yet.
    func raise(_ id: ProcessID, to route: Route, isComing: Bool = true) {
        guard observe(route.epoch) else { return }
        if table.raise(id, to: route, isComing: isComing) { changed(id) }
    }

    func changed(_ id: ProcessID) {
        for call in waiting.callers(of: id) { perform(reroute(call), for: call) }
    }
}

// MARK: - Instances of this node

/// Why an instance closes, which determines what happens to the calls queued at its gate.
enum Closing: Equatable, Sendable {
    /// The process was stopped.
    case stopped
    /// The instance ended. Calls wait until the table shows whether there is a next activation.
    case ended
    /// The process continues at this route.
    case superseded(Route)
}

extension CallDriver {
    /// Lets calls reach an instance.
    ///
    /// - Returns: the displaced instance: one with a lower epoch, or this one if a higher epoch is already open.
    func open(_ instance: Instance) -> Instance? {
        watch.begin()
        let displaced = table.open(instance, at: Route(node: name, epoch: instance.epoch))
        if displaced !== instance, waiting.hasCallersOfProcesses { changed(instance.id) }
        return displaced
    }

    /// Gives a running instance a higher epoch and updates its route.
    func renew(_ instance: Instance, under epoch: Epoch) {
        instance.copies?.renewed(under: epoch)
        instance.gate.withLock { $0.take(epoch) }
        instance.info.update { $0.epoch = epoch }
        raise(instance.id, to: Route(node: name, epoch: epoch), isComing: false)
    }

    /// Makes an instance unreachable and refuses its queued calls.
    ///
    /// - Parameter cancellingTurns: whether turns that have a task of their own are cancelled.
    func close(_ instance: Instance, _ closing: Closing, cancellingTurns: Bool) {
        let refusal: Refusal
        switch closing {
        case .stopped:
            refusal = .stopped
            table.close(instance, successor: nil)
        case .ended:
            refusal = .notHere
            table.close(instance, successor: nil)
        case .superseded(let route):
            refusal = .redirect(route)
            table.close(instance, successor: route)
        }
        let stop = instance.gate.withLock { $0.stop() }
        turnAway(stop.refused, from: instance, closing, with: refusal)
        if cancellingTurns { for turn in stop.cancelled { instance.cancel(turn) } }
        if waiting.hasCallersOfProcesses { changed(instance.id) }
    }

    /// Lets no more calls reach an instance that goes on for its sends.
    func retire(_ instance: Instance) {
        turnAway(instance.gate.withLock { $0.retire() }, from: instance, .ended, with: .notHere)
    }

    private func turnAway(_ waiters: [Waiter], from instance: Instance, _ closing: Closing, with refusal: Refusal) {
        var casts: [LocalCast] = []
        for waiter in waiters {
            if case .cast(let cast) = waiter, closing != .stopped {
                casts.append(cast)
            } else if case .wire(let call) = waiter, closing == .ended, instance.runs(anyOf: call.chain) {
                refuse(waiter, .stopped)  // The next instance waits for the turn that waits for this call.
            } else {
                refuse(waiter, refusal)
            }
        }
        if !casts.isEmpty { forward(casts, after: refusal, at: instance) }
    }
}
