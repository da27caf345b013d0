// SPDX-License-Identifier: Apache-2.0

/// What ``Membership`` knows about one node name: the node's own ``Statement``, its stage in the SWIM protocol, its
/// connection, and its entry in the view.
/// A node's statement is its description of itself. The *roster* lists all known nodes, even dead ones.
struct MemberEntry: Equatable {
    enum Stage: Equatable {
        /// Known, but without direct or indirect two-way contact yet. → alive, gone
        case candidate(Candidacy)
        /// → suspected, gone
        case alive
        /// → alive, gone
        case suspected(Suspicion)
        /// Dead or left, and kept in the roster for a while. → candidate, under another incarnation
        case gone(Roster.State)
    }

    var statement: Statement
    var stage: Stage
    /// The incarnation at the other end of the open connection.
    var link: Incarnation?
    var lastEnd: EndedLink?
    /// The status in the node's last message.
    var status = MembershipStatus.joining
    /// The members that saw its OS process exit.
    var witnesses: [NodeName] = []
    /// Another incarnation that claims this name while this one may be alive.
    var claim: Claim?
    /// The node's address as observed on its latest connection.
    var sight: Sight?
    var dialed: PeerAddress?
    /// Since it was declared dead, another node has answered at its address.
    var isAddressReused = false
    /// The entry in the current view.
    var settled: Member?
    /// The entry to publish once it has been stable for the settle time.
    var target: Member?
    var unsettledSince: Instant?
    /// How long the view may keep a dead incarnation while the node, still connected, rejoins under a new one.
    var renewalDeadline: Instant?
    /// The number of incarnations admitted, and the times of recent rejoins.
    var admissions = 0
    var returns: [Instant] = []
    var damping: Damping?

    init(_ statement: Statement, _ stage: Stage) {
        self.statement = statement
        self.stage = stage
    }

    /// Applies a message header in place, because the entry is expensive to copy.
    ///
    /// - Returns: Whether the header has a higher refutation count than the entry.
    mutating func take(_ sender: MembershipMessage.Sender, of memberID: MemberID) -> Bool {
        guard statement.memberID == memberID else { return false }
        status = sender.status
        return sender.refutation > statement.refutation
    }

    var memberID: MemberID { statement.memberID }
    var isLinked: Bool { link == statement.memberID.incarnation }

    var isPresent: Bool {
        switch stage {
        case .alive, .suspected: true
        case .candidate, .gone: false
        }
    }

    var isSuspected: Bool {
        if case .suspected = stage { true } else { false }
    }

    var isCandidate: Bool {
        if case .candidate = stage { true } else { false }
    }

    var isGone: Bool {
        if case .gone = stage { true } else { false }
    }

    /// Returns whether the member still seems alive from here, although `endingUpdate` declares it dead. That
    /// happens when a partition heals and the other side's gossip arrives.
    func seemsAlive(despite endingUpdate: MemberUpdate) -> Bool {
        isLinked && !isSuspected
            && (endingUpdate == .dead(memberID, .silence) || endingUpdate == .dead(memberID, .restarted))
    }

    struct EndedLink: Equatable {
        var incarnation: Incarnation
        var end: LinkEnd

        /// Whether an exit of the peer could have ended the connection this way.
        var isHard: Bool {
            switch end {
            case .closed, .goodbye, .broken: true
            case .silent, .ours: false
            }
        }
    }
}

/// The state of a node that must respond before it is admitted.
struct Candidacy: Equatable {
    var since: Instant
    /// Members that reported it alive and can relay probes to it.
    var reporters: [NodeName]
    var nextTry: Instant
    /// Greeting replies with a lower sequence number predate this candidacy.
    var firstGreeting: UInt64
}

/// An incarnation that claims a member's name.
struct Claim: Equatable {
    var statement: Statement
    var reporter: NodeName?
    var since: Instant
    var nextTry: Instant
    var answered = false
    /// The member answered a probe sent after the claim, so both are alive.
    var incumbentAnswered = false
}

struct Suspicion: Equatable {
    /// A higher refutation count clears the suspicion.
    var refutation: UInt64
    var since: Instant
    /// The members whose probes failed independently.
    var confirmers: [NodeName]
    /// When this node probes the suspect itself, if it has not yet.
    var checkAt: Instant
    /// After this node's own pause, the suspect has at least until then to refute.
    var graceUntil = Instant(nanoseconds: .min)
}

/// A flapping member's exclusion from placement.
struct Damping: Equatable {
    var until: Instant
    var lasted: Duration
    var isOver = false
}
