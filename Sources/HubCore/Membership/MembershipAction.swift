// SPDX-License-Identifier: Apache-2.0

/// An action for the driver to perform, in the order produced.
package enum MembershipAction: Equatable, Sendable {
    case send(MembershipMessage, to: NodeName)
    case connect(NodeName, PeerAddress)
    case relay(NodeName, through: NodeName)
    case dialSeed(PeerAddress)
    case forgetSeed(PeerAddress)
    case disconnect(MemberID)
    case renew(Incarnation)
    case viewChanged(MemberView)
    case rosterChanged(Roster)
    case nameTaken(by: Incarnation?)
    case left
    case note(MembershipNote)
}
