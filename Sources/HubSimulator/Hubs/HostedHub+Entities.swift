// SPDX-License-Identifier: Apache-2.0

internal import HubCore

// Checks speculative starts. A call may wake a sleeping process from the caller's specification, before the stored
// specification is read. Such a start must not create a second instance, or replace the stored arguments.
//
// `world.isSmooth` means that there was no recent fault. `open` has the instances that take calls on a hub, and `rows`
// the registry as that hub sees it.

extension HostedHub {
    var speculates: Bool { world.plan.profile == .entities }
    /// Whether some kinds of process may run without an entry in the cluster's registry, known only to their hosts.
    var hasUnregistered: Bool { !settings.unregisteredKinds.isEmpty }

    func mayBeUnregistered(_ child: ChildID) -> Bool { hasUnregistered && child != .deadLetters }

    /// Makes some entities slow, and makes nodes disagree about the arguments of others.
    func vary(_ spec: inout Child) {
        switch spec.id.rawValue.last {
        case "2": spec.arguments = [UInt8(seat % 2)]
        case "5": spec = Child(id: spec.id, kind: Behaviour.lazy.kind)
        case "6": spec = Child(id: spec.id, kind: Behaviour.slow.kind)
        default: break
        }
    }

    /// Fails a speculative start whose specification the stored state contradicts.
    ///
    /// - Returns: whether the instance may be made.
    func checkSpeculation(of number: UInt64, _ recovery: Recovery) -> Bool {
        guard let fault = instances[number]?.order.refutation(by: recovery) else { return true }
        world.coverage.reach(.systemState(.wrongSpeculation))
        post(.startFailed(fault), to: number)
        return false
    }

    /// Checks that no other node serves the process that is being started. Applies only while there are no faults.
    func checkAlone(_ order: StartOrder) {
        guard world.isSmooth, !order.isHidden else { return }
        for other in world.hubs(of: id) where other !== self {
            guard let instance = other.open[order.child.id].flatMap({ other.instances[$0] }) else { continue }
            if !instance.checker.isStopping, !instance.life.isPassivating {
                complain(.afresh, "\(order.child.id) wakes, and \(other.name) runs it")
            }
        }
    }

    /// Checks that no speculative start has replaced the arguments with which a process answered earlier. A plain start
    /// may replace them for a short time, if its lookup came before the first save.
    func checkArguments(of order: StartOrder) {
        let child = order.child
        let key = HubChild(hub: id, child: child.id)
        let old = world.arguments[key] ?? (bytes: child.arguments, since: world.now)
        world.arguments[key] = (child.arguments, old.since)
        if old.bytes != child.arguments,
            order.speculation != nil || old.since + HubConditions.longestDeadline < world.now
        {
            complain(.lost, "\(child.id) has lost its arguments")
        }
        if world.hubs(of: id).allSatisfy({ $0 === self || $0.rows[child.id] == nil }), isUnregistered(child.id) {
            world.coverage.reach(.systemState(.unlistedAnswer))
        }
    }

    func isUnregistered(_ child: ChildID) -> Bool {
        inspect { machine in
            guard let slot = machine.registry.peek(child) else { return false }
            return machine.registry.desired(of: slot) == .running && !machine.registry.isRegistered(slot)
        }
    }
}
