// SPDX-License-Identifier: Apache-2.0
internal import HubCore
internal import Synchronization

// Runs process code so that a trap names it, and keeps code that has trapped from running again.

extension Instances {
    func code(_ site: TrapSite, of instance: Instance) -> ProcessCode {
        ProcessCode(site, of: instance.child, instance.kind.kind, owner: instance.owner, on: self)
    }

    /// Runs an instance's handover code, unless such code has trapped.
    func run<Value>(_ site: TrapSite, of instance: Instance, as turn: TurnID? = nil, _ body: () async throws -> Value)
        async -> Result<Value, SealFault>
    {
        do {
            if instance.husk != nil { throw holds.refusal(ofHusk: instance.id, instance.kind.kind) }
            if let hold = holds.hold(on: site.code, of: instance) {
                throw HubError(hold, site.name, outcome: .notExecuted)
            }
            return .success(try await code(site, of: instance).run(as: turn, body))
        } catch {
            return .failure(.noState(Self.text(of: error)))
        }
    }

    /// The same with a time limit.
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

    /// Applies a hub's new holds to its calls and instances.
    func enforce(_ holds: Holds, of hub: HubID) {
        holdStandbysLonger(of: hub)
        calls.holds.replace(with: holds, of: hub)
        for instance in calls.table.instances() where instance.owner.shownHub == hub {
            instance.post(.changed)
            replaceIfThawed(instance)
        }
        calls.sender.informed(of: hub)
    }

    /// Lets the active instance try first. If its standbys started with it, one bug would end all their nodes at once.
    private func holdStandbysLonger(of hub: HubID) {
        let holds = calls.holds[hub]
        guard !holds.isEmpty else { return }
        calls.holds.replace(with: holds, of: hub.ofCopies)
        let action: @Sendable () -> Void = {
            guard self.calls.holds[hub.ofCopies] == holds else { return }
            self.calls.holds.replace(with: Holds(), of: hub.ofCopies)
            for instance in self.calls.table.instances() {
                instance.post(.changed)
                self.replaceIfThawed(instance)
            }
        }
        _ = calls.deadlines.add(.action(action), at: Clock.elapsed().advanced(by: Limits.trapRound))
    }

    /// Makes the husk of a standby fail after its hold, so that it is made again. The hub replaces other husks.
    func replaceIfThawed(_ instance: Instance) {
        guard instance.husk != nil, instance.owner.hub.isOfCopies,
            calls.holds.vacancy(of: instance.id, instance.kind.kind) == nil
        else { return }
        instance.post(.replaced(.failed("its hold has ended")))
    }
}
