// SPDX-License-Identifier: Apache-2.0

internal import HubCore
internal import HubTransport
internal import Logging
internal import Synchronization

// Reports *stalled* processes to operators, in the log and in a gauge. A process is stalled if it has been unable to
// start or to commit for ``Limits/stall``. The hub's machines know which processes are, and what each waits for.

extension HubRuntime {
    var stalledChildren: Set<ChildID> {
        Set(
            driver.inspect { $0.stalledChildren(at: Clock.elapsed()) }
                + durability.driver.inspect { $0.stalledChildren })
    }

    /// Describes what each of these children waits for: a start, a save, a deferred move or a transaction.
    func stalls(of children: [ChildID]) -> [ProcessStall] {
        if children.isEmpty { return [] }
        let now = Clock.elapsed()
        var stalls = driver.inspect { $0.stalls(of: children, at: now) }
        stalls += durability.driver.inspect { $0.stalls(of: children) }
        stalls += driver.inspect { machine in children.compactMap { machine.deferredMove(of: $0, at: now) } }
        for child in children where !stalls.contains(where: { $0.child == child }) {
            if let stall = handler.transactions?.held.withLock({ $0.stall(of: child, at: now) }) {
                stalls.append(stall)
            }
        }
        return stalls.map { stall in
            ProcessStall(
                hub: id.rawValue, id: stall.child.rawValue, node: calls.name.rawValue, work: stall.work.rawValue,
                seconds: Int(stall.since.duration(to: now).components.seconds),
                awaited: stall.awaited.capped(bytes: ObservationLimits.errorBytes))
        }
    }

    /// Checks periodically until the hub ends: updates the gauge, and logs each new stall once, a few per check.
    func watchStalls(logged: Set<ChildID> = []) {
        LoopTimer.after(Limits.stallCheck) { [weak self] in
            // The timers' thread must not wait for a machine.
            LoopTimer.soon { [weak self] in self?.checkStalls(logged: logged) }
        }
    }

    private func checkStalls(logged: Set<ChildID>) {
        let stalled = isOver ? [] : stalledChildren
        calls.meters.stalledProcesses(stalled.count, of: id.rawValue)
        if let count = handler.transactions?.held.withLock({ $0.count }) {
            calls.meters.entitiesInTransactions(isOver ? 0 : count, of: id.rawValue)
        }
        if isOver { return }
        let news = Array(stalled.lazy.filter { !logged.contains($0) }.prefix(ObservationLimits.shownFailures))
        for stall in stalls(of: news) {
            var facts: Logger.Metadata = [
                "child": "\(Escaped(stall.id))", "seconds": "\(stall.seconds)", "waitsFor": "\(Escaped(stall.awaited))",
            ]
            let process = ProcessID(hub: id, child: ChildID(stall.id))
            if let failure = calls.observatory.memory.withLock({ $0.failures[process] }) {
                facts["lastFailure"] = "\(Escaped(failure.error))"
            }
            logger.warning("a process is unable to \(stall.work)", metadata: facts)
        }
        if stalled.isEmpty, !logged.isEmpty { logger.notice("no process is stalled any more") }
        watchStalls(logged: logged.intersection(stalled).union(news))
    }
}
