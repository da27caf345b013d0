// SPDX-License-Identifier: Apache-2.0

/// A snapshot of all known nodes, including suspected and departed ones.
package struct Roster: Equatable, Sendable {
    package var node: NodeName
    package var incarnation: Incarnation
    package var status: MembershipStatus
    /// Sorted by name.
    package var entries: [Entry]

    package struct Entry: Equatable, Sendable {
        package var member: Member
        package var state: State

        package init(member: Member, state: State) {
            self.member = member
            self.state = state
        }
    }

    package enum State: UInt8, Hashable, Sendable, CaseIterable {
        case alive = 0
        case suspected = 1
        case dead = 2
        case left = 3
    }
}

/// A change of the membership, which the node reports.
package enum MembershipNote: Equatable, Sendable {
    case joined(NodeName, Incarnation)
    case suspected(NodeName, Incarnation)
    /// The node refuted a suspicion.
    case cleared(NodeName, Incarnation)
    case died(NodeName, Incarnation, DeathCause)
    /// The node left gracefully.
    case wentAway(NodeName, Incarnation)
    case draining(NodeName)
    /// The node is flapping and is excluded from placement for this long.
    case damped(NodeName, Duration)
    /// This node was paused for this long and serves nothing until a member confirms it.
    case paused(Duration)
    /// This node was declared dead and took a new incarnation.
    case renewed(from: Incarnation, to: Incarnation)
    case nameClash(NodeName, Incarnation, Incarnation)
    /// This node found no other member, and serves alone.
    case alone
    /// The peer's wall clock is ahead of this node's by this much, or behind if it is negative.
    case clockSkew(NodeName, Duration)

    package enum DeathCause: UInt8, Equatable, Sendable, CaseIterable {
        case silence = 0
        /// Its connection closed and a redial was refused.
        case processEnded = 1
        /// A new incarnation replaced it.
        case restarted = 2
        /// Another node has its name.
        case nameTaken = 3
    }
}
