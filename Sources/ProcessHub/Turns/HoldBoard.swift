// SPDX-License-Identifier: Apache-2.0

package import HubCore
internal import Synchronization

/// The holds after traps that the hubs of a node have decided, and their restores, for calls and instances to obey.
final class HoldBoard: Sendable {
    private let hubs = Mutex<[HubID: Holds]>([:])
    /// Spares calls the lock.
    private let isInUse = Atomic(false)
    private let restores = Mutex<[HubID: RestoreMark]>([:])
    private let isAnyClosed = Atomic(false)

    subscript(hub: HubID) -> Holds { hubs.withLock { $0[hub] } ?? Holds() }
    func replace(with holds: Holds, of hub: HubID) {
        hubs.withLock { hubs in
            hubs[hub] = holds.isEmpty ? nil : holds
            isInUse.store(!hubs.isEmpty, ordering: .relaxed)
        }
    }

    func replace(with mark: RestoreMark, of hub: HubID) {
        restores.withLock { restores in
            restores[hub] = mark.phase == .closed ? mark : nil
            isAnyClosed.store(!restores.isEmpty, ordering: .relaxed)
        }
    }

    /// Whether a restore keeps callers from the instance.
    @inline(__always)
    private func isClosed(_ instance: Instance) -> Bool {
        guard isAnyClosed.load(ordering: .relaxed) else { return false }
        return restores.withLock { $0[instance.owner.shownHub] }?.phase(of: instance.child) == .closed
    }

    /// Whether the instance may run neither turns nor `run()`.
    @inline(__always)
    func bars(_ instance: Instance) -> Bool { isClosed(instance) || hold(on: .serving, of: instance) != nil }

    func hold(of id: ProcessID, _ kind: ProcessKind) -> Hold? {
        guard isInUse.load(ordering: .relaxed) else { return nil }
        if let hold = self[id.hub.shown].hold(of: id.child, kind) { return hold }
        // The key of the copies has the holds that standbys still obey.
        guard id.hub.isOfCopies, let hold = self[id.hub.shown.ofCopies].hold(of: id.child, kind) else { return nil }
        return hold.barsInstances ? hold : nil
    }

    /// The hold that keeps this sort of an instance's code from running.
    @inline(__always)
    func hold(on code: TrapSite.Code, of instance: Instance) -> Hold? {
        guard isInUse.load(ordering: .relaxed), let hold = hold(of: instance.id, instance.kind.kind) else { return nil }
        return hold.bars(code) || (instance.husk != nil && hold.barsInstances) ? hold : nil
    }

    /// The error for a call to an instance that must not serve. Calls to a husk whose hold has ended get none: they
    /// wait for its successor, and must not reach its gate.
    @inline(__always)
    func refusal(by instance: Instance) -> HubError? {
        if isClosed(instance) { return HubError(restoring: instance.owner.shownHub) }
        return hold(on: .serving, of: instance).map { HubError($0, "\(instance.id)", outcome: .notExecuted) }
    }

    func refusal(ofHusk id: ProcessID, _ kind: ProcessKind) -> HubError {
        hold(of: id, kind).map { HubError($0, "\(id)", outcome: .notExecuted) }
            ?? HubError(.trapped, "\(id): the process is about to restart after a trap", outcome: .notExecuted)
    }

    /// The hold that leaves a process without an actor, so that calls would wait in vain.
    func vacancy(of id: ProcessID, _ kind: ProcessKind) -> Hold? {
        hold(of: id, kind).flatMap { $0.barsInstances ? $0 : nil }
    }
}

extension HubError {
    /// It has no code of its own, because an earlier release gives up a send after errors that it does not know.
    package init(restoring hub: HubID) {
        self.init(
            .notStored, "hub \(hub) is being restored; if that was interrupted, repeat or cancel the restore",
            outcome: .notExecuted)
    }

    init(_ hold: Hold, _ call: String, outcome: Outcome) {
        self.init(hold.errorCode, "\(call): \(hold.reason)", outcome: outcome)
    }
}
