// SPDX-License-Identifier: Apache-2.0

internal import HubCore

// Calls that guess their child's specification, and find it without the registry, as the runtime's do.

extension HostedHub {
    var guesses: Bool { world.plan.profile == .entities }
    var hasUnlisted: Bool { !settings.unlisted.isEmpty }

    func mayBeUnlisted(_ child: ChildID) -> Bool { hasUnlisted && !child.isClerk }

    /// Some entities are slow, and nodes disagree about the arguments of others.
    func vary(_ origin: inout Child) {
        switch origin.id.rawValue.last {
        case "2": origin.arguments = [UInt8(seat % 2)]
        case "5": origin = Child(id: origin.id, kind: Behaviour.lazy.kind)
        case "6": origin = Child(id: origin.id, kind: Behaviour.slow.kind)
        default: break
        }
    }

    func recentRoute(of child: ChildID, calledAt: Instant) -> Route? {
        isPartitioned ? nil : wakes?.route(of: child, calledAt: calledAt)
    }

    /// - Returns: `nil` if the call has to search.
    func routing(withoutEntry call: OngoingCall) -> Routing? {
        guard isInformed, let outgoing = call.machine, outgoing.sentTo == nil else { return .noHost }
        if let route = recentRoute(of: call.child, calledAt: call.began) {
            if outgoing.accepts(route) { return .route(route) }
            if case .forget? = call.purpose { return .unknownProcess }
            world.marks.reach(.record(.staleRoute))
        }
        guard call.mayStart else { return nil }
        if wakes?.failure(of: call.child, hasOrigin: true, calledAt: call.began) != nil { return .unknownProcess }
        lookUp(call.child)
        return .noHost
    }

    func wakeEvent(_ number: UInt64, _ answer: ChildAnswer) -> WakeEvent<String> {
        if let route = answer.outcome.unlistedRoute { return .located(number, answer.child, route) }
        let hasFailed = answer.outcome.isFailure && !(guesses && answer.outcome == .failed(.unknown))
        return .started(number, answer.child, hasFailed ? "not started" : nil)
    }

    /// - Returns: whether the instance may be made.
    func checkGuess(of number: UInt64, _ recovery: Recovery) -> Bool {
        guard let order = instances[number]?.order, order.isRefuted(by: recovery) else { return true }
        world.marks.reach(.record(.wrongGuess))
        post(.startFailed(.wrongGuess), to: number)
        return false
    }

    /// While nodes only join and leave, a child gets no instance beside one that serves.
    func checkAlone(_ order: StartOrder) {
        guard world.isSmooth, !order.isHidden else { return }
        for other in world.hubs(of: id) where other !== self {
            guard let book = other.open[order.child.id].flatMap({ other.instances[$0] })?.book else { continue }
            if !book.isStopping { complain(.afresh, "\(order.child.id) wakes, and \(other.name) runs it") }
        }
    }

    /// No guess replaces the arguments with which a child has answered. A plain start can, if its lookup came before
    /// the first save.
    func checkAnswer(of order: StartOrder) {
        let child = order.child
        let key = HubChild(hub: id, child: child.id)
        let old = world.arguments[key] ?? (bytes: child.arguments, since: world.now)
        world.arguments[key] = (child.arguments, old.since)
        if old.bytes != child.arguments, order.guess != nil || old.since + HubConditions.longestDeadline < world.now {
            complain(.lost, "\(child.id) has lost its arguments")
        }
        if world.hubs(of: id).allSatisfy({ $0 === self || $0.rows[child.id] == nil }), isUnlisted(child.id) {
            world.marks.reach(.record(.unlistedAnswer))
        }
    }

    func isUnlisted(_ child: ChildID) -> Bool {
        look { machine in
            guard let slot = machine.registry.peek(child) else { return false }
            return machine.registry.desired(of: slot) == .running && !machine.registry.isListed(slot)
        }
    }
}
