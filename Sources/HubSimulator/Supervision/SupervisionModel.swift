// SPDX-License-Identifier: Apache-2.0

/// The reference model of supervision. It says what each operation of a ``History`` may answer, and what may run.
///
/// The rules are those of the manual's pages *Supervised processes*, *Parents and monitors* and *Network partitions*,
/// and of "The life of a process" in `PROMISES.md`. They assume that each start and stop has a holder that survives,
/// that no stop is forgotten, and that no process sleeps or is temporary.
package struct SupervisionModel {
    /// One broken rule.
    package struct Finding: Sendable, CustomStringConvertible {
        package enum Rule: Sendable { case answer, stop, outcome, instance, place, watch, order }

        package let rule: Rule
        package let time: Time
        package let text: String
        /// What happened before to the id and to its ancestors.
        package let lines: [String]

        package var description: String { ([text] + lines).joined(separator: "\n    ") }
    }

    private typealias Step = Possibilities.Step
    private typealias Span = Possibilities.Span
    private typealias Breach = (rule: Finding.Rule, text: String)

    private let history: History
    private let possible: Possibilities
    private let instances: [String: [History.Instance]]

    package init(_ history: History) {
        self.history = history
        possible = Possibilities(history)
        instances = Dictionary(grouping: history.instances, by: \.id)
    }

    /// The earliest broken rule.
    package var finding: Finding? {
        let all =
            possible.ids.flatMap { possible[$0] }.map { ($0.id, $0.answered, fault(of: $0)) }
            + history.instances.map { ($0.id, $0.ran ?? $0.began, fault(of: $0)) }
            + history.instances.map { ($0.id, $0.began, fault(ofFirst: $0)) }
            + history.instances.map { ($0.id, $0.ended, fault(ofLast: $0)) }
            + history.looks.map { ($0.id, $0.time, fault(of: $0)) }
        guard let (id, time, fault) = all.filter({ $0.2 != nil }).min(by: { $0.1 < $1.1 }), let fault else {
            return nil
        }
        let span = time - .seconds(40)...time
        let lines = history.lines(of: Set(possible.family(of: id, in: span)), in: span)
        return Finding(rule: fault.rule, time: time, text: "at \(History.words(time)), \(fault.text)", lines: lines)
    }

    private func instances(of id: String, in span: Span) -> [History.Instance] {
        instances[id]?.filter { $0.began <= span.upperBound && $0.ended >= span.lowerBound } ?? []
    }

    /// Whether the nodes have had the time to undo what the last unrest has left.
    private func hasRecovered(at time: Time) -> Bool { possible.isCalm(time - Possibilities.recovery...time) }

    /// How many operations and failures may have ended an instance of the id, or have asked for a new one.
    private func causes(ofRestarting id: String, in span: Span) -> Int {
        let steps = possible.family(of: id, in: span).flatMap { possible[$0] }.filter { step in
            if case .change = step.verb { return false }
            // One that fails may have ended an instance first.
            // So may an update that a stop has overtaken, and that has then met the id's next start.
            let isOvertaken =
                step.spec?.existing == .update && step.answer == .alreadyStarted
                && !possible.ends(after: step, before: step.answered).isEmpty
            let hasActed = isOvertaken || ![.alreadyStarted, .refused, .gaveUp, .deferred].contains(step.answer)
            return step.verb != .watch && hasActed && step.span.overlaps(span)
        }
        return steps.count + instances(of: id, in: span).count(where: \.hasFailed)
    }

    /// Whether the id may be in a pause between two failures, or may have given up.
    private func hasFailed(_ id: String, before time: Time) -> Bool {
        let earlier = instances[id]?.filter { $0.ran ?? .max < time } ?? []
        // A node that returns may briefly run an instance of a start that has ended.
        return earlier.last?.hasFailed == true || earlier.last { mayRun($0, in: time...time) }?.hasFailed == true
    }

    // MARK: - Answers

    private func fault(of step: Step) -> Breach? {
        if step.verb == .watch { return fault(ofWatch: step).map { (.watch, "\(step.words): \($0)") } }
        guard step.isCalm else { return nil }
        if let why = step.spec.map({ fault(ofStart: step, $0) }) ?? fault(ofOther: step) {
            return (.answer, "\(step.words): \(why)")
        }
        if step.verb == .stop, step.answer == .done, let left = survivor(of: step) {
            return (.stop, "\(step.words): \(left.name) has not ended")
        }
        guard let spec = step.spec, case let span = step.asked...step.answered else { return nil }
        let made = instances(of: step.id, in: span).count { $0.arguments == spec.arguments && $0.began >= step.asked }
        let causes = causes(ofRestarting: step.id, in: step.asked - Possibilities.lag...step.answered)
        return made > max(1, 2 * causes - 1) ? (.instance, "\(step.words): it has run \(made) initializers") : nil
    }

    private func fault(ofStart step: Step, _ spec: History.Spec) -> String? {
        let others = possible.starts(of: step.id, in: step.span).filter { $0.number != step.number }.compactMap(\.spec)
        let mayKeep = spec.existing != .refuse && others.contains { $0.kind == spec.kind }
        switch step.answer {
        case .done:
            if !mayKeep, !step.mayCreate { return "the id is taken" }
            if let rival = rival(of: step, spec) { return "so was, with no end between them, \(rival.words)" }
            if !mayKeep, let parent = spec.parent, possible.starts(of: parent, in: step.span).isEmpty {
                return "its parent does not exist"
            }
            // A result may name an instance that has just ended.
            let recent = instances(of: step.id, in: step.asked - .seconds(1)...step.answered)
            return recent.contains { $0.kind == spec.kind } ? nil : "no instance runs"
        case .alreadyStarted:
            return others.contains { spec.existing == .refuse || $0.kind != spec.kind }
                ? nil : "no other start is there"
        case .unknownProcess:
            let isOrphan = spec.parent.map { possible.mayBeAbsent($0, in: step.span) } ?? false
            let isOvertaken = possible.ends(after: step, before: step.answered).contains { $0.number != step.number }
            return isOrphan || isOvertaken ? nil : "nothing has stopped it or its parent"
        case .startFailed: return mayThrow(step.id, in: step.span) ? nil : "no initializer can have thrown"
        case .gaveUp: return mayKeep && hasFailed(step.id, before: step.answered) ? nil : "it has not failed"
        case .deferred:
            let isDeferred =
                spec.existing == .update && instances(of: step.id, in: step.span).contains(where: \.hasDeferred)
            return isDeferred ? nil : "nothing has deferred it"
        case .refused:
            let differs = others.contains { $0.parent != spec.parent || $0.needsLabel != spec.needsLabel }
            let isStuck =
                spec.existing == .update && instances(of: step.id, in: step.span).contains(where: \.hasWithheldState)
            return spec.existing != .refuse && differs || isStuck ? nil : "there is no reason"
        case .unknown: return nil
        }
    }

    /// Whether the id may have arguments for which its initializer throws. A start that times out keeps them.
    private func mayThrow(_ id: String, in span: Span) -> Bool {
        possible.writes(of: .arguments, id, in: span).contains { $0.value == 0 }
    }

    /// An overlapping start that cannot have succeeded too, in either order.
    private func rival(of step: Step, _ spec: History.Spec) -> Step? {
        possible[step.id].first { other in
            guard let theirs = other.spec, other.number != step.number, other.isCalm, other.answer == .done,
                other.span.overlaps(step.span),
                theirs.kind != spec.kind || (theirs.existing == .refuse && spec.existing == .refuse)
            else { return false }
            let end = max(step.answered, other.answered)
            return [step, other].allSatisfy { possible.ends(after: $0, before: end).isEmpty }
        }
    }

    /// Judges a stop, a move, a restart or a change.
    private func fault(ofOther step: Step) -> String? {
        let isMove = if case .move = step.verb { true } else { false }
        switch step.answer {
        case .done:
            if possible.starts(of: step.id, in: step.span).isEmpty { return "the id has no start" }
            guard case .move(let target) = step.verb else { return nil }
            let recent = instances(of: step.id, in: step.asked - .seconds(1)...step.answered)
            return recent.contains { $0.node == target } ? nil : "no instance is there"
        case .unknownProcess: return possible.mayBeAbsent(step.id, in: step.span) ? nil : "the process exists"
        case .startFailed: return mayThrow(step.id, in: step.span) ? nil : "no initializer can have thrown"
        case .gaveUp: return isMove && hasFailed(step.id, before: step.answered) ? nil : "it has not failed"
        case .refused:
            let isBound = possible.starts(of: step.id, in: step.span).contains {
                $0.spec?.parent != nil || $0.spec?.needsLabel == true || history.rareKinds.contains($0.spec?.kind ?? "")
            }
            return isMove && isBound ? nil : "there is no reason"
        case .alreadyStarted, .deferred: return "only a start can say that"
        case .unknown: return nil
        }
    }

    /// An instance of the start that a stop has ended, or of a descendant, which is still there when the stop returns.
    private func survivor(of stop: Step) -> History.Instance? {
        history.instances.first { instance in
            guard instance.began <= stop.answered, instance.ended > stop.answered,
                case let origins = origins(of: instance), !origins.isEmpty
            else { return false }
            return origins.allSatisfy { start in
                guard start.span.upperBound < stop.asked,
                    start.id == stop.id || possible.ancestors(of: start).contains(stop.id)
                else { return false }
                // After another end, this stop may be that of a later start, or no longer above the instance.
                return possible.ends(after: start, before: stop.answered).allSatisfy { end in
                    end.number == stop.number || end.id == stop.id && !mayStart(stop.id, after: end, before: stop)
                }
            }
        }
    }

    private func mayStart(_ id: String, after end: Step, before stop: Step) -> Bool {
        possible[id].contains { $0.mayCreate && $0.span.upperBound >= end.asked && $0.asked <= stop.answered }
    }

    /// A watch fires once, if and only if the start that it has met ends or gives up.
    private func fault(ofWatch watch: Step) -> String? {
        guard watch.answer == .done else { return nil }
        guard let fired = watch.fired.first else {
            let end = history.looks.last?.time ?? 0
            let isDue = watch.over < end - Possibilities.lag && hasRecovered(at: end)
            return isDue && watch.isCalm ? "that start has ended, and the watch never fires" : nil
        }
        if watch.fired.count > 1 { return "it fires more than once" }
        let span = watch.doubt.lowerBound - Possibilities.lag...max(fired, watch.span.upperBound)
        let isReplaced = possible[watch.id].contains { $0.mayCreate && !$0.isCalm && $0.doubt.overlaps(span) }
        let mayHaveGivenUp =
            hasFailed(watch.id, before: span.lowerBound)
            || instances(of: watch.id, in: span).contains(where: \.hasFailed)
        guard isReplaced || mayHaveGivenUp || possible.mayBeAbsent(watch.id, in: span) else {
            return "that start goes on"
        }
        // An instance that ran before any end could be is one of the watched start.
        guard hasRecovered(at: fired), !mayHaveGivenUp, possible.isCalm(span),
            !possible.mayBeAbsent(watch.id, in: watch.span)
        else { return nil }
        let left = instances(of: watch.id, in: fired...fired).first { $0.ran ?? .max < watch.asked && $0.ended > fired }
        return left.map { "\($0.name) has not ended" }
    }

    // MARK: - The order within a tree

    /// The parent that every start which may be in effect has named.
    private func parent(of id: String, in span: ClosedRange<Time>) -> String? {
        let parents = Set(possible.starts(of: id, in: span).map { $0.spec?.parent })
        return parents.count == 1 ? parents.first ?? nil : nil
    }

    /// The instances of the parent on the same node at this time; none if the parent is in doubt.
    private func parents(of child: History.Instance, at time: Time) -> [History.Instance] {
        guard let parent = parent(of: child.id, in: child.began...time), hasRecovered(at: time) else { return [] }
        return instances(of: parent, in: time...time).filter { $0.node == child.node }
    }

    /// A child's first instance on a node waits for its parent's initializer, unless the one before has failed.
    private func fault(ofFirst child: History.Instance) -> Breach? {
        guard instances[child.id]?.contains(where: { $0.node == child.node && $0.began < child.began }) == false,
            let parent = parents(of: child, at: child.began).last, parent.began < child.began,
            parent.made ?? parent.ended > child.began
        else { return nil }
        // During a move, the parent still runs at its source.
        let last = instances[parent.id]?.last { $0.began < parent.began }
        if let last, last.made == nil || last.ended > child.began { return nil }
        return (.order, "\(child.name) begins before the initializer of \(parent.name) has ended")
    }

    /// A child that runs beside its parent when that is stopped ends before the parent's `terminate`.
    private func fault(ofLast child: History.Instance) -> Breach? {
        guard let ran = child.ran, child.ended < .max else { return nil }
        for parent in history.instances where parent.node == child.node && !parent.hasFailed {
            guard let end = parent.terminated, ran < end, end < child.ended,
                parents(of: child, at: end).contains(where: { $0.id == parent.id && $0.began == parent.began })
            else { continue }
            // Only stops can have ended the parent, and it ran before them.
            let steps = possible.family(of: parent.id, in: end...end).flatMap { possible[$0] }.filter {
                $0.verb != .watch && $0.span.overlaps(end - Possibilities.lag...end)
            }
            guard !steps.isEmpty, steps.allSatisfy({ $0.verb == .stop && $0.asked > max(ran, parent.ran ?? .max) })
            else { continue }
            return (.order, "\(child.name) ends after its parent has begun to terminate")
        }
        return nil
    }

    // MARK: - What runs

    /// The starts whose kind and arguments an instance has.
    private func origins(of instance: History.Instance) -> [Step] {
        possible[instance.id].filter {
            $0.spec?.kind == instance.kind && $0.spec?.arguments == instance.arguments && $0.asked <= instance.began
        }
    }

    private func mayRun(_ instance: History.Instance, in span: Span) -> Bool {
        possible.writes(of: .arguments, instance.id, in: span).contains {
            $0.value == instance.arguments && $0.step.spec?.kind == instance.kind
        }
    }

    private func fault(of instance: History.Instance) -> Breach? {
        guard let ran = instance.ran else { return nil }
        if !history.labelled.contains(instance.node),
            origins(of: instance).allSatisfy({ $0.spec?.needsLabel == true && $0.spec?.existing == .refuse })
        {
            return (.place, "\(instance.name) runs without the label that it requires")
        }
        let lost = instances[instance.id]?.last { $0.ended < instance.began && $0.arguments == instance.arguments }
        if let lost, ran < lost.awaitedUntil ?? .min, lost.node != instance.node,
            possible.isCalm(lost.ended - Possibilities.recovery...lost.ended - 1),
            causes(ofRestarting: instance.id, in: lost.ended - Possibilities.recovery...ran) == 0
        {
            return (.place, "\(instance.name) does not wait for \(lost.node)")
        }
        guard hasRecovered(at: ran), !mayRun(instance, in: min(instance.began, ran)...ran) else { return nil }
        return (.outcome, "\(instance.name) reaches run(), and no start in effect asks for that")
    }

    /// Judges what a registry shows and what runs. Both may be behind by ``Possibilities/lag``.
    private func fault(of look: History.Look) -> Breach? {
        guard hasRecovered(at: look.time) else { return nil }
        let (id, span) = (look.id, look.time - Possibilities.lag...look.time)
        let running = instances(of: id, in: look.time...look.time).filter { $0.ran ?? .max <= look.time }
        if let stale = running.first(where: { !mayRun($0, in: span) }) {
            return (.outcome, "\(stale.name) runs, and no start in effect asks for that")
        }
        if let call = look.oldestCall {
            let steps = possible[id] + (parent(of: id, in: call...call).map { possible[$0] } ?? [])
            let stop = steps.last {
                $0.verb == .stop && $0.answer == .done && call < $0.span.lowerBound
                    && $0.span.upperBound < span.lowerBound
            }
            if let stop { return (.outcome, "\(id) has a state from before \(stop.words)") }
        }
        guard let kind = look.kind else {
            return possible.mayBeAbsent(id, in: span) ? nil : (.outcome, "\(id) is gone, and nothing has stopped it")
        }
        if !possible.starts(of: id, in: span).contains(where: { $0.spec?.kind == kind }) {
            return (.outcome, "\(id) is registered as \(kind), and no start in effect asks for that")
        }
        for (field, value) in [(Possibilities.Field.tag, look.tag), (.metadata, look.metadata)]
        where !possible.writes(of: field, id, in: span).contains(where: { $0.value == value }) {
            return (.outcome, "\(id) has the outdated \(field) \(value.map(String.init) ?? "none")")
        }
        let isSteady = causes(ofRestarting: id, in: span) == 0 && !hasFailed(id, before: look.time)
        guard isSteady, running.count != 1, !mayThrow(id, in: span), !possible.mayBeAbsent(id, in: span) else {
            return nil
        }
        return (.instance, "\(id) is at rest, and has \(running.count) instances")
    }
}
