// SPDX-License-Identifier: Apache-2.0

internal import HubCore
internal import Synchronization

// Keeps the ``FailingWorkTable`` current. It shows operators the background work that keeps failing: timers, sends and
// activities.

extension Node {
    private var failingEntries: [FailingWorkTable.Entry] {
        calls.observatory.failingWork.withLock { Array($0.entries.values) }
    }

    /// All failing work that this node knows of: live lists that are not kept current, the entries of the table, and
    /// gateway endpoints. Reading it first refreshes the entries of the processes that run here.
    var failingWork: [FailingWork] {
        let wall = calls.wall
        for id in failingEntries.map(\.id) {
            guard let systemState = calls.table.instance(id)?.info.systemState else { continue }
            calls.observatory.noteFailures(in: systemState, of: id, at: wall)
        }
        let lists = hubs.flatMap { hub in
            hub.runtime.handler.lists.failures.map { kind, failure in
                let id = ProcessID(hub: hub.id, child: ChildID(kind.rawValue))
                return FailingWork(.list, of: id, "a list on \(name) is not live: \(failure.message)")
            }
        }
        return lists + calls.observatory.failingWork.withLock { $0.current(at: Observatory.now, wall: wall) }
            + calls.observatory.endpoints.withLock { $0 }.compactMap { $0.failure(on: name) }
    }

    /// Updates the gauges, and rereads the saved state of some failing processes that no longer run here, because they
    /// may have stopped or recovered.
    package func reviewFailingWork() async {
        let all = failingWork
        for hub in hubs { Meters.show(all, in: hub.id.rawValue) }
        let absent = failingEntries.map(\.id).filter { calls.table.instance($0) == nil }
        for id in absent.shuffled().prefix(ObservationLimits.failingSleepers.read) where !Task.isCancelled {
            guard let systemStates = (components[id.hub] as? HubRuntime)?.handler.systemStates,
                let saved = try? await systemStates.savedSystemState(of: id.child, within: ObservationLimits.timeout)
            else { continue }
            let entry = FailingWorkTable.Entry(id, saved, at: calls.wall)
            if calls.table.instance(id) == nil { calls.observatory.failingWork.withLock { $0.update(entry) } }
        }
    }

    /// Hands the table's entries to another member when this node leaves. Otherwise a deploy would hide the failures of
    /// sleeping processes until their next attempts.
    func passOnFailingWork() async {
        let entries = Array(failingEntries.prefix(ObservationLimits.failingSleepers.passedOn))
        guard !entries.isEmpty, let successor = sampleSource.replicas(among: members).first else { return }
        let _: Bool? = try? await ask(successor.node, .failingWork(entries))
    }
}
