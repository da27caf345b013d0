// SPDX-License-Identifier: Apache-2.0

internal import HubCore
internal import HubWire
internal import Logging

// No stop is recorded, and so no state erased, until the heirs have what their processes owe.
extension HubRuntime {
    /// See ``AnnouncedStops``.
    struct ComingStop {
        let id = UInt64.random(in: 1 ... .max)
        /// When the debts must be safe.
        let end: Instant
        /// When the members stop expecting it.
        let lapses: Instant
    }

    /// The members' answers to an announcement.
    private struct Round {
        var hosts: Set<NodeName> = []
        var hosted: Set<ChildID> = []
        var owing: Set<ChildID> = []
        var silent: NodeName?
    }

    func possibleDebtors(among children: [ChildID]) -> [ChildID] {
        guard storage != nil || durability.settings.hasReplicas else { return [] }
        return children.filter { child in
            guard let kind = calls.table[ProcessID(hub: id, child: child)]?.kind else { return storage != nil }
            return durability.settings.kinds[kind]?.hasState ?? true
        }
    }

    /// - Parameter only: the one node to tell of the stop, instead of all members.
    /// - Throws: if an heir cannot be saved. A process that has given up its outbox then stops itself later.
    func secureDebts(of children: [ChildID], before stop: ComingStop, telling only: NodeName? = nil) async throws {
        var told: [NodeName] { only.map { [$0] } ?? members.map(\.name) }
        var left = children.filter { hold.mark.phase(of: $0) != .closed }
        guard !left.isEmpty, !isPartitioned, handler.records.allKnowClerks else { return }
        let patience = min(Limits.pauseLimit * 2, Clock.elapsed().duration(to: stop.end) / 4)
        let lastLook = Clock.elapsed().advanced(by: patience)
        var round = await announce(stop, of: left, to: told, within: patience)
        while true {
            // A silent member may run them, and one with a route may be in the middle of a move.
            let unhosted = left.filter { child in
                round.silent == nil && !round.hosted.contains(child)
                    && (calls.table[ProcessID(hub: id, child: child)]?.route == nil || Clock.elapsed() >= lastLook)
            }
            try await each(of: unhosted) { try await self.secureSavedDebts(of: $0, by: stop.end) }
            left.removeAll(where: Set(unhosted).contains)
            guard let first = round.owing.min() ?? left.first else { return }
            if hold.isOn { try await each(of: Array(round.owing)) { await self.exemptFromBackup($0) } }
            guard Clock.elapsed().advanced(by: patience) < stop.end else {
                throw unsecured(first, round.silent.map { "node \($0) does not answer" } ?? "the deadline passed")
            }
            // Only an answer that comes after all members were told shows that nothing has moved past them.
            if left.allSatisfy(round.hosted.contains) {
                round = await announce(stop, of: left, to: Array(round.hosts), within: patience)
            }
            if !left.allSatisfy(round.hosted.contains) {
                try await Task.sleep(for: Limits.declaredLook)
                round = await announce(stop, of: left, to: told, within: patience)
            }
            if round.owing.isEmpty, left.allSatisfy(round.hosted.contains) { return }
        }
    }

    /// Tells the members once the stop can no longer arrive.
    func callOff(_ stop: ComingStop, after operation: OperationRecord) {
        // The task ends with the operation.
        Task.detached {
            let outcome = try? await operation.outcome()
            let isKnown = outcome?.children.allSatisfy { $0.1.error(of: $0.0)?.outcome != .unknown }
            guard isKnown ?? !operation.wasSent else { return }
            for member in self.members { self.handler.records.send(.stopOver(stop.id), to: member.name) }
        }
    }

    /// For a child that the hub stops by itself.
    func settleDebts(of child: ChildID, since: Stamp, isRunning: Bool) {
        let end = Clock.elapsed().advanced(by: Limits.operationDeadline)
        // The machine counts these tasks. Each ends by its deadline, or when a backup or a restore lets it.
        Task.detached { [self] in
            do {
                if isPartitioned { throw unsecured(child, "the hub has no quorum here") }
                if isRunning {
                    try await secureDebts(of: [child], before: ComingStop(end: end, lapses: end))
                } else {
                    try await secureSavedDebts(of: child, by: end)
                }
                driver.post(.debtsTried(child, since: since, areSafe: true))
            } catch {
                await pause(after: error, of: child)
                if !isOver { driver.post(.debtsTried(child, since: since, areSafe: false)) }
            }
        }
    }

    /// For the stops that this node is about to record. See ``DebtCheck``.
    func checkDebts(_ check: DebtCheck) {
        let end = Clock.elapsed().advanced(by: Limits.operationDeadline)
        // The machine holds a child in one check at a time. The task ends by its deadline.
        Task.detached { [self] in
            let (stop, host) = (ComingStop(end: end, lapses: end), check.host ?? calls.name)
            let debtors = possibleDebtors(among: check.children).filter { hold.mark.phase(of: $0) != .closed }
            // The requester has seen to those, but their host may have been told too late to answer it.
            let expected = check.isRollback ? [] : debtors.filter(handler.records.isStopAnnounced)
            var owing = await announce(stop, of: expected, to: [host], within: Limits.pauseLimit).owing
            owing.formUnion(await secure(Set(debtors).subtracting(expected).sorted(), on: host, before: stop))
            if isOver { return }
            if !debtors.isEmpty { handler.records.send(.stopOver(stop.id), to: host) }
            driver.post(.debtsChecked(check.number, owing: owing.sorted()))
        }
    }

