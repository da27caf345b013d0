// SPDX-License-Identifier: Apache-2.0

/// Says what may be true of an id in a span of time, given all operations of a ``History``.
///
/// An operation takes effect at some moment between its request and its answer, so of those that overlap, any may be
/// last. One with an unknown outcome may take effect later, or never. During unrest a node may decide on old knowledge,
/// so its answer proves nothing about other operations. But an acknowledged start or stop holds even then: the later
/// one wins, as far as the clocks can tell.
struct Possibilities {
    typealias Span = ClosedRange<Time>

    /// An operation, and when it may have taken effect.
    @dynamicMemberLookup
    struct Step {
        let operation: History.Operation
        let number: Int
        let span: Span
        let isCalm: Bool
        /// From when to when nodes may have differed on whether it has happened.
        let doubt: Span
        /// From when nothing is left of what it has started or written.
        var over = Time.max
        /// Whether it may have begun a new start of its id, rather than met one.
        var mayCreate = false

        subscript<Value>(dynamicMember path: KeyPath<History.Operation, Value>) -> Value { operation[keyPath: path] }

        var mayTakeEffect: Bool { [.done, .unknown].contains(operation.answer) || isUndone }

        /// Whether it is a start that may have been visible for a while, and has then failed or been overtaken.
        var isUndone: Bool { operation.spec != nil && [.startFailed, .unknownProcess].contains(operation.answer) }

        /// Whether a process has ended by itself. That is a stop which nobody awaits.
        var isOwnStop: Bool {
            operation.verb == .stop && operation.answer == .unknown && operation.answered == operation.asked
        }

        /// Whether it came after the other one, and before all nodes knew of that.
        func follows(_ other: Step) -> Bool {
            (other.operation.asked...other.doubt.upperBound).contains(operation.asked)
        }

        func mayHold(in other: Span) -> Bool { span.lowerBound <= other.upperBound && over >= other.lowerBound }
    }

    /// The parts of a process that operations replace.
    enum Field { case arguments, tag, metadata }

    /// The most by which the wall clocks of two nodes differ.
    static let clockError = Time.milliseconds(120)
    /// How long it may take without unrest until all nodes have acted on a decision.
    static let lag = Time.seconds(3)
    /// The same after unrest, and how long an operation with an unknown outcome may go on.
    static let recovery = Time.seconds(7)

    private let unrest: [Span]
    private var all: [String: [Step]] = [:]

    init(_ history: History) {
        unrest = history.unrest
        for (number, operation) in history.operations.enumerated() {
            all[operation.id, default: []].append(step(of: operation, number))
        }
        // Each pass reads only what the passes before it have found.
        revise(\.over) { $0.ownEnd(of: $1) }
        revise(\.over) { $0.endWithAncestors(of: $1) }
        revise(\.mayCreate) { $1.spec != nil && $1.mayTakeEffect && (!$1.isCalm || $0.mayBeAbsent($1.id, in: $1.span)) }
    }

    var ids: [String] { all.keys.sorted() }

    subscript(id: String) -> [Step] { all[id] ?? [] }

    func isCalm(_ span: Span) -> Bool { !unrest.contains { $0.overlaps(span) } }

    private func step(of operation: History.Operation, _ number: Int) -> Step {
        let isOpen = operation.answer == .unknown
        var span = operation.asked...operation.answered + (isOpen ? Self.recovery : 0)
        let met = unrest.filter { $0.overlaps(operation.asked...operation.answered) }
        guard let first = met.first, let last = met.last else {
            return Step(operation: operation, number: number, span: span, isCalm: true, doubt: span)
        }
        span = span.lowerBound - Self.clockError...span.upperBound + Self.clockError
        let doubt = min(first.lowerBound, span.lowerBound)...max(last.upperBound, span.upperBound)
        if operation.answer != .done { span = span.lowerBound...doubt.upperBound }
        return Step(operation: operation, number: number, span: span, isCalm: false, doubt: doubt)
    }

    private mutating func revise<Value>(_ field: WritableKeyPath<Step, Value>, _ value: (Self, Step) -> Value) {
        let known = self
        for (id, steps) in all {
            for index in steps.indices { all[id]?[index][keyPath: field] = value(known, steps[index]) }
        }
    }

    // MARK: - What has surely ended

    /// When the first later operation of its id was answered that leaves nothing of this one.
    private func ownEnd(of step: Step) -> Time {
        if step.isUndone { return step.span.upperBound }
        return firstAnswer(of: step.id, after: step) { later in
            guard let spec = later.spec else {
                return later.verb == .stop && later.answer == .done || later.isCalm && later.answer == .unknownProcess
            }
            // A process that ends on one side leaves the other side's process of that id alone.
            if !later.isCalm, self[step.id].contains(where: { $0.isOwnStop && $0.follows(later) }) { return false }
            // During unrest, a start that keeps may have met an older one of its own kind.
            let isOtherKind = later.isCalm && spec.kind != step.spec?.kind ?? spec.kind
            return later.answer == .done && (spec.existing == .refuse || isOtherKind)
        }
    }

