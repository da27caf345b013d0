// SPDX-License-Identifier: Apache-2.0
internal import HubCore

// Runs a process's code so that a trap can be attributed to it, and enforces the penalties that keep such code from
// running again. See `PenaltyBoard`. Meanwhile a state-only instance holds the process's encoded state.

extension Instances {
    func code(_ site: TrapSite, of instance: Instance) -> ProcessCode {
        ProcessCode(site, of: instance.child, instance.kind.kind, owner: instance.owner, on: self)
    }

    /// Runs code that takes, gives or merges an instance's state, unless a penalty bars it.
    func run<Value>(_ site: TrapSite, of instance: Instance, as turn: TurnID? = nil, _ body: () async throws -> Value)
        async -> Result<Value, SealFault>
    {
        do {
            if instance.stateOnly != nil { throw penalties.refusal(ofStateOnly: instance.id, instance.kind.kind) }
            if let penalty = penalties.penalty(on: site.code, of: instance) {
                throw HubError(penalty, site.name, outcome: .notExecuted)
            }
            return .success(try await code(site, of: instance).run(as: turn, body))
        } catch {
            return .failure(error as? SealFault ?? .noState(Self.text(of: error)))
        }
    }

    /// Like `run(_:of:as:_:)`, with a timeout.
    ///
    /// - Returns: the error text; `nil` on success.
    func inTime(
        _ site: TrapSite, of instance: Instance, as turn: TurnID? = nil,
        _ body: @escaping @Sendable () async throws -> Void
    ) async -> String? {
        switch await inTime({ try await self.run(site, of: instance, as: turn, body).get() }) {
        case .success: nil
        case .failure(SealFault.noState(let why)): why
        case .failure(let error): Self.text(of: error)
        }
    }

    func inTime<Value: Sendable>(_ body: @escaping @Sendable () async throws -> Value) async -> Result<Value, any Error>
    {
        let late = HubError(.deadlineExceeded, "it did not return in time", outcome: .unknown)
        return await calls.deadlines.within(Limits.handoverTime, body) ?? .failure(late)
    }

    func enforce(_ penalties: Penalties, of hub: HubID) {
        penalizeStandbysLonger(of: hub)
        calls.penalties.replace(with: penalties, of: hub)
        for instance in calls.table.instances() where instance.owner.visibleHub == hub {
            instance.post(.changed)
            replaceIfPenaltyEnded(instance)
        }
        calls.sender.informed(of: hub)
    }

    /// Makes the current penalties last longer for standbys, so that the active instance retries first. If its standbys
    /// started at the same time, one bug would crash all their nodes at once.
    private func penalizeStandbysLonger(of hub: HubID) {
        let penalties = calls.penalties[hub]
        guard !penalties.isEmpty else { return }
        calls.penalties.replace(with: penalties, of: hub.ofCopies)
        let action: @Sendable () -> Void = {
            guard self.calls.penalties[hub.ofCopies] == penalties else { return }
            self.calls.penalties.replace(with: Penalties(), of: hub.ofCopies)
            for instance in self.calls.table.instances() {
                instance.post(.changed)
                self.replaceIfPenaltyEnded(instance)
            }
        }
        _ = calls.deadlines.add(.action(action), at: Clock.elapsed().advanced(by: Limits.trapRound))
    }

    /// Ends a standby's state-only instance once its penalty is over, so that a real one is made. The hub replaces
    /// other state-only instances.
    func replaceIfPenaltyEnded(_ instance: Instance) {
        guard instance.stateOnly != nil, instance.owner.hub.isOfCopies,
            calls.penalties.penaltyOnInstances(of: instance.id, instance.kind.kind) == nil
        else { return }
        instance.post(.replaced(.failed("its hold has ended")))
    }
}
