// SPDX-License-Identifier: Apache-2.0

/// What the users of one hub have asked and seen, and what its processes have noticed. The ``SupervisionModel`` judges
/// it. It has nothing that a program could not learn through the public API.
package struct History: Sendable {
    package var operations: [Operation] = []
    package var instances: [Instance] = []
    package var looks: [Look] = []
    /// The periods in which nodes may disagree on the members: from a fault, join or leave until they must agree again.
    package private(set) var unrest: [ClosedRange<Time>] = []
    /// The nodes that have the label.
    package var labelled: Set<String> = []
    /// The kinds that not every node can run.
    package var rareKinds: Set<String> = []

    package init() {}

    /// Adds a period that begins no sooner than the others.
    package mutating func addUnrest(_ span: ClosedRange<Time>) {
        let earlier = unrest.last?.overlaps(span) == true ? unrest.removeLast() : span
        unrest.append(earlier.lowerBound...max(earlier.upperBound, span.upperBound))
    }

    /// What a start asks for. The starts of an id should differ in their arguments, which then tell instances apart.
    package struct Spec: Hashable, Sendable {
        package var kind: String
        /// The initializer throws for 0.
        package var arguments: Int
        package var existing: Existing
        package var parent: String?
        package var tag: Int?
        package var needsLabel = false

        package init(kind: String, arguments: Int, existing: Existing = .refuse) {
            (self.kind, self.arguments, self.existing) = (kind, arguments, existing)
        }
    }

    package enum Existing: String, Sendable, CaseIterable { case refuse, keep, update }

    package enum Verb: Hashable, Sendable {
        case start(Spec)
        /// A process's own stop is one that nobody answers.
        case stop
        case move(to: String)
        case restart
        /// Sets both the metadata and the tag to this number.
        case change(Int)
        case watch
    }

    package enum Answer: Sendable {
        case done, alreadyStarted, unknownProcess, startFailed, gaveUp
        /// An update has met a deferral.
        case deferred
        /// Any other error with the outcome `notExecuted`.
        case refused
        /// An error with the outcome `unknown`, or no answer.
        case unknown
    }

    package struct Operation: Sendable {
        package let id: String
        package let verb: Verb
        package let node: String
        package let asked: Time
        /// Its deadline, until there is an answer.
        package var answered: Time
        package var answer = Answer.unknown
        /// When a watch has reported an end.
        package var fired: [Time] = []

        package init(_ verb: Verb, _ id: String, on node: String, at time: Time, within deadline: Time) {
            (self.verb, self.id, self.node, asked, answered) = (verb, id, node, time, time + deadline)
        }
    }

    /// One instance, from the beginning of its initializer to the end of `terminate`, or of its node.
    package struct Instance: Sendable {
        package let id: String
        package let kind: String
        package let arguments: Int
        package let node: String
        package let began: Time
        /// When its initializer returned.
        package var made: Time?
        /// When it first reached `run()`.
        package var ran: Time?
        /// When its `terminate` began.
        package var terminated: Time?
        package var hasDeferred = false
        package var hasFailed = false
        /// Whether `prepareHandoverState` has thrown.
        package var hasWithheldState = false
        package var ended = Time.max
        /// If its node has crashed: when that returns or the kind's grace period ends, whichever is sooner.
        package var awaitedUntil: Time?

        package init(_ id: String, kind: String, arguments: Int, on node: String, at time: Time) {
            (self.id, self.kind, self.arguments, self.node, began) = (id, kind, arguments, node, time)
        }
    }

    /// What one node's registry has shown for an id.
    package struct Look: Sendable {
        package let id: String
        package let time: Time
        /// `nil` if it does not know the id.
        package var kind: String?
        package var tag: Int?
        package var metadata: Int?
        /// When the oldest call in the state of a serving instance was executed.
        package var oldestCall: Time?

        package init(_ id: String, at time: Time) { (self.id, self.time) = (id, time) }
    }

    /// The operations and instances of these ids, and the unrest, with one line for each in the order of time.
    package func lines(of ids: Set<String>, in span: ClosedRange<Time>) -> [String] {
        let all =
            operations.filter { ids.contains($0.id) }.map { ($0.asked, $0.answered, $0.words) }
            + instances.filter { ids.contains($0.id) }.map { ($0.began, $0.ended, $0.words) }
            + unrest.map { ($0.lowerBound, $0.upperBound, "unrest") }
        return all.filter { $0.0 <= span.upperBound && $0.1 >= span.lowerBound }.sorted { $0.0 < $1.0 }
            .map { "\(Self.words($0.0)) to \(Self.words($0.1)): \($0.2)" }
    }

    static func words(_ time: Time) -> String {
        time == .max ? "the end" : "\(time / .seconds(1)).\(String(10_000 + time / 100_000 % 10_000).dropFirst())s"
    }
}

extension History.Operation {
    var spec: History.Spec? { if case .start(let spec) = verb { spec } else { nil } }

    var words: String {
        let request =
            switch verb {
            case .start(let spec):
                "start \(id) as \(spec.kind)(\(spec.arguments)), \(spec.existing)"
                    + (spec.parent.map { ", under \($0)" } ?? "") + (spec.tag.map { ", tag \($0)" } ?? "")
                    + (spec.needsLabel ? ", label" : "")
            case .move(let target): "move \(id) to \(target)"
            case .change(let value): "change \(id) to \(value)"
            case .stop, .restart, .watch: "\(verb) \(id)"
            }
        return "\(node): \(request) -> \(answer)" + fired.map { ", fires at \(History.words($0))" }.joined()
    }
}

extension History.Instance {
    var name: String { "\(id) as \(kind)(\(arguments)) on \(node)" }

    var words: String {
        "instance \(name)" + (ran.map { ", runs from \(History.words($0))" } ?? "") + (hasFailed ? ", fails" : "")
    }
}
