// SPDX-License-Identifier: Apache-2.0

internal import Distributed
internal import HubCore
internal import Synchronization

// Runs process code so that a trap names it, and keeps code that has trapped from running again.

extension Instances {
    func code(_ site: TrapSite, of instance: Instance) -> ProcessCode {
        ProcessCode(site, of: instance.child, instance.kind.kind, owner: instance.owner, on: self)
    }

    /// Runs an instance's handover code with a time limit, unless such code has trapped.
    ///
    /// - Parameter isTimed: `false` if the caller keeps the time limit itself.
    func inTime<Value: Sendable>(
        _ site: TrapSite, of instance: Instance, as turn: TurnID? = nil, isTimed: Bool = true,
        _ body: @escaping @Sendable () async throws -> Value
    ) async -> Result<Value, any Error> {
        if instance.husk != nil { return .failure(calls.holds.refusal(ofHusk: instance.id, instance.kind.kind)) }
        if let hold = calls.holds.hold(on: site.code, of: instance) {
            return .failure(HubError(hold, site.name, outcome: .notExecuted))
        }
        let code = code(site, of: instance)
        if isTimed { return await inTime { try await code.run(as: turn, body) } }
        do { return .success(try await code.run(as: turn, body)) } catch { return .failure(error) }
    }

    /// Applies a hub's new holds to its calls and instances.
    func enforce(_ holds: Holds, of hub: HubID) {
        holdStandbysLonger(of: hub)
        let before = calls.holds.replace(with: holds, of: hub)
        for instance in calls.table.instances() where instance.owner.shownHub == hub {
            let isBarred = holds.hold(of: instance.child, instance.kind.kind)?.barsServing ?? false
            let wasBarred = before.hold(of: instance.child, instance.kind.kind)?.barsServing ?? false
            if isBarred, !wasBarred { instance.pauseBody() }
            if wasBarred, !isBarred { resumeBody(of: instance) }
            replaceIfThawed(instance)
        }
        calls.informed(of: hub)
    }

    /// Lets the active instance try first. If its standbys started with it, one bug would end all their nodes at once.
    private func holdStandbysLonger(of hub: HubID) {
        let holds = calls.holds[hub]
        guard !holds.isEmpty else { return }
        _ = calls.holds.replace(with: holds, of: hub.ofCopies)
        let action: @Sendable () -> Void = {
            guard self.calls.holds[hub.ofCopies] == holds else { return }
            _ = self.calls.holds.replace(with: Holds(), of: hub.ofCopies)
            for instance in self.calls.table.instances() { self.replaceIfThawed(instance) }
        }
        _ = calls.deadlines.add(.action(action), at: Clock.elapsed().advanced(by: Limits.trapRound))
    }

    /// Defers the body that is about to begin, if the instance must not serve.
    func deferBodyIfHeld(of instance: Instance) {
        guard calls.holds.hold(on: .serving, of: instance) != nil else { return }
        instance.pauseBody()
        // The hold may have ended before the pause began.
        if calls.holds.hold(on: .serving, of: instance) == nil { resumeBody(of: instance) }
    }

    /// Waits for an open gate, because a move or a lost quorum pauses the body too.
    private func resumeBody(of instance: Instance) {
        guard !instance.isEnding, calls.holds.hold(on: .serving, of: instance) == nil else { return }
        guard instance.gate.withLock({ $0.isOpen }) else {
            let later = Clock.elapsed().advanced(by: Limits.copyRetry)
            _ = calls.deadlines.add(.action { self.resumeBody(of: instance) }, at: later)
            return
        }
        if instance.resumeBody() { beginBody(of: instance) }
    }
}

// MARK: - Husks

/// What a husk has in place of its process's actor.
private distributed actor NoProcess {
    typealias ActorSystem = HubActorSystem
}

extension Instances {
    /// Starts a husk, or fails the start if none was ordered or it would have no state.
    func makeHusk(_ plan: KindPlan, _ start: PendingStart) async {
        var order = start.order
        let isStandby = start.owner.hub.isOfCopies
        if isStandby { order.isHusk = true }
        let refusal = calls.holds.refusal(ofHusk: start.id, plan.kind)
        guard order.isHusk else { return fail(start, StartFault(refusal.code, refusal.message)) }
        let left = await recover(start, plan, arguments: order.child.arguments)
        if let fault = left.fault { return fail(start, StartFault(.startFailed, fault)) }
        let info = InstanceInfo(InstanceInfo.Facts(order, order.child))
        let actor = NoProcess(actorSystem: actorSystem)
        let instance = Instance(order, kind: plan, actor: actor, info: info, owner: start.owner)
        if order.isHidden { return hide(instance, start) }
        if isStandby {
            if admit(instance, start, fenced: nil) { replaceIfThawed(instance) }
            return
        }
        guard let handed = left.copy?.state ?? (left.dropsOwn ? nil : order.state) else {
            return fail(start, StartFault(refusal.code, refusal.message))
        }
        instance.husk?.state = handed
        goOn(from: handed.gate, in: instance, under: order.epoch, isUnbroken: left.isUnbroken)
        _ = admit(instance, start, fenced: left.fenced)
    }

    /// Makes the husk of a standby fail after its hold, so that it is made again. The hub replaces other husks.
    private func replaceIfThawed(_ instance: Instance) {
        guard instance.husk != nil, instance.owner.hub.isOfCopies,
            calls.holds.vacancy(of: instance.id, instance.kind.kind) == nil
        else { return }
        var end = End(.superseded, instance)
        end.exit = .failed("its hold has ended")
        begin(ending: instance, end)
    }

    /// Gives the hub the state of a husk that has ended, if no copy has it.
    func leaveState(ofHusk instance: Instance) {
        guard let state = instance.husk?.state, instance.copies?.hasState != true else { return }
        instance.owner.report(.sealed(instance.activation, state))
    }
}
