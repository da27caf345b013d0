// SPDX-License-Identifier: Apache-2.0

/// Why a connection ended or could not be established.
package enum LinkLoss: Hashable, Sendable {
    case closedByPeer
    /// The peer announced that it is leaving.
    case goodbye
    /// The connection could not be made, or broke.
    case failed(String)
    case noListener
    case unreachable(String)
    /// The host name could not be resolved.
    case unresolved(String)
    case silent
    /// The peer did not read what was sent to it.
    case slowReader
    case garbage(String)
    /// The peer considers this connection dead and dialed a new one.
    case replaced
    /// The peer did not answer in time when another node claimed its name.
    case nameClash
    case duplicate
    /// Too many unfinished handshakes; this was the oldest.
    case evicted
    case late
    case refused(HandshakeRefusal.Reason)
    /// The peer runs a release that is older than the two before this one.
    case unsupportedRelease
    case refusedByPeer(HandshakeRefusal)
    /// This node does not trust the peer's certificate.
    case untrusted(TrustFault)
    case untrustedByPeer(TrustFault)
    /// Without TLS both ends must be on this machine.
    case notLoopback
    /// Without TLS both ends must belong to one account. This is the peer's user id, if the kernel tells it.
    case otherAccount(UInt32?)
    /// The peer is no longer a member.
    case forgotten
    case shutdown
}

/// Why certificate verification or the TLS handshake failed.
package enum TrustFault: Hashable, Sendable {
    case expired
    case notYetValid
    /// It was not issued by the authority that this cluster trusts.
    case wrongAuthority
    /// The certificate does not cover the name in the hello, or the name that was dialed.
    case wrongName([String])
    case missing
    /// The peer does not speak a compatible version of TLS, or any.
    case protocolFailure(String)
}

extension TrustFault: CustomStringConvertible {
    package var description: String {
        switch self {
        case .expired: "the certificate has expired"
        case .notYetValid: "the certificate is not yet valid"
        case .wrongAuthority: "the certificate was signed by another authority, or with another secret"
        case .wrongName(let names):
            "the certificate is for \(names.isEmpty ? "no name" : names.map { Escaped($0).description }.joined(separator: ", "))"
        case .missing: "no certificate was presented"
        case .protocolFailure(let text): "TLS failed: \(Escaped(text))"
        }
    }
}

extension LinkLoss: CustomStringConvertible {
    package var description: String {
        switch self {
        case .closedByPeer: "the peer closed the connection"
        case .goodbye: "the peer is leaving"
        case .failed(let text): "the connection failed: \(Escaped(text))"
        case .noListener: "nothing listens there"
        case .unreachable(let text): "the address is unreachable: \(Escaped(text))"
        case .unresolved(let text): "its name cannot be resolved: \(Escaped(text))"
        case .silent: "the peer stopped responding"
        case .slowReader: "the peer is not reading"
        case .garbage(let text): "the peer sent an invalid frame: \(Escaped(text))"
        case .replaced: "the peer reconnected"
        case .nameClash: "another node has the peer's name and the peer did not answer"
        case .duplicate: "there is another connection to the peer"
        case .evicted: "too many unfinished handshakes"
        case .late: "the handshake took too long"
        case .refused(let reason): "refused the peer: \(reason.words)"
        case .unsupportedRelease:
            "refused the peer: its release of ProcessHub is too old; upgrade it to 1.6 first"
        case .refusedByPeer(let refusal): "the peer refused: \(refusal.reason.words)"
        case .untrusted(let fault): "the peer is not trusted: \(fault)"
        case .untrustedByPeer(let fault): "the peer does not trust this node: \(fault)"
        case .notLoopback: "without TLS both ends must be on loopback"
        case .otherAccount(let user):
            "without TLS both ends must belong to one account, and "
                + (user.map { "the peer has the user id \($0)" } ?? "the kernel does not tell the peer's")
                + ": run the nodes as one user, or give them a secret"
        case .forgotten: "the peer is no longer a member"
        case .shutdown: "this node is shutting down"
        }
    }
}

extension LinkLoss {
    /// Whether the peer is merely absent or closed the connection. This happens repeatedly after a node has ended, and
    /// with port checks.
    package var isAbsence: Bool {
        switch self {
        case .noListener, .unreachable, .unresolved, .closedByPeer: true
        default: false
        }
    }

    /// A short, stable label for metrics.
    package var word: String {
        switch self {
        case .closedByPeer: "closed-by-peer"
        case .goodbye: "goodbye"
        case .failed: "failed"
        case .noListener: "no-listener"
        case .unreachable: "unreachable"
        case .unresolved: "unresolved"
        case .silent: "silent"
        case .slowReader: "slow-reader"
        case .garbage: "garbage"
        case .replaced: "replaced"
        case .nameClash: "name-clash"
        case .duplicate: "duplicate"
        case .evicted: "evicted"
        case .late: "late"
        case .refused: "refused"
        case .unsupportedRelease: "unsupported-release"
        case .refusedByPeer: "refused-by-peer"
        case .untrusted: "untrusted"
        case .untrustedByPeer: "untrusted-by-peer"
        case .notLoopback: "not-loopback"
        case .otherAccount: "other-account"
        case .forgotten: "forgotten"
        case .shutdown: "shutdown"
        }
    }
}

extension HandshakeRefusal.Reason {
    /// Whether this refusal is harmless and shows that the address belongs to a node of this cluster.
    var isAnswer: Bool { self == .duplicate || self == .ownAddress || self == .leaving }

    package var words: String {
        switch self {
        case .unspecified: "for a reason that this version does not know"
        case .protocolVersion: "no common version of the protocol"
        case .otherCluster: "another cluster"
        case .invalidName: "its name is not valid"
        case .wrongDestination: "the connection was meant for another node"
        case .wrongCertificateName: "the certificate is for another name"
        case .ownName: "it claims the name of the node it reached"
        case .ownAddress: "it is the same node"
        case .nameTaken: "another running node has the name"
        case .duplicate: "there is a connection already"
        case .noMainConnection: "a bulk connection needs a main connection"
        case .busy: "too many peers"
        case .leaving: "the node is shutting down"
        case .garbage: "it did not send a hello"
        case .late: "its hello came too late"
        }
    }
}
