// SPDX-License-Identifier: Apache-2.0

package import HubCore

/// Something that must occur at least once in a large campaign, such as a kind of event, message or fault. A point that
/// no seed reaches shows a path that the simulator does not test.
///
/// A *world* is one simulation run. The lists for single profiles are ranges of ``SystemStatePoint``'s cases, each cut
/// where the next begins.
package enum CoveragePoint: Hashable, Sendable {
    case event(NodeEvent.Kind)
    case effect(NodeEffect.Kind)
    case message(MembershipMessage.Body.Kind)
    case update(MemberUpdate.Kind)
    case verdict(MembershipMessage.Verdict)
    case note(MembershipNote.Kind)
    case death(MembershipNote.DeathCause)
    case linkEnd(LinkEnd)
    case dialFault(DialFault.Kind)
    case status(StatusStep)
    case state(StateStep)
    case fault(Fault.Kind)
    case shape(Shape)
    case travel(Travel)
    case call(CallStep)
    case check(Check)
    case hubEvent(HubEvent.Kind)
    case hubEffect(HubEffect.Kind)
    case hubMessage(HubMessage.Kind)
    case hubNote(HubNote.Kind)
    case exit(ExitReason.Kind)
    case startFault(StartFault.Kind)
    case stopCause(StopOrder.Cause.Kind)
    case cause(ActivationCause)
    case authority(AuthorityAction.Kind)
    case authorityAnswer(AuthorityAnswer.Kind)
    case outcome(ChildOutcome.Kind)
    case copyMessage(CopyMessage.Kind)
    case durability(DurabilityEffect.Kind)
    case storeFault
    case systemState(SystemStatePoint)
}

/// Checks that run only when no fault interferes.
package enum Check: UInt8, CaseIterable, Sendable {
    /// Of two nodes with the same name, exactly one kept running.
    case oneOfTwins
}

/// How a status may change; the cases are those that its documentation names.
package enum StatusStep: UInt8, CaseIterable, Sendable {
    case joiningToServing, joiningToLeaving, joiningToLeft, servingToUnsure,
        servingToLeaving, servingToLeft, unsureToServing, unsureToLeaving,
        leavingToUnsure, leavingToLeft

    package init?(_ old: MembershipStatus, _ new: MembershipStatus) {
        switch (old, new) {
        case (.joining, .serving): self = .joiningToServing
        case (.joining, .leaving): self = .joiningToLeaving
        case (.joining, .left): self = .joiningToLeft
        case (.serving, .unsure): self = .servingToUnsure
        case (.serving, .leaving): self = .servingToLeaving
        case (.serving, .left), (.unsure, .left): self = .servingToLeft  // its name is taken
        case (.unsure, .serving): self = .unsureToServing
        case (.unsure, .leaving): self = .unsureToLeaving
        case (.leaving, .unsure): self = .leavingToUnsure
        case (.leaving, .left): self = .leavingToLeft
        default: return nil
        }
    }
}

/// Transitions of an incarnation's roster state. Dead and left are final.
package enum StateStep: UInt8, CaseIterable, Sendable {
    case aliveToSuspected, aliveToDead, aliveToLeft, suspectedToAlive, suspectedToDead, suspectedToLeft

    package init?(_ old: Roster.State, _ new: Roster.State) {
        switch (old, new) {
        case (.alive, .suspected): self = .aliveToSuspected
        case (.alive, .dead): self = .aliveToDead
        case (.alive, .left): self = .aliveToLeft
        case (.suspected, .alive): self = .suspectedToAlive
        case (.suspected, .dead): self = .suspectedToDead
        case (.suspected, .left): self = .suspectedToLeft
        default: return nil
        }
    }
}

/// What may happen to a machine message on its way.
package enum Travel: UInt8, CaseIterable, Sendable {
    case arrived, lost, doubled, late, cutOff, heldUp, withoutConnection, connectionGone
}

/// What may happen to a call.
package enum CallStep: UInt8, CaseIterable, Sendable {
    case answered, sentAgain, redirected, joined, refused, notExecuted, unknown, cutOff, overdue,
        heldInVain
}

