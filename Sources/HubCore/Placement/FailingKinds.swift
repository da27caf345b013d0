// SPDX-License-Identifier: Apache-2.0

/// What members tell each other about a kind that fails on one of them.
package enum KindMessage: Equatable, Sendable {
    /// The sender asks how the `asked` kinds fare, and lacks the `lacked` ones for now. It repeats this every round.
    case failing(asked: [ProcessKind], lacked: [ProcessKind])
    /// The answer: those of the kinds of which the sender has a child that runs without failures.
    case steady([ProcessKind])
}

/// What a node does about a kind that fails on it.
package enum KindNote: Equatable, Sendable {
    /// The node lacks the kind for this time, because this child and all others failed.
    case lacked(ProcessKind, for: Duration, example: ChildID)
    case offered(ProcessKind, Reason)

    package enum Reason: String, Sendable {
        case timeIsUp = "its pause is over"
        case nowhereSteady = "no other member is known to run it steadily"
        case failsElsewhere = "its processes fail wherever they are placed"
    }
}

/// Decides when a node *lacks* a kind for a while, because all children of the kind fail on it and others run steadily
/// elsewhere. Unlike a kind that is missing from the program, that can be taken back, and the node still gets the
/// children that no other can take.
///
/// Every member must have answered. One of 1.6 never does: it would go on sending the children here.
package struct FailingKinds: Equatable, Sendable {
    private struct Watched: Equatable, Sendable {
        var isLacked = false
        /// The rounds in a row that have spoken for changing `isLacked`.
        var rounds = 0
        /// Whether a member ran the kind steadily in the last round. One answer may be of a child that is about to fail.
        var wasSteady = false
        /// The length of the last pause, and its end. No other begins before then.
        var pause = Duration.zero
        var until = Instant(nanoseconds: .min)
        /// Some of the children that failed here.
        var examples: [ChildID] = []
    }

    private struct Report: Equatable, Sendable {
        var kinds: [ProcessKind]
        var until: Instant
    }

    /// The kinds that have failed here since the last round.
    private var suspects: Set<ProcessKind> = []
    private var watched: [ProcessKind: Watched] = [:]
    private var answers: [Incarnation: [ProcessKind]] = [:]
    /// What the members lack. A report expires, because the one that takes it back may be lost.
    private var reports: [Incarnation: Report] = [:]
    package private(set) var nextTick: Instant?

    package init() {}

    /// The kinds whose children the next round must look at.
    var toCheck: Set<ProcessKind> { suspects.union(asked) }
    var asked: [ProcessKind] { watched.filter { $1.isLacked || $1.rounds > 0 }.keys.sorted() }
    var lacked: [ProcessKind] { watched.filter(\.value.isLacked).keys.sorted() }

    /// The members that lack each kind.
    func lacking(in view: MemberView) -> [ProcessKind: Set<NodeName>] {
        var all: [ProcessKind: Set<NodeName>] = [:]
        for member in view.members {
            for kind in member.name == view.node ? lacked : reports[member.incarnation]?.kinds ?? [] {
                all[kind, default: []].insert(member.name)
            }
        }
        return all
    }

    mutating func failed(_ kind: ProcessKind, at now: Instant) {
        suspects.insert(kind)
        nextTick = nextTick ?? now.advanced(by: Limits.kindRound)
    }

    mutating func hear(_ message: KindMessage, from member: Incarnation, at now: Instant) {
        switch message {
        case .steady(let kinds): answers[member] = kinds
        case .failing(_, let lacked):
            let until = now.advanced(by: Limits.kindRound * Limits.kindRounds * 2)
            reports[member] =
                lacked.isEmpty ? nil : Report(kinds: Array(lacked.prefix(Limits.kindsPerHub)), until: until)
            nextTick = nextTick ?? now.advanced(by: Limits.kindRound)
        }
    }

    /// Decides which kinds this node lacks from now on.
    ///
    /// - Parameters:
    ///   - failing: those of ``toCheck`` whose children all keep failing here, each with some of them.
    ///   - keepsFailing: whether a child keeps failing, on whichever member.
    mutating func round(
        _ failing: [ProcessKind: [ChildID]], others: [Incarnation], at now: Instant, keepsFailing: (ChildID) -> Bool
    ) -> [KindNote] {
        reports = reports.filter { $0.value.until > now }
        answers = answers.filter { others.contains($0.key) }
        let steady = answers.count == others.count ? Set(answers.values.joined()) : []
        var notes: [KindNote] = []
        for kind in toCheck.sorted() {
            var own = watched[kind] ?? Watched()
            defer { watched[kind] = own }
            if own.isLacked {
                let isFutile = steady.contains(kind) && own.examples.allSatisfy(keepsFailing)
                own.rounds = isFutile || !steady.contains(kind) ? own.rounds + 1 : 0
                guard own.until <= now || own.rounds >= Limits.kindRounds else { continue }
                notes.append(.offered(kind, own.until <= now ? .timeIsUp : isFutile ? .failsElsewhere : .nowhereSteady))
                // Children that have failed elsewhere too stay here for the rest of the pause.
                own = Watched(pause: own.pause, until: isFutile ? own.until : now)
                continue
            }
            own.rounds = failing[kind] != nil && own.until <= now ? own.rounds + 1 : 0
            let isSteady = exchange(&own.wasSteady, with: steady.contains(kind)) && own.wasSteady
            guard own.rounds >= Limits.kindRounds, isSteady, let examples = failing[kind] else { continue }
            let bounds = Limits.lackingPauses
            let isRelapse = own.until.advanced(by: bounds.upperBound) > now
            let pause = isRelapse ? min(own.pause * 2, bounds.upperBound) : bounds.lowerBound
            own = Watched(isLacked: true, pause: pause, until: now.advanced(by: pause), examples: examples)
            notes.append(.lacked(kind, for: pause, example: examples[0]))
        }
        suspects = []
        if asked.isEmpty { answers = [:] }
        nextTick = asked.isEmpty && reports.isEmpty ? nil : now.advanced(by: Limits.kindRound)
        return notes
    }
}
