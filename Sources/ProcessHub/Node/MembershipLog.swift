// SPDX-License-Identifier: Apache-2.0

internal import HubCore
internal import Logging

/// Counts every membership event and logs them with a rate limit.
struct MembershipLog: Sendable {
    let logger: Logger
    let meters: Meters
    private let rate = LogRate()

    /// Counts the event, and logs it unless the rate limit is reached.
    func note(_ note: MembershipNote) {
        meters.membership(note.word)
        guard rate.admits(at: Clock.elapsed()) else { return }
        logger.log(level: note.isGrave ? .warning : .info, "\(note)")
    }
}

extension MembershipNote: CustomStringConvertible {
    /// The metric's `event` label.
    var word: MembershipWord {
        switch self {
        case .joined: .joined
        case .suspected: .suspected
        case .cleared: .cleared
        case .died: .died
        case .wentAway: .left
        case .draining: .draining
        case .damped: .damped
        case .paused: .paused
        case .renewed: .renewed
        case .nameClash: .nameClash
        case .alone: .alone
        case .clockSkew: .clockSkew
        }
    }

    var isGrave: Bool {
        switch self {
        case .joined, .cleared, .wentAway, .draining, .alone: false
        case .suspected, .died, .damped, .paused, .renewed, .nameClash, .clockSkew: true
        }
    }

    package var description: String {
        switch self {
        case .joined(let node, let incarnation): "\(Escaped(node.rawValue)) joined, incarnation \(incarnation)"
        case .suspected(let node, _): "\(Escaped(node.rawValue)) does not answer and is suspected"
        case .cleared(let node, _): "\(Escaped(node.rawValue)) answers again"
        case .died(let node, let incarnation, let cause):
            "\(Escaped(node.rawValue)) is dead, incarnation \(incarnation): \(cause.words)"
        case .wentAway(let node, _): "\(Escaped(node.rawValue)) left"
        case .draining(let node): "\(Escaped(node.rawValue)) drains"
        case .damped(let node, let time): "\(Escaped(node.rawValue)) is flapping: no new processes for \(time)"
        case .paused(let time): "this node was paused for \(time); not serving until a member confirms it"
        case .renewed(let old, let new):
            "this node was declared dead as \(old) and continues as incarnation \(new)"
        case .nameClash(let node, let one, let other):
            "two running nodes claim the name \(Escaped(node.rawValue)): incarnations \(one) and \(other)"
        case .alone: "no other node is serving yet: starting alone"
        case .clockSkew(let node, let skew):
            "the wall clock of \(Escaped(node.rawValue)) is about \(skew.components.seconds.magnitude) s "
                + "\(skew < .zero ? "behind" : "ahead of") this node's; check time synchronization on both"
        }
    }
}

extension MembershipNote.DeathCause {
    var words: String {
        switch self {
        case .silence: "it stopped responding"
        case .processEnded: "its connection closed and nothing listens at its address"
        case .restarted: "a newer incarnation replaced it"
        case .nameTaken: "another node has its name"
        }
    }
}