extension CoveragePoint: CaseIterable {
    package static let allCases: [CoveragePoint] =
        NodeEvent.Kind.allCases.map(CoveragePoint.event) + NodeEffect.Kind.allCases.map(CoveragePoint.effect)
        + MembershipMessage.Body.Kind.allCases.map(CoveragePoint.message)
        + MemberUpdate.Kind.allCases.map(CoveragePoint.update)
        + MembershipMessage.Verdict.allCases.map(CoveragePoint.verdict)
        + MembershipNote.Kind.allCases.map(CoveragePoint.note)
        + MembershipNote.DeathCause.allCases.map(CoveragePoint.death) + LinkEnd.allCases.map(CoveragePoint.linkEnd)
        + DialFault.Kind.allCases.map(CoveragePoint.dialFault) + StatusStep.allCases.map(CoveragePoint.status)
        + StateStep.allCases.map(CoveragePoint.state) + Fault.Kind.allCases.map(CoveragePoint.fault)
        + Shape.allCases.map(CoveragePoint.shape)
        + Travel.allCases.map(CoveragePoint.travel) + CallStep.allCases.map(CoveragePoint.call)
        + Check.allCases.map(CoveragePoint.check)
        + hubCases

    /// The points that only worlds with timers, sends and readers reach.
    package static let systemStateCases: [CoveragePoint] = SystemStatePoint.allCases.prefix { $0 != .ownStop }.map(
        CoveragePoint.systemState)
    /// The points that only the profile `stops` reaches.
    package static let stopCases: [CoveragePoint] = SystemStatePoint.allCases.drop { $0 != .ownStop }.prefix {
        $0 != .unlistedAnswer
    }
    .map(CoveragePoint.systemState)
    /// The points that only the profile `entities` reaches.
    package static let entityCases: [CoveragePoint] = SystemStatePoint.allCases.drop { $0 != .unlistedAnswer }
        .prefix { $0 != .blankState }.map(CoveragePoint.systemState)
    /// The points that the profile `recommended` must reach.
    package static let recommendedCases: [CoveragePoint] = recommendedRecordCases + [.dialFault(.otherNode)]
    private static let recommendedRecordCases: [CoveragePoint] = SystemStatePoint.allCases.drop { $0 != .blankState }
        .prefix { $0 != .waitForAdmission }.map(CoveragePoint.systemState)
    /// The points that only the profile `overload` reaches.
    package static let overloadCases: [CoveragePoint] = SystemStatePoint.allCases.drop { $0 != .waitForAdmission }
        .prefix { $0 != .transaction }.map(CoveragePoint.systemState)
    /// The points that only the profile `transactions` reaches.
    package static let transactionCases: [CoveragePoint] = SystemStatePoint.allCases.drop { $0 != .transaction }
        .prefix { $0 != .difference }.map(CoveragePoint.systemState)

    /// The points that only worlds with stores and forks reach.
    package static let stateCases: [CoveragePoint] =
        CopyMessage.Kind.allCases.map(CoveragePoint.copyMessage)
        + DurabilityEffect.Kind.allCases.map(CoveragePoint.durability)
        + [.storeFault, .hubEvent(.instanceSlept), .hubEvent(.instanceOutranked), .hubEvent(.instanceOutdated)]
        + [.hubEvent(.instanceFenced)]

    private static let hubCases: [CoveragePoint] =
        HubEvent.Kind.allCases.map(CoveragePoint.hubEvent).filter { !stateCases.contains($0) } + stateCases
        + systemStateCases
        + stopCases + entityCases + recommendedRecordCases + overloadCases + transactionCases + [
            .systemState(.difference)
        ]
        + HubEffect.Kind.allCases.map(CoveragePoint.hubEffect)
        + HubMessage.Kind.allCases.map(CoveragePoint.hubMessage)
        + HubNote.Kind.allCases.map(CoveragePoint.hubNote)
        + ExitReason.Kind.allCases.map(CoveragePoint.exit)
        + StartFault.Kind.allCases.map(CoveragePoint.startFault)
        + StopOrder.Cause.Kind.allCases.map(CoveragePoint.stopCause)
        + ActivationCause.allCases.map(CoveragePoint.cause)
        + AuthorityAction.Kind.allCases.map(CoveragePoint.authority)
        + AuthorityAnswer.Kind.allCases.map(CoveragePoint.authorityAnswer)
        + ChildOutcome.Kind.allCases.map(CoveragePoint.outcome)
}

