// SPDX-License-Identifier: Apache-2.0

internal import HubCore

/// An invariant that failed in a simulation run. The numbers of the rules, S for safety and L for liveness, are those
/// of `PROMISES.md`.
package struct Violation: Error, Hashable, Sendable, CustomStringConvertible {
    package var rule: Rule
    package var time: Time
    /// The affected node, or `nil` for the whole cluster.
    package var seat: Int?
    package var text: String

    package var description: String {
        let place = seat.map { " on \(Seats.name($0))" } ?? ""
        return "\(rule.rawValue) at \(Plan.span(time))\(place): \(text)"
    }

    package enum Rule: String, Hashable, Sendable, CaseIterable {
        /// S15: versions grow, and a dead incarnation never comes back.
        case views
        /// S14: one of two nodes with the same name survives; incarnations are unique.
        case identity
        /// S16: nothing grows without a bound.
        case bounds
        /// No live, reachable node is declared dead.
        case falseDeath
        /// No node is accused while messages that would clear it are unread.
        case unread
        /// Crashed and silent nodes are detected in time.
        case detection
        /// A member that has died or left is removed from the view after the settle time.
        case settling
        /// L1 for membership: after faults end, all views soon list exactly the live nodes.
        case agreement
        /// Statuses change only as documented. An unsure node serves again only after a member has confirmed it.
        case standing
        /// Every member of a view has exchanged messages in both directions.
        case contact
        /// A node that left gracefully is not declared dead.
        case leaving
        /// A machine's effects follow their documented contract.
        case contract
        /// What a sender encodes, its peer decodes.
        case wire
        /// S3: acknowledged calls survive moves; only a crash may lose them.
        case lost
        /// In a recommended setup, no history forks.
        case fork
        /// After faults end, every instance can commit.
        case stalled
        /// No call fails because a process moved, or long after a fault.
        case unserved
        /// Timers, sends and expiries happen in time.
        case overdue
        /// S6: no call is applied twice.
        case twice
        /// S7: the outcome reported to a caller is true.
        case outcome
        /// L4: every call ends.
        case endless
        /// S2: no two activations of a child share an epoch, and epochs grow.
        case epochs
        /// S8: an acknowledged start stays desired while one holder of its entry survives.
        case wishes
        /// S8: an entry has as many holders as reported, and a majority.
        case holders
        /// S9: what was acknowledged as stopped never runs again without a new start.
        case resurrection
        /// S11: undesired or misplaced instances do not run for long.
        case orphan
        /// A child ends if and only if it or an ancestor was stopped, and runs on the node of its root.
        case trees
        /// S12: lookups reflect running instances and acknowledged operations.
        case lookup
        /// S13: hooks report each activation's start and end once, in order.
        case hooks
        /// Every child of an operation is answered once, and the operation ends by its deadline.
        case operations
        /// An operation gets an answer that some order of the operations explains.
        case answer
        /// A rolled-back start leaves nothing.
        case rollback
        /// L1: after faults end, every desired child runs exactly once and all registries agree.
        case placement
        /// S10: a side without quorum starts nothing, and regains quorum after faults end.
        case quorum
        /// No node starts a child afresh while a member runs it.
        case afresh
        /// No batch of a hub's driver does work in proportion to the number of children.
        case work
        /// After an erasure, the store has none of the erased data.
        case erased
        /// The store never has only a part of a transaction.
        case half
        /// Each watch fires exactly once, and only after the start that it names has ended.
        case watch
        /// The `expect` statements of a scenario hold.
        case expectation
    }
}

/// The time limits that the checks allow, derived from a plan's network delays and settings.
package struct Bounds: Hashable, Sendable {
    /// From the end of the last fault until all views agree.
    package var agreement: Time
    /// Until a silent node is suspected, and dead, everywhere.
    package var suspected: Time
    package var dead: Time
    /// Until a crashed node that refuses connections is declared dead everywhere.
    package var ended: Time
    /// Until a stable change appears in the view.
    package var settled: Time
    /// From the end of the last fault until every child is placed correctly and all nodes know.
    package var hubs: Time
    /// Whether the conditions are mild enough to enforce the limits for failure detection.
    package var areStrict: Bool

    init(_ plan: Plan) {
        let conditions = plan.conditions
        let trip = 2 * (conditions.delay + conditions.jitter) + conditions.driverPause
        let settle = Time(conditions.membership.settleTime)
        let slowness: Time = conditions.slowNode == nil ? 0 : .seconds(2)
        let lateness = conditions.latePerMillion > 0 ? conditions.lateness : 0
        agreement =
            .seconds(5) + settle + Time(conditions.links.dialBackoffMaximum) + 10 * trip + slowness + lateness
        hubs = agreement + .seconds(6) + (20 + Self.registryTrips(plan)) * trip + Self.hubDelay(conditions.hubs)
        suspected = .seconds(2) + 4 * trip
        dead = .seconds(5) + 4 * trip
        ended = .seconds(1) + 8 * trip
        settled = settle + .milliseconds(300) + 2 * trip + slowness
        let hasUsualSettings =
            conditions.membership == Conditions().membership && conditions.links == Conditions().links
        areStrict = hasUsualSettings && conditions.slowNode == nil && conditions.lossPerMillion <= 10_000
    }

    /// The round trips that a registry needs to replicate four changes of each child. They matter if the plan has a
    /// small send window.
    private static func registryTrips(_ plan: Plan) -> Time {
        let children = max(plan.conditions.hubs.children, Set(plan.requests.flatMap(\.children)).count)
        return Time(4 * children / max(1, plan.conditions.hubs.limits.registry.windowRows))
    }

    /// Extra time for a slow authority, slow initializers and low start concurrency.
    private static func hubDelay(_ conditions: HubConditions) -> Time {
        (conditions.isAuthoritySlow ? .seconds(5) : 0) + (conditions.limits.parallelStarts < 16 ? .seconds(6) : 0)
    }
}
