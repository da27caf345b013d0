// SPDX-License-Identifier: Apache-2.0

package import HubCore
internal import Synchronization

/// The bans after traps that the hubs of a node have decided, and their restores, for calls and instances to obey.
final class BanBoard: Sendable {
    private let hubs = Mutex<[HubID: Bans]>([:])
    /// Spares calls the lock.
    private let isInUse = Atomic(false)
    private let restores = Mutex<[HubID: RestoreStatus]>([:])
    private let isAnyClosed = Atomic(false)

    subscript(hub: HubID) -> Bans { hubs.withLock { $0[hub] } ?? Bans() }
    func replace(with bans: Bans, of hub: HubID) {
        hubs.withLock { hubs in
            hubs[hub] = bans.isEmpty ? nil : bans
            isInUse.store(!hubs.isEmpty, ordering: .relaxed)
        }
    }

    func replace(with status: RestoreStatus, of hub: HubID) {
        restores.withLock { restores in
            restores[hub] = status.phase == .closed ? status : nil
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
    func bars(_ instance: Instance) -> Bool { isClosed(instance) || ban(on: .serving, of: instance) != nil }

    func ban(of id: ProcessID, _ kind: ProcessKind) -> Ban? {
        guard isInUse.load(ordering: .relaxed) else { return nil }
        if let ban = self[id.hub.shown].ban(of: id.child, kind) { return ban }
        // Standbys obey a ban for longer. Their bans are listed under the id of the hub's copies.
        guard id.hub.isOfCopies, let ban = self[id.hub.shown.ofCopies].ban(of: id.child, kind) else { return nil }
        return ban.barsInstances ? ban : nil
    }

    /// The ban that keeps this sort of an instance's code from running.
    @inline(__always)
    func ban(on code: TrapSite.Code, of instance: Instance) -> Ban? {
        guard isInUse.load(ordering: .relaxed), let ban = ban(of: instance.id, instance.kind.kind) else { return nil }
        return ban.bars(code) || (instance.stateOnly != nil && ban.barsInstances) ? ban : nil
    }

    /// The error for a call to an instance that must not serve. Calls to a state-only instance whose ban has ended get
    /// none: they wait for its successor, and must not reach its gate.
    @inline(__always)
    func refusal(by instance: Instance) -> HubError? {
        if isClosed(instance) { return HubError(restoring: instance.owner.shownHub) }
        return ban(on: .serving, of: instance).map { HubError($0, "\(instance.id)", outcome: .notExecuted) }
    }

    func refusal(ofStateOnly id: ProcessID, _ kind: ProcessKind) -> HubError {
        ban(of: id, kind).map { HubError($0, "\(id)", outcome: .notExecuted) }
            ?? HubError(.trapped, "\(id): the process is about to restart after a trap", outcome: .notExecuted)
    }

    /// The ban that leaves a process without an actor, so that calls would wait in vain.
    func banOnInstances(of id: ProcessID, _ kind: ProcessKind) -> Ban? {
        ban(of: id, kind).flatMap { $0.barsInstances ? $0 : nil }
    }
}

extension HubError {
    /// It has no code of its own, because an earlier release gives up a send after errors that it does not know.
    package init(restoring hub: HubID) {
        self.init(
            .notStored, "hub \(hub) is being restored; if that was interrupted, repeat or cancel the restore",
            outcome: .notExecuted)
    }

    init(_ ban: Ban, _ call: String, outcome: Outcome) {
        self.init(ban.errorCode, "\(call): \(ban.reason)", outcome: outcome)
    }
}