extension CoveragePoint: CustomStringConvertible {
    /// The number of counters: 31 groups of at most 64 points.
    static let places = 31 * 64

    package var place: Int { described(ForKind.self).place }
    package var description: String { described(ForText.self).name.words }

    private func place(_ group: Int, _ member: some RawRepresentable<UInt8>) -> Int {
        group * 64 + Int(member.rawValue)
    }

    private func described<Use>(_ use: Use.Type) -> (place: Int, name: TraceLine<Use>) {
        switch self {
        case .event(let kind): (place(0, kind), "event \(kind)")
        case .effect(let kind): (place(1, kind), "effect \(kind)")
        case .message(let kind): (place(2, kind), "message \(kind)")
        case .note(let kind): (place(3, kind), "note \(kind)")
        case .death(let cause): (place(4, cause), "death \(cause)")
        case .linkEnd(let end): (place(5, end), "connection \(end)")
        case .dialFault(let kind): (place(6, kind), "dial \(kind)")
        case .status(let step): (place(7, step), "standing \(step)")
        case .state(let step): (place(8, step), "belief \(step)")
        case .fault(let kind): (place(9, kind), "fault \(kind)")
        case .shape(let shape): (place(10, shape), "shape \(shape)")
        case .travel(let travel): (place(11, travel), "message \(travel)")
        case .call(let step): (place(12, step), "call \(step)")
        case .update(let kind): (place(13, kind), "rumour \(kind)")
        case .verdict(let verdict): (place(14, verdict), "verdict \(verdict)")
        case .check(let check): (place(15, check), "check \(check)")
        case .hubEvent(let kind): (place(16, kind), "hub event \(kind)")
        case .hubEffect(let kind): (place(17, kind), "hub effect \(kind)")
        case .hubMessage(let kind): (place(18, kind), "hub message \(kind)")
        case .hubNote(let kind): (place(19, kind), "hub note \(kind)")
        case .copyMessage(let kind): (place(20, kind), "copy message \(kind)")
        case .durability(let kind): (place(21, kind), "durability effect \(kind)")
        case .systemState(let kind): (place(22, kind), "record \(kind)")
        case .storeFault: (23 * 64, "a store fails or hangs")
        case .exit(let kind): (place(24, kind), "instance ended \(kind)")
        case .startFault(let kind): (place(25, kind), "start fault \(kind)")
        case .stopCause(let kind): (place(26, kind), "stop because \(kind)")
        case .cause(let cause): (place(27, cause), "activated by \(cause)")
        case .authority(let kind): (place(28, kind), "authority asked to \(kind)")
        case .authorityAnswer(let kind): (place(29, kind), "authority \(kind)")
        case .outcome(let kind): (place(30, kind), "outcome \(kind)")
        }
    }
}

package struct Coverage: Sendable {
    private var counts = [UInt64](repeating: 0, count: CoveragePoint.places)

    package init() {}

    package mutating func reach(_ point: CoveragePoint) { counts[point.place] += 1 }

    package subscript(point: CoveragePoint) -> UInt64 { counts[point.place] }

    package mutating func add(_ other: Coverage) {
        for place in counts.indices { counts[place] += other.counts[place] }
    }

    /// Adds one for each point that `other` has reached, however often.
    package mutating func addOnce(_ other: Coverage) {
        for place in counts.indices where other.counts[place] > 0 { counts[place] += 1 }
    }

    package func rarest(_ count: Int) -> [(point: CoveragePoint, count: UInt64)] {
        Array(CoveragePoint.allCases.map { ($0, self[$0]) }.sorted { $0.1 < $1.1 }.prefix(count))
    }

    package var missing: [CoveragePoint] { CoveragePoint.allCases.filter { self[$0] == 0 } }
}
