// SPDX-License-Identifier: Apache-2.0

internal import HubCore

/// Updates the ``ReadTable``, which says where each process runs, and re-routes the calls that wait for a change.
///
/// A *route* names a node and an epoch: the higher epoch wins.
extension CallSender {
    func publish(_ rows: [ReadRow], of hub: HubID) {
        for row in rows {
            let id = ProcessID(hub: hub, child: row.child)
            table.publish(
                row.content, of: id, isComing: row.isComing, failures: row.failures, failedOn: row.failedOn,
                isUnregistered: row.isUnregistered, parent: row.parent)
        }
        // Check after writing, so a call that starts waiting concurrently either sees the row or is notified.
        guard waiting.hasCallersOfProcesses else { return }
        for row in rows { changed(ProcessID(hub: hub, child: row.child)) }
    }

    /// Re-routes a hub's waiting calls after its initial sync or during its shutdown, so that calls to a process that
    /// will not start fail.
    func informed(of hub: HubID) {
        for process in waiting.processes where process.hub == hub { changed(process) }
    }

    /// Records a newer activation reported by a process. Implausible epochs are ignored.
    ///
    /// - Parameter isComing: whether the activation may not have started yet.
    func raise(_ id: ProcessID, to route: Route, isComing: Bool = true) {
        guard observe(route.epoch) else { return }
        if table.raise(id, to: route, isComing: isComing) {
            changed(id)
        } else if table[id] == nil {
            home?.raiseRecentRoute(of: id, to: route)
        }
    }

    /// Re-routes the calls that wait for this process.
    func changed(_ id: ProcessID) {
        for call in waiting.callers(of: id) { perform(reroute(call), for: call) }
    }
}

// MARK: - Instances of this node

extension CallServer {
    /// Lets calls reach an instance.
    ///
    /// - Returns: the displaced instance: one with a lower epoch, or this one if a higher epoch is already open.
    func open(_ instance: Instance) -> Instance? {
        watch.begin()
        let displaced = table.open(instance, at: Route(node: name, epoch: instance.epoch))
        if displaced !== instance, sender.waiting.hasCallersOfProcesses { sender.changed(instance.id) }
        return displaced
    }

    /// Makes an instance unreachable.
    func close(_ instance: Instance, successor: Route?) {
        table.close(instance, successor: successor)
        if sender.waiting.hasCallersOfProcesses { sender.changed(instance.id) }
    }
}
