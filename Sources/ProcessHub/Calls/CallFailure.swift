// SPDX-License-Identifier: Apache-2.0

internal import HubCore

// The errors and messages that a caller gets when its call fails in the hub, rather than in the method.

extension HubError.Code {
    var words: String {
        switch self {
        case .deadlineExceeded: "the deadline passed"
        case .unknownProcess: "the process does not exist"
        case .overloaded: "too many calls wait in the mailbox of the process, or in the send queue to its node"
        case .processStopped: "the process was stopped"
        case .cancelled: "the caller was cancelled"
        case .tooLarge: "the call exceeds the frame size limit"
        case .partitioned: "the host \(HubError.lacksQuorum)"
        case .expired: "the process no longer remembers the request"
        case .connectionLost: "the connection was lost; the call may or may not have been executed"
        case .replyGone: "executed, and its reply was dropped"
        default: description
        }
    }
}

extension NodePart {
    /// Adds a hint to the error of a call that has timed out, if the hub's store does not answer.
    func explained(_ error: any Error, in hub: HubID) -> any Error {
        let reason = "; the store does not answer"
        guard var late = error as? HubError, late.code == .deadlineExceeded, !late.message.hasSuffix(reason),
            home?.isStoreSilent(hub) == true
        else { return error }
        late.message += reason
        return late
    }
}

extension HubError {
    /// The error for a call whose instance lost the right to serve while it ran.
    init(interrupted call: String) {
        self.init(
            .partitioned, "\(call): the node lost its quorum or ownership lease while the call ran", outcome: .unknown)
    }

    /// The error for a call to a process that this node does not know, while the node may have missed the process's
    /// start.
    init(unsureOf place: String, _ doubt: ViewDoubt) {
        self.init(
            .partitioned, "\(place): whether the process exists is not known: it waits for \(doubt.awaited)",
            outcome: .notExecuted)
    }

    /// The error for a call that a process refused.
    ///
    /// - Parameter outcome: the outcome across *all* attempts of the call, which one refusal does not determine.
    init(refused refusal: Refusal, _ call: String, outcome: Outcome) {
        switch refusal {
        case .redirect, .notHere:
            self.init(.deadlineExceeded, "\(call): no node hosts the process", outcome: outcome)
        case .stale:
            self.init(.stale, "\(call): the activation was superseded", outcome: outcome)
        case .overloaded:
            self.init(.overloaded, "\(call): too many calls wait in the mailbox", outcome: outcome)
        case .stopped:
            self.init(.processStopped, "\(call): the process was stopped", outcome: outcome)
        case .deadlinePassed:
            self.init(.deadlineExceeded, "\(call): the deadline passed while the call waited", outcome: outcome)
        case .cancelled:
            self.init(.cancelled, "\(call): cancelled", outcome: outcome)
        case .partitioned:
            self.init(.partitioned, "\(call): the node \(Self.lacksQuorum)", outcome: outcome)
        case .expired:
            self.init(.expired, "\(call): the process no longer remembers the request", outcome: outcome)
        case .unknown:
            self.init(.connectionLost, "\(call): the call may or may not have been executed", outcome: outcome)
        case .replyGone:
            self.init(.replyGone, "\(call): executed, and its reply was dropped", outcome: .executed)
        }
    }
}

extension HubError {
    static let lacksQuorum =
        "has no quorum, or has lost its ownership lease. If the missing nodes are gone for good, run `phub reset-size`"
}
