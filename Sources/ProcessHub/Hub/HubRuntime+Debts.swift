// SPDX-License-Identifier: Apache-2.0

internal import HubCore
internal import HubWire
internal import Logging

// Before a stop erases processes, has their hosts pass what they still owe to their heirs.
extension HubRuntime {
    func possibleDebtors(among children: [ChildID]) -> [ChildID] {
        guard storage != nil || durability.settings.hasReplicas else { return [] }
        return children.filter { child in
            guard let kind = calls.table[ProcessID(hub: id, child: child)]?.kind else { return storage != nil }
            return durability.settings.kinds[kind]?.hasState ?? true
        }
    }

    /// - Throws: if an heir cannot be saved. A process that has given up its outbox then stops itself later.
    func secureDebts(of children: [ChildID], by end: Instant) async throws {
        var hosted = children.filter { hold.mark.phase(of: $0) != .closed }
        guard !isPartitioned, handler.records.allKnowClerks else { return }
        let patience = min(Limits.pauseLimit * 2, Clock.elapsed().duration(to: end) / 4)
        var (open, lastLook, announced) = (hosted, Instant?.none, Clock.elapsed())
        while let first = open.first {
            guard Clock.elapsed().advanced(by: patience) < end else { throw unsecured(first, "the deadline passed") }
            let hosts = Dictionary(grouping: open) { calls.table[ProcessID(hub: id, child: $0)]?.route?.node }
            var unhosted = hosts[nil] ?? []
            if unhosted.isEmpty {
                if open.count == hosted.count { announced = Clock.elapsed() }
                lastLook = lastLook ?? Clock.elapsed().advanced(by: patience)
                let (owing, absent) = await announceStop(to: hosts, within: patience)
                open = owing + absent
                // One that is absent may be in the middle of a move.
                if Clock.elapsed() >= lastLook ?? end { unhosted = absent }
                if !absent.isEmpty { try await Task.sleep(for: Limits.declaredLook) }
            }
            try await secureSavedDebts(of: unhosted, by: end)
            let done = Set(unhosted)
            hosted.removeAll(where: done.contains)
            open.removeAll(where: done.contains)
            // Those that are ready must go on waiting for the stop.
            if announced.duration(to: Clock.elapsed()) > Limits.stopExpected / 2 { open = hosted }
        }
    }

    private func unsecured(_ child: ChildID, _ why: String) -> HubError {
        HubError(.notStored, "\(child): what it still owes is not saved, so repeat the stop: \(why)", outcome: .unknown)
    }

    private func secureSavedDebts(of children: [ChildID], by end: Instant) async throws {
        try await withThrowingTaskGroup(of: Void.self) { group in
            for (place, child) in children.enumerated() {
                if place >= Limits.copiesPerMessage { try await group.next() }
                group.addTask { try await self.secureSavedDebts(of: child, by: end) }
            }
            try await group.waitForAll()
        }
    }

    private func announceStop(to hosts: [NodeName?: [ChildID]], within time: Duration) async -> ([ChildID], [ChildID]) {
        let size = Limits.copiesPerMessage
        let shares = hosts.flatMap { host, all in
            stride(from: 0, to: all.count, by: size).map { (host, Array(all[$0...].prefix(size))) }
        }
        return await withTaskGroup(of: ([ChildID], [ChildID]).self) { group in
            for case (let host?, let children) in shares {
                group.addTask {
                    let answer = await self.handler.records.ask(host, within: time) {
                        .stopComing(children, request: $0)
                    }
                    guard case .owing(_, let owing, let absent)? = answer else { return ([], children) }
                    return (owing, absent)
                }
            }
            return await group.reduce(([], [])) { ($0.0 + $1.0, $0.1 + $1.1) }
        }
    }

    /// For a process that sleeps, keeps failing or has lost its host. One whose state cannot be read must be stoppable.
    private func secureSavedDebts(of child: ChildID, by end: Instant) async throws {
        guard let heir = handler.records.heir(of: child) else { return }
        let debts: [RecordChange]
        do {
            debts = try await handler.records.savedRecord(of: child, within: Clock.elapsed().duration(to: end)).debts(
                of: child, at: calls.wall)
        } catch {
            if error.code == .deadlineExceeded { throw unsecured(child, error.message) }
            return logger.warning(
                "a process is stopped although its state cannot be read: any sends in it are lost",
                metadata: ["child": "\(Escaped(child.rawValue))", "why": "\(error)"])
        }
        for call in Parcel(keys: nil).calls(with: debts) {
            var delivery = Delivery.missed("the deadline passed", .notExecuted)
            for _ in 1...2 where delivery != .committed && !Task.isCancelled {
                delivery = await hold.attempt(from: child) {
                    do { _ = try await handler.records.call(call, of: heir, by: end) } catch {
                        return .missed("\(error)", .unknown)
                    }
                    return .committed
                }
            }
            guard delivery == .committed else {
                throw unsecured(child, "\(delivery)")
            }
        }
    }
}
