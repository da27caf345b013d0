// SPDX-License-Identifier: Apache-2.0

// Maps the transport's reasons for a lost connection to those that membership uses.

extension LinkEnd {
    /// What the end of an admitted connection says about its peer.
    package init(_ loss: LinkLoss) {
        self =
            switch loss {
            case .closedByPeer: .closed
            case .goodbye: .goodbye
            case .refusedByPeer(let refusal) where refusal.reason == .leaving: .goodbye
            case .silent, .nameClash: .silent
            case .failed, .noListener, .unreachable, .unresolved: .broken
            // This node's own decision, whatever the peer did.
            case .slowReader, .garbage, .replaced, .duplicate, .evicted, .late, .refused, .refusedByPeer, .untrusted,
                .untrustedByPeer, .notLoopback, .otherAccount, .forgotten, .shutdown, .unsupportedRelease:
                .ours
            }
    }
}

extension DialFault {
    /// Why a dial failed, or `nil` if the loss is no evidence: the pair is already connected, or this end gave up.
    package init?(_ loss: LinkLoss) {
        switch loss {
        case .duplicate, .replaced, .evicted, .forgotten, .shutdown: return nil
        // The names of a certificate are compared only after it has been verified.
        case .untrusted(.wrongName), .refused(.wrongDestination): self = .otherNode
        case .refused(let reason):
            guard reason != .duplicate, reason != .leaving else { return nil }
            self = reason == .ownAddress ? .ownAddress : .turnedAway
        case .refusedByPeer(let refusal):
            guard let fault = DialFault(refusal.reason) else { return nil }
            self = fault
        case .noListener: self = .refused
        case .untrusted, .untrustedByPeer, .notLoopback, .otherAccount, .garbage, .unsupportedRelease:
            self = .turnedAway
        case .closedByPeer, .goodbye, .failed, .unreachable, .unresolved, .silent, .slowReader, .nameClash, .late:
            self = .unreachable
        }
    }

    private init?(_ reason: HandshakeRefusal.Reason) {
        switch reason {
        case .duplicate: return nil
        case .ownAddress: self = .ownAddress
        case .nameTaken: self = .nameTaken
        case .wrongDestination: self = .otherNode
        // Transient: a retry may succeed.
        case .leaving, .busy, .late: self = .unreachable
        case .unspecified, .protocolVersion, .otherCluster, .invalidName, .wrongCertificateName, .ownName,
            .noMainConnection, .garbage:
            self = .turnedAway
        }
    }
}

extension NameContest.Meeting {
    /// The name conflict that a lost connection reveals, or `nil` if there is none.
    ///
    /// - Parameter other: the peer's incarnation, if known.
    package init?(_ loss: LinkLoss, of other: Incarnation?, own: Incarnation) {
        switch loss {
        case .refused(.ownName): self = (other ?? own) < own ? .refusedLower : .refusedHigher
        case .refusedByPeer(let refusal) where refusal.reason == .ownName || refusal.reason == .nameTaken:
            self = .refusedByPeer
        default: return nil
        }
    }
}
