// SPDX-License-Identifier: Apache-2.0

/// A gossiped update about one node.
package enum Rumour: Hashable, Sendable {
    /// The node is alive and made this statement.
    case alive(Statement)
    /// Direct and indirect probes from `by` failed. A higher refutation count overrides this.
    case suspected(Life, refutation: UInt64, by: NodeName)
    /// `by` lost its connection, and a redial was refused or reached another incarnation. This can be refuted too.
    case ended(Life, refutation: UInt64, by: NodeName)
    /// The incarnation was declared dead. This is final.
    case dead(Life, DeathCause)
    /// An older live node has the same name.
    case outranked(Life, by: Incarnation, born: Stamp)
    /// The incarnation left gracefully. This is final.
    case left(Life)

    package typealias DeathCause = MembershipNote.DeathCause

    package var life: Life {
        switch self {
        case .alive(let statement): statement.life
        case .suspected(let life, _, _), .ended(let life, _, _), .dead(let life, _), .outranked(let life, _, _),
            .left(let life):
            life
        }
    }

    /// An upper estimate of the encoded size.
    package var roughBytes: Int {
        switch self {
        case .alive(let statement): statement.roughBytes
        case .suspected(let life, _, let by), .ended(let life, _, let by):
            24 + life.name.rawValue.utf8.count + by.rawValue.utf8.count
        case .dead(let life, _), .left(let life): 16 + life.name.rawValue.utf8.count
        case .outranked(let life, _, _): 40 + life.name.rawValue.utf8.count
        }
    }

    /// Whether the rumour is within the limits for peer input (S16).
    var isAcceptable: Bool {
        switch self {
        case .alive(let statement): statement.isAcceptable
        case .suspected(_, let refutation, _), .ended(_, let refutation, _): refutation <= Limits.membershipCount
        case .dead, .outranked, .left: true
        }
    }
}