    private func endWithAncestors(of step: Step) -> Time {
        let ends = ancestors(of: step).map { id in
            firstAnswer(of: id, after: step) { $0.verb == .stop && $0.answer == .done }
        }
        return ends.reduce(step.over, min)
    }

    private func firstAnswer(of id: String, after step: Step, where matches: (Step) -> Bool) -> Time {
        self[id].lazy.filter { $0.span.lowerBound > step.span.upperBound }.filter(matches).map(\.span.upperBound).min()
            ?? .max
    }

    /// The ids that are surely the ancestors of a start.
    func ancestors(of start: Step) -> [String] {
        guard let parent = start.spec?.parent else { return [] }
        let line = sequence(first: parent) { id in
            let parents = parents(of: id, in: start.doubt)
            return parents.count == 1 ? parents.first ?? nil : nil
        }
        return Array(line.prefix(8))
    }

    private func parents(of id: String, in span: Span) -> Set<String?> {
        Set(self[id].filter { $0.spec != nil && $0.mayTakeEffect && $0.mayHold(in: span) }.map { $0.spec?.parent })
    }

    /// The id, and those that may be its ancestors.
    func family(of id: String, in span: Span) -> [String] {
        var (family, next) = ([id], 0)
        while next < family.count {
            family += parents(of: family[next], in: span).compactMap(\.self).filter { !family.contains($0) }.sorted()
            next += 1
        }
        return family
    }

    // MARK: - What may be

    /// The operations that may end, before `time`, the start that `witness` has begun or met.
    func ends(after witness: Step, before time: Time) -> [Step] {
        let isOwnStart = witness.spec?.existing == .refuse && witness.spec?.parent == nil
        let from = isOwnStart ? witness.span.lowerBound : witness.doubt.lowerBound
        return family(of: witness.id, in: from...max(from, time)).flatMap { self[$0] }.filter { step in
            // Children end a little after their parent, unless a caller has waited for them.
            let isAncestor = step.id != witness.id
            let isAwaited = !isAncestor || step.isCalm && step.answer == .done
            let until = isAwaited ? step.span.upperBound : step.doubt.upperBound + Self.lag
            guard step.mayTakeEffect, step.span.lowerBound <= time, until >= from else { return false }
            guard let spec = step.spec else { return step.verb == .stop }
            // A second start of a parent counts as a stop of the first.
            if isAncestor, !step.isCalm { return true }
            // A start that fails takes nothing with it that it has met.
            let mayFail = step.isUndone || spec.arguments == 0
            return mayFail && (!step.isCalm || step.span.lowerBound <= witness.span.upperBound)
        }
    }

    func mayBeAbsent(_ id: String, in span: Span) -> Bool {
        let witnesses = self[id].filter { step in
            guard step.span.upperBound < span.lowerBound, step.verb != .stop, step.verb != .watch else { return false }
            return step.answer == .done
                ? step.isCalm || step.spec != nil : step.isCalm && step.answer == .alreadyStarted
        }
        // What may end a start after a late witness may also end it after an earlier one.
        return !witnesses.suffix(4).contains { ends(after: $0, before: span.upperBound).isEmpty }
    }

    /// The starts that may be in effect at some time of the span.
    func starts(of id: String, in span: Span) -> [Step] { self[id].filter { $0.mayCreate && $0.mayHold(in: span) } }

    /// The operations whose value the field may have at some time of the span, and those values.
    func writes(of field: Field, _ id: String, in span: Span) -> [(step: Step, value: Int?)] {
        self[id].compactMap { step in
            guard step.mayTakeEffect, step.mayHold(in: span) else { return nil }
            let initial = field == .arguments ? step.spec?.arguments : field == .tag ? step.spec?.tag : nil
            let value = replacement(of: field, by: step)
            guard value != nil || step.mayCreate else { return nil }
            let replaced = firstAnswer(of: id, after: step) {
                $0.isCalm && $0.answer == .done && replacement(of: field, by: $0) != nil
            }
            return replaced < span.lowerBound ? nil : (step, value ?? initial)
        }
    }

    /// The value that an operation gives to the field of a process that exists.
    private func replacement(of field: Field, by step: Step) -> Int? {
        switch (step.verb, field) {
        case (.change(let value), .tag), (.change(let value), .metadata): value
        case (.start(let spec), .arguments) where spec.existing == .update: spec.arguments
        case (.start(let spec), .tag) where spec.existing == .update: spec.tag
        default: nil
        }
    }
}
