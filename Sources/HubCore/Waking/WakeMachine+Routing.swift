// SPDX-License-Identifier: Apache-2.0

// Decides what happens to a call whose process is not in the node's table of routes. The call first asks
// `routing(for:_:)` for a cached route. If there is none, it asks `admit(_:)` whether it may wake the process. These
// are two steps because most calls to entities end at the first, and collecting the facts for the second takes several
// locks. A `spec` is a child's specification.

/// A call whose process is not in its node's table of routes.
package struct MissedCall: Sendable {
    package let child: ChildID
    package let outgoing: OutgoingCall
    /// When its process was first found missing.
    package let calledAt: Instant
    package let isCast: Bool
    /// The call only tells its receiver that it need no longer deduplicate a send. No process is woken for that.
    package let onlyForgets: Bool
    /// Whether the call may start a process that has no saved state. What concerns only its past must not.
    package let mayCreate: Bool

    package init(_ outgoing: OutgoingCall, to child: ChildID, once: Once?, isCast: Bool, calledAt: Instant) {
        self.child = child
        self.outgoing = outgoing
        self.calledAt = calledAt
        self.isCast = isCast
        onlyForgets = if case .forget? = once { true } else { false }
        mayCreate = !onlyForgets && once != .activity
    }
}

/// What a hub's machine has last told its node.
package struct RoutingFacts: Sendable {
    /// Whether the members have reported their processes. See ``HubNote/informed(_:)``.
    package var isInformed: Bool
    package var isPartitioned: Bool
    /// Whether some member may run entities that only it registers.
    package var hasUnregistered: Bool

    package init(isInformed: Bool, isPartitioned: Bool, hasUnregistered: Bool) {
        self.isInformed = isInformed
        self.isPartitioned = isPartitioned
        self.hasUnregistered = hasUnregistered
    }
}

/// A child that a call needs, and what its node knows that may keep it from waking.
package struct WakeRequest: Sendable {
    package let child: ChildID
    /// How to start the child if it is not asleep.
    package let spec: Child?
    package let calledAt: Instant
    private let hasUnregistered: Bool
    private let hasStore: Bool
    /// Whether owners are chosen by rendezvous hashing.
    private let isHashed: Bool
    /// Whether this node stores the states of the spec's kind.
    private let hasState: Bool
    /// Whether the spec is of a kind of entity. This node need not run that kind.
    package var isEntity = false
    package var hasStartHooks = false
    /// Members from before a restart are missing, and their directories may have the newest state.
    package var awaitsFormerMembers = false
    package var restorePhase = RestoreStatus.Phase.open
    /// The configuration declares the child, and its first start is under way.
    package var isDeclaring = false
    package var hasHubEnded = false
    package var isShortOfMemory = false
    /// The priority of the calls that wait; `nil` if the wake must not be refused under load.
    package var priority: CallPriority?

    package init(
        _ child: ChildID, spec: Child?, calledAt: Instant, _ facts: RoutingFacts, _ settings: DurabilitySettings
    ) {
        self.child = child
        self.spec = spec
        self.calledAt = calledAt
        hasUnregistered = facts.hasUnregistered
        hasStore = settings.store != .none
        isHashed = settings.distribution is RendezvousHashing
        hasState = spec.flatMap { settings.kinds[$0.kind] }?.hasState == true
    }

    /// Whether the owner may be asked to start the caller's spec at once, without a lookup by the caller. The owner
    /// then looks for a stored state before it runs the initializer.
    package var maySpeculate: Bool {
        guard let spec, spec.idle != nil else { return false }
        if hasUnregistered, isEntity || spec.kind == .drainer { return spec.tags.isEmpty && spec.metadata.isEmpty }
        return hasStore && isHashed && !awaitsFormerMembers && hasState && !hasStartHooks && spec.nodes.isEmpty
            && spec.restart != .temporary
    }

    /// Whether the start is registered on every member, and so costs memory there even if its host refuses it.
    fileprivate var costsMemory: Bool { isEntity && !hasUnregistered }
}

package enum WakeAdmission<Fault: Sendable>: Sendable {
    /// Post the event. The call waits for ``WakeEffect/ended(_:_:)``.
    case wakes(WakeEvent<Fault>)
    /// A restore or a declaration is about to register the process. The call waits for that.
    case waits
    /// No member runs it, it is not asleep, and the caller did not say how to start it.
    case unknown
    /// The members could not be asked whether it runs.
    case unsure(ViewDoubt)
    /// Its last wake has just failed.
    case failed(Fault)
    case invalidID(HubError)
    case restoring
    case hubEnded
    case shortOfMemory
}

extension WakeMachine {
    /// Where an unregistered child ran when this node last asked. A side without quorum trusts no such route.
    package func recentRoute(of child: ChildID, calledAt: Instant, isCast: Bool = false, _ facts: RoutingFacts)
        -> Route?
    {
        facts.hasUnregistered && !facts.isPartitioned ? route(of: child, calledAt: calledAt, isCast: isCast) : nil
    }

    /// Where a call goes without a wake; `nil` if the call needs one.
    package func routing(for call: MissedCall, _ facts: RoutingFacts) -> Routing? {
        guard facts.isInformed else { return .noHost }
        guard let route = recentRoute(of: call.child, calledAt: call.calledAt, isCast: call.isCast, facts) else {
            return nil
        }
        if call.outgoing.accepts(route) { return .route(route) }
        return call.onlyForgets ? .unknownProcess : nil
    }

    /// Decides whether a call may wake its process, and if so whether it needs a lookup first.
    package func admit(_ request: WakeRequest) -> WakeAdmission<Fault> {
        let child = request.child
        let spec = request.spec
        if request.restorePhase == .closed { return .restoring }
        if request.restorePhase == .opening || request.isDeclaring { return .waits }
        if request.hasHubEnded { return spec == nil ? .unknown : .hubEnded }
        // The id is checked here, because making a reference to an entity does not check it.
        do { try spec?.id.validate() } catch { return .invalidID(error) }
        if request.isShortOfMemory, request.costsMemory { return .shortOfMemory }
        switch failure(of: child, hasSpec: spec != nil, calledAt: request.calledAt, priority: request.priority) {
        case .unknown?: return .unknown
        case .unsure(let doubt)?: return .unsure(doubt)
        case .fault(let fault)?: return .failed(fault)
        case nil: break
        }
        if let spec, request.maySpeculate { return .wakes(.speculative(spec, priority: request.priority)) }
        return .wakes(.called(child, spec: spec, priority: request.priority))
    }
}

extension WakeEvent {
    /// The owner's answer to ``WakeEffect/start(_:_:_:)``.
    ///
    /// - Parameter fault: describes a start that has failed.
    package init(_ outcome: ChildOutcome, of child: ChildID, in number: UInt64, fault: () -> Fault?) {
        if let route = outcome.unregisteredRoute {
            self = .located(number, child, route)
        } else if outcome.refusedWake != nil, let fault = fault() {
            self = .refused(number, child, fault)
        } else {
            // `unknown` is not passed on as a failure. It means that a start from the caller's spec was turned down, or
            // that the child has stopped again, and the calls that still wait then start it anew.
            self = .started(number, child, outcome.isFailure && outcome != .failed(.unknown) ? fault() : nil)
        }
    }
}

extension ChildOutcome {
    /// If the wake was refused because of overload: the owner that refused it, and what is overloaded there.
    package var refusedWake: (owner: NodeName, bottleneck: Bottleneck)? {
        guard case .failed(.startFailed(let fault, let owner)) = self else { return nil }
        return fault.bottleneck.map { (owner, $0) }
    }
}
