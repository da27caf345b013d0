// SPDX-License-Identifier: Apache-2.0

internal import HubCore

/// Writes the ``History`` of a world of the profile `supervision`, for the ``SupervisionModel``.
final class HistoryRecorder {
    private(set) var history = History()
    /// The places in the history, by the boot of a hub and its own number for the operation or the instance.
    private var operations: [Key: Int] = [:]
    private var instances: [Key: Int] = [:]

    private struct Key: Hashable {
        let boot: Int
        let number: UInt64
        let id: ChildID?

        init(_ number: UInt64, _ id: ChildID? = nil, on hub: HostedHub) {
            (boot, self.number, self.id) = (hub.bootNumber, number, id)
        }
    }

    init(_ conditions: HubConditions) {
        history.labelled = Set(conditions.labelled.map(Plan.name))
        history.rareKinds = [Behaviour.rare.rawValue]
    }

    func disturbed(_ span: ClosedRange<Time>) { history.addUnrest(span) }

    // MARK: - Operations

    func asked(_ verb: History.Verb, _ id: ChildID, as number: UInt64, within deadline: Time, on hub: HostedHub) {
        operations[Key(number, id, on: hub)] = history.operations.count
        history.operations.append(.init(verb, id.rawValue, on: hub.name.rawValue, at: hub.world.now, within: deadline))
    }

    func answered(_ number: UInt64, _ answer: History.Answer, for id: ChildID, on hub: HostedHub) {
        guard let index = operations[Key(number, id, on: hub)] else { return }
        history.operations[index].answer = answer
        history.operations[index].answered = hub.world.now
    }

    func isBeingStopped(_ id: ChildID, at now: Time) -> Bool {
        history.operations.contains { $0.id == id.rawValue && $0.verb == .stop && $0.answered >= now }
    }

    func fired(_ watch: OpenWatch, on hub: HostedHub) {
        guard let index = operations[Key(watch.id.producer.time, watch.start.child, on: hub)] else { return }
        history.operations[index].fired.append(hub.world.now)
    }

    // MARK: - Instances

    func began(_ child: Child, as number: UInt64, on hub: HostedHub) {
        instances[Key(number, on: hub)] = history.instances.count
        history.instances.append(
            .init(
                child.id.rawValue, kind: child.kind.rawValue, arguments: Int(child.arguments.last ?? 1),
                on: hub.name.rawValue, at: hub.world.now))
    }

    func change(_ number: UInt64, on hub: HostedHub, _ change: (inout History.Instance) -> Void) {
        if let index = instances[Key(number, on: hub)] { change(&history.instances[index]) }
    }

    /// The instances and the watches of a hub end with it.
    func ended(_ hub: HostedHub) {
        let (now, plan) = (hub.world.now, hub.world.plan)
        let back = plan.faults.first { $0.time == now }?.end ?? now
        for (number, instance) in hub.instances {
            let grace = instance.behaviour == .ok && !hub.isLeaving ? Time(plan.conditions.hubs.lostNodeGrace) : 0
            change(number, on: hub) { ($0.ended, $0.awaitedUntil) = (min($0.ended, now), min(back, now + grace)) }
        }
        for (key, index) in operations where key.boot == hub.bootNumber && history.operations[index].verb == .watch {
            if history.operations[index].fired.isEmpty { history.operations[index].answer = .unknown }
        }
    }

    /// Records what the registry of one node shows of every id. The nodes take turns.
    func look(at world: HubWorld, _ now: Time) {
        let hubs = world.hubs(of: HubWorld.name(0))
        guard !hubs.isEmpty, case let hub = hubs[Int(now / .seconds(1)) % hubs.count], hub.isInformed else { return }
        for id in Set(history.operations.map(\.id)).sorted() {
            var look = History.Look(id, at: now)
            if case .desired(let kind, let metadata, let tags, _)? = hub.rows[ChildID(id)] {
                (look.kind, look.tag) = (kind.rawValue, tags.first.flatMap { Int($0) })
                if case .integer(let value)? = metadata["of"] { look.metadata = Int(value) }
            }
            let states = hubs.compactMap { hub in hub.open[ChildID(id)].flatMap { hub.instances[$0]?.state } }
            look.oldestCall = world.calls.origins(of: states).min().map(world.calls.time)
            history.looks.append(look)
        }
    }
}

extension History.Answer {
    init(_ outcome: ChildOutcome) {
        switch outcome {
        case .started, .stopped, .changed: self = .done
        case .failed(.alreadyStarted): self = .alreadyStarted
        case .failed(.unknown), .failed(.unknownParent): self = .unknownProcess
        case .failed(.startFailed(.deferredUpdate, _)): self = .deferred
        case .failed(.startFailed(.deferredMove, _)): self = .unknown
        case .failed(.startFailed(let fault, _)): self = fault.refusal?.code == .gaveUp ? .gaveUp : .startFailed
        case .failed(.deadlinePassed), .failed(.inDoubt): self = .unknown
        case .failed: self = .refused
        }
    }
}

extension History.Verb {
    /// - Parameter child: what a start asks for.
    init(_ sort: AskedWork.Sort, _ child: Child?) {
        switch sort {
        case .start(let options):
            var spec = History.Spec(
                kind: child?.kind.rawValue ?? "", arguments: Int(child?.arguments.last ?? 1),
                existing: options.existing == .refuse ? .refuse : options.existing == .keep ? .keep : .update)
            spec.parent = child?.parent?.rawValue
            spec.tag = child?.tags.first.flatMap { Int($0) }
            spec.needsLabel = child?.requires.isEmpty == false
            self = .start(spec)
        case .stop: self = .stop
        case .change(_, let tags): self = .change(tags.first.flatMap { Int($0) } ?? 0)
        case .move(let target): self = .move(to: target.rawValue)
        case .restart: self = .restart
        }
    }
}
