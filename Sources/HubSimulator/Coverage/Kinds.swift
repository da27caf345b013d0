// SPDX-License-Identifier: Apache-2.0

package import HubCore

// Enums without payloads that mirror faults and exit reasons, so that each case can be counted as a ``CoveragePoint``.
// The switches are exhaustive, so a new case needs a point to compile, and a campaign fails until it reaches that
// point. The kinds of events, effects and messages are in the folder `Trace`.

extension DialFault {
    package enum Kind: UInt8, CaseIterable, Sendable {
        case refused, unreachable, ownAddress, turnedAway, nameTaken, otherNode
    }

    package var kind: Kind {
        switch self {
        case .refused: .refused
        case .unreachable: .unreachable
        case .ownAddress: .ownAddress
        case .turnedAway: .turnedAway
        case .otherNode: .otherNode
        case .nameTaken: .nameTaken
        }
    }
}

extension Fault {
    package enum Kind: UInt8, CaseIterable, Sendable {
        case crash, vanish, pause, slow, cut, cutOneWay, split, reject, sever, lose, double, delay, jump, drain, empty,
            leave,
            start,
            twin, find, startHub, stopHub
    }

    /// `nil` for actions that end a fault, and for those that need a store.
    package var kind: Kind? {
        switch self {
        case .crash: .crash
        case .vanish: .vanish
        case .pause: .pause
        case .slow: .slow
        case .cut(_, _, let both, _): both ? .cut : .cutOneWay
        case .split: .split
        case .reject: .reject
        case .sever: .sever
        case .lose: .lose
        case .double: .double
        case .delay: .delay
        case .jump: .jump
        case .drain: .drain
        case .empty: .empty
        case .leave: .leave
        case .start: .start
        case .twin: .twin
        case .find: .find
        case .startHub: .startHub
        case .stopHub: .stopHub
        case .heal, .healAll, .resume, .copyDisk, .outage, .loadSpike, .rewindVotes: nil
        }
    }
}

extension ExitReason {
    package enum Kind: UInt8, CaseIterable, Sendable { case normal, failed, stopped }

    package var kind: Kind {
        switch self {
        case .normal: .normal
        case .failed: .failed
        case .stopped: .stopped
        }
    }
}

extension StartFault {
    package enum Kind: UInt8, CaseIterable, Sendable { case unknownKind, initializerThrew, timedOut, nodeLeaves }

    package var kind: Kind {
        switch self {
        case .unknownKind: .unknownKind
        case .initializerThrew, .undecodableArguments: .initializerThrew
        case .timedOut: .timedOut
        case .nodeLeaves: .nodeLeaves
        }
    }
}

extension StopOrder.Cause {
    package enum Kind: UInt8, CaseIterable, Sendable { case stopped, shutdown, superseded }

    package var kind: Kind {
        switch self {
        case .stopped, .withAncestor: .stopped
        case .shutdown: .shutdown
        case .superseded: .superseded
        }
    }
}