    /// - Returns: those that may still owe.
    private func secure(_ children: [ChildID], on host: NodeName, before stop: ComingStop) async -> Set<ChildID> {
        guard let first = children.first else { return [] }
        let result = await calls.deadlines.within(Clock.elapsed().duration(to: stop.end)) {
            try await self.secureDebts(of: children, before: stop, telling: host)
        }
        guard case .failure(let error) = result ?? .failure(unsecured(first, "the deadline passed")) else { return [] }
        await pause(after: error, of: first)
        let round = await announce(stop, of: children, to: [host], within: Limits.pauseLimit)
        return Set(children).subtracting(round.hosted).union(round.owing)
    }

    private func pause(after error: any Error, of child: ChildID) async {
        if isOver { return }
        handler.records.log("a stop waits until what its process owes is saved", child, ["why": "\(error)"])
        try? await Task.sleep(for: Limits.declaredRetry)
    }

    private func unsecured(_ child: ChildID, _ why: String) -> HubError {
        HubError(.notStored, "\(child): what it still owes is not saved, so repeat the stop: \(why)", outcome: .unknown)
    }

    private func each(of children: [ChildID], _ body: @escaping @Sendable (ChildID) async throws -> Void) async throws {
        try await withThrowingTaskGroup(of: Void.self) { group in
            // Members answer only a few questions about a backup at once.
            let width = hold.isOn ? max(1, Limits.storeInquiries / 4) : Limits.copiesPerMessage
            for (place, child) in children.enumerated() {
                if place >= width { try await group.next() }
                group.addTask { try await body(child) }
            }
            try await group.waitForAll()
        }
    }

    private func announce(_ stop: ComingStop, of children: [ChildID], to nodes: [NodeName], within time: Duration) async
        -> Round
    {
        let (size, left) = (Limits.copiesPerMessage, Clock.elapsed().duration(to: stop.lapses))
        return await withTaskGroup(of: (NodeName, [ChildID], RecordMessage?).self) { group in
            for share in stride(from: 0, to: children.count, by: size).map({ Array(children[$0...].prefix(size)) }) {
                for node in nodes {
                    group.addTask {
                        let answer = await self.handler.records.ask(node, within: time) {
                            .stopComing(share, request: $0, stop: stop.id, within: left)
                        }
                        return (node, share, answer)
                    }
                }
            }
            var round = Round()
            for await (node, share, answer) in group {
                guard case .owing(_, let owing, let absent)? = answer else {
                    round.silent = node
                    continue
                }
                if absent.count < share.count { round.hosts.insert(node) }
                round.hosted.formUnion(Set(share).subtracting(absent))
                round.owing.formUnion(owing)
            }
            return round
        }
    }
}

// MARK: - Processes without an instance

extension HubRuntime {
    /// For a process that sleeps, has failed or has lost its host.
    private func secureSavedDebts(of child: ChildID, by end: Instant) async throws {
        guard let heir = handler.records.heir(of: child), hold.mark.phase(of: child) != .closed else { return }
        for call in Parcel(keys: nil).calls(with: try await savedDebts(for: heir, by: end)) {
            await exemptFromBackup(child)
            var delivery = Delivery.missed("the deadline passed", .notExecuted)
            for _ in 1...2 where delivery != .committed && !Task.isCancelled {
                delivery = await hold.attempt(from: child, toHeir: true) {
                    do { _ = try await handler.records.call(call, of: heir, by: end) } catch {
                        return .missed("\(error)", .unknown)
                    }
                    return .committed
                }
            }
            guard delivery == .committed else { throw unsecured(child, "\(delivery)") }
        }
    }

    /// - Throws: if the state is out of reach. One that is there but cannot be decoded must be stoppable.
    private func savedDebts(for heir: Clerk, by end: Instant) async throws -> [RecordChange] {
        let child = heir.sender
        func read() async throws -> [RecordChange] {
            let time = Clock.elapsed().duration(to: end)
            guard let copy = try await handler.records.savedCopy(of: child, within: time) else { return [] }
            guard let record = try? RecordContents(copy.state).library else { return lose("its record is unknown") }
            let kind = copy.child?.kind ?? calls.table[ProcessID(hub: id, child: child)]?.kind
            return record.debts(of: child, at: calls.wall)
                + (kind.map { record.unmadeCallBacks(of: $0, for: heir) } ?? [])
        }
        func lose(_ why: String) -> [RecordChange] {
            handler.records.log(
                "a stop discards a state that cannot be decoded, with any sends in it", child, ["why": why],
                isRateLimited: false)
            return []
        }
        var why = ""
        // Twice, because an outage may end between a read and the question to the stores.
        for _ in 1...2 {
            do { return try await read() } catch let error as HubError {
                why = error.message
                guard error.code == .notStored, storage != nil, (try? await checkKeepers()) != nil,
                    (try? await heads(of: [child])) != nil
                else { throw unsecured(child, why) }
            }
        }
        return lose(why)
    }
}
