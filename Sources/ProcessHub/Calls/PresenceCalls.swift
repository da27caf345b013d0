// SPDX-License-Identifier: Apache-2.0

internal import HubCore
internal import Synchronization

// Tracks which users follow an entity (see `PresenceTracking`). Gateways, the nodes that apps connect to, report their
// users at each change and every few seconds. Each report renews the users' leases. `Leases` decides in memory who is
// present, and this file ticks it once a second.
//
// The resulting list is stored as the argument of a timer that never fires. So it is saved and rolled back with the
// state, and earlier versions of the library preserve it. While users are present, all nodes know the entity and the
// store lists it as due, so that it is restarted after any crash.
extension SavedTimer {
    init(_ list: PresenceList, with codec: Codec) throws {
        let call = SavedCall(MethodName(PresenceReport.name), try codec.encode([list]))
        self.init(PresenceReport.name, call, at: Self.never)
    }

    var isOfLibrary: Bool { name == Self.expiryName || name == PresenceReport.name }
}

extension CallDriver {
    func presenceList(of info: InstanceInfo) -> PresenceList? {
        guard let timer = info.readSystemState({ $0.timers[PresenceReport.name] }) ?? nil else { return nil }
        return try? codec.decode([PresenceList].self, from: timer.call.arguments).first
    }

    func send(_ report: PresenceReport, to id: ProcessID, of kind: ProcessKind) async throws {
        let frame = CallFrame(begunUntil: Clock.elapsed().advanced(by: PresenceLimits.reportTime))
        let method = sender.method(MethodName(PresenceReport.name), of: kind)
        _ = try await withOrigin(kinds.origin(.presence, named: "")) {
            try await sender.callRemotely(id, method, try codec.encode([report]), frame)
        }
    }

    /// Applies a gateway's report to the instance's leases, which are first created from `list` if there are none.
    ///
    /// - Parameters:
    ///   - list: the users that the system state has.
    ///   - report: passed by the turn that will store the result.
    /// - Returns: the users who hold a lease now.
    @discardableResult
    func lease(to list: PresenceList, at instance: Instance, hearing report: PresenceReport? = nil) -> PresenceList {
        guard let cell = instance.info.entity?.presence else { return PresenceList() }
        let (leased, isFirst) = cell.state.withLock { state -> (PresenceList, Bool) in
            let isFirst = state.leases == nil
            var leases = state.leases.take() ?? Leases(inheriting: list)
            if let report { leases.heard(report) }
            let leased = leases.updating(list)
            if report != nil { state.needsSavingTurn = leased != list }
            state.leases = leases
            return (leased, isFirst)
        }
        // The task ends with the instance or its leases.
        if isFirst { Task.detached { await self.countSeconds(of: instance, cell) } }
        return leased
    }

    /// Ages the leases once a second. Seconds in which the instance is suspended or stuck in one turn do not count,
    /// because no report could have renewed a lease.
    private func countSeconds(of instance: Instance, _ cell: PresenceCell) async {
        var lastTurns: UInt64?
        while (try? await Task.sleep(for: .seconds(1))) != nil, !instance.isEnding, !isOver, !hasCrashed {
            let (turns, isInTurn, isSuspended) = instance.readMailbox {
                ($0.version, $0.runningCount > 0, $0.isSuspended)
            }
            if lastTurns == nil { instance.owner.systemStates?.register(instance.child) }
            defer { lastTurns = turns }
            if isSuspended || (isInTurn && turns == lastTurns) { continue }
            // `nil` if no lease is left; otherwise whether a turn must update the saved list.
            let needsSavingTurn = cell.state.withLock { state -> Bool? in
                let silence = state.leases?.silence
                let hasLeft = state.leases?.secondPassed() == true
                if hasLeft || state.leases?.silence != silence { state.needsSavingTurn = true }
                if state.leases?.isEmpty == true, !state.needsSavingTurn { state.leases = nil }
                return state.leases == nil ? nil : state.needsSavingTurn
            }
            guard let needsSavingTurn else { return }
            // An empty report makes the entity run that turn.
            if needsSavingTurn { try? await send(PresenceReport(gateway: 0), to: instance.id, of: instance.kind.kind) }
        }
    }
}
