// SPDX-License-Identifier: Apache-2.0

package import HubCore

// Describes each effect of the `HubMachine` for the simulator: its kind, which coverage counts, and its ``TraceLine``.
// A case whose kind is `nil` is exempt from coverage.
//
// In a line, `\(hashed:)` adds a value only to the run's hash, and `\(shown:)` only to the printed text.

extension HubEffect: Described {
    package enum Kind: UInt8, CaseIterable, Sendable {
        case send, startInstances, openInstances, handOver, sealInstances, unsealInstances, countTurns, stopInstances,
            renewInstances, suspendInstances, resumeInstances, acknowledgeInstances, publish, answer, finished, ask,
            place, drained,
            continueWork, tell, record
    }

    func described<Use>() -> (kind: Kind, line: TraceLine<Use>) {
        switch self {
        case .send(let message, let node): (.send, "to \(node): \(shown: message.words)")
        case .startInstances(let orders): (.startInstances, "start \(orders, each: { $0.line() })")
        case .stopInstances(let orders):
            (.stopInstances, "stop \(orders, each: { "\($0.instance)(\($0.cause.kind))" })")
        case .renewInstances(let orders):
            (.renewInstances, "renew \(orders, each: { "\($0.instance) as \($0.epoch)" })")
        case .openInstances(let orders): (.openInstances, "open \(orders, each: { "\($0.instance) as \($0.epoch)" })")
        case .handOver(let orders):
            (.handOver, "hand over \(orders, each: { "\($0.instance) version \($0.state.version)" })")
        case .sealInstances(let orders): (.sealInstances, "seal \(orders, each: { "\($0.instance)" })")
        case .unsealInstances(let instances): (.unsealInstances, "unseal \(instances)")
        case .suspendInstances(let instances): (.suspendInstances, "suspend \(instances)")
        case .resumeInstances(let instances): (.resumeInstances, "resume \(instances)")
        case .tellParents(let orders):
            (.stopInstances, "children of \(orders, each: { "\($0.instance) \(shown: $0.children)" })")
        case .acknowledgeInstances(let instances): (.acknowledgeInstances, "acknowledge \(instances)")
        case .passivateInstances(let instances): (.stopInstances, "doze \(instances)")
        case .sleepInstances(let instances): (.stopInstances, "sleep \(instances)")
        case .countTurns(let instances): (.countTurns, "count \(instances)")
        case .publish(let rows): (.publish, "publish \(rows, limit: 8, each: { $0.line() })")
        case .answer(let id, let answers):
            (
                .answer,
                "answer \(id.number): \(answers, limit: 8, separator: "; ", each: { "\($0.child) \($0.outcome)" })"
            )
        case .finished(let id, let isRolledBack):
            (.finished, "finished \(id.number)\(isRolledBack ? ", rolled back" : "")")
        case .failed(let id, let fault): (.finished, "failed \(id.number): \(reflecting: fault)")
        case .lookUp(let lookup):
            (.ask, "look up for \(lookup.operation.number): \(lookup.children, limit: 8, each: { "\($0)" })")
        case .ask(let action): (.ask, "authority: \(action)")
        case .place(let question): (.place, "place \(question.children, limit: 8, each: { "\($0.id)" })")
        case .drained(let moved, let failed):
            (.drained, "drained: \(moved) moved, \(failed.count) failed\(hashed: failed)")
        case .continueWork: (.continueWork, "continue")
        case .record(let records): (.record, "record \(records.desiredEntries, limit: 8, each: { "\($0.id)" })")
        case .tell(let note): (.tell, "note: \(note)")
        }
    }
}

extension HubNote: Described {
    package enum Kind: UInt8, CaseIterable, Sendable {
        case informed, activated, deactivated, keepsFailing, conflictResolved, droppedAsStopped, childMoved, moveFailed
        case memberChanged, locked, redistributed, quorumChanged, sizeChanged, searched
    }

    func described<Use>() -> (kind: Kind?, line: TraceLine<Use>) {
        switch self {
        case .informed(let isInformed): (.informed, isInformed ? "informed" : "not informed any more")
        case .activated(let instance, _, let cause): (.activated, "activated \(instance), \(cause)")
        case .deactivated(let instance, let reason): (.deactivated, "deactivated \(instance), \(reason.kind)")
        case .keepsFailing(let child, let failures): (.keepsFailing, "failing \(child) after \(failures)")
        case .gaveUp(let child, let failures): (.keepsFailing, "\(child) gave up after \(failures)")
        case .conflictResolved(let child, let kept, let ended):
            (.conflictResolved, "conflict of \(child): \(kept) stays, \(ended) ends")
        case .droppedAsStopped(let child): (.droppedAsStopped, "dropped \(child) as stopped")
        // A clock more than a year ahead cuts its node off for good; no world has one.
        case .refusedStamp(let stamp, let node): (nil, "refused \(stamp) of \(node)")
        case .childMoved(let child, let from, let to): (.childMoved, "moved \(child) from \(from) to \(to)")
        case .moveDeferred(let child, let node, _): (nil, "move of \(child) to \(node) is deferred")
        case .moveFailed(let child, let node, let why):
            (.moveFailed, "move of \(child) to \(node) failed: \(reflecting: why)")
        case .memberChanged(let change, let moment):
            (.memberChanged, "\(change.member.name) \(reflecting: change.change), \(reflecting: moment)")
        case .locked(let isLocked): (.locked, isLocked ? "locked" : "unlocked")
        case .redistributed(let child, let node): (.redistributed, "\(child) goes to \(node)")
        case .quorumChanged(let hasQuorum, let members, let size):
            (.quorumChanged, "\(hasQuorum ? "quorum" : "no quorum"), \(members) of \(size)")
        case .stateDropped(let child, _, _): (nil, "the kept state of \(child) is dropped")
        case .watchEnded(let watch, let end): (nil, "watched \(watch.start.child): \(end.reason.rawValue)")
        case .moveIsDue(let instance, _): (nil, "\(instance.child) is told of its move")
        case .deferralOverruled(let child): (nil, "deferral of \(child) is overruled")
        case .erased(let stop): (nil, "erase \(stop.child) up to \(stop.stamp)")
        case .signalled(let child, let signal): (nil, "the readers of \(child) hear \(reflecting: signal)")
        // No simulated hub has a configuration that changes.
        case .undeclared(let child): (nil, "nobody declares \(child) any more")
        // Seeds need not have a kind that fails on one node, and none traps.
        case .failingKind(let note): (nil, "kind: \(reflecting: note)")
        case .traps: (nil, "traps")
        case .sizeChanged(let size): (.sizeChanged, "the cluster has \(size)")
        case .unregisteredExpected: (.searched, "members may run unlisted children")
        case .wakeRefused: (nil, "a wake is refused")
        case .hashRangesUnanswered(let members):
            (nil, "wakes go on without the shares of \(reflecting: members.map(\.rawValue))")
        case .saving(let note): (nil, "saving: \(reflecting: note)")
        case .fitness(let note): (nil, "fitness: \(reflecting: note)")
        case .votes(let note): (nil, "votes: \(reflecting: note)")
        case .searched(let number, let result): (.searched, "search \(number): \(reflecting: result)")
        // No strategy of a simulated hub looks at load.
        case .loadSeen(let node, let load, _): (nil, "load of \(node): \(load)")
        }
    }
}

extension AuthorityAction: Described {
    package enum Kind: UInt8, CaseIterable, Sendable { case claim, release }

    func described<Use>() -> (kind: Kind, line: TraceLine<Use>) {
        switch self {
        case .claim(let claims): (.claim, "claim \(claims, each: { "\($0.instance)" })")
        case .release(let claims): (.release, "release \(claims, each: { "\($0.instance)" })")
        }
    }
}

extension ChildOutcome: Described {
    package enum Kind: UInt8, CaseIterable, Sendable {
        case started, stopped, changed, alreadyStarted, duplicate, unknown, startFailed, tooManyHops, deadlinePassed,
            rolledBack, partitioned, leaving
    }

    func described<Use>() -> (kind: Kind?, line: TraceLine<Use>) {
        switch self {
        case .started(let route, let holders):
            (.started, "started on \(route.node) under \(route.epoch), held by \(holders)")
        case .stopped(let hosts, let holders): (.stopped, "stopped on \(commas: hosts), held by \(holders)")
        case .changed(let holders): (.changed, "changed, held by \(holders)")
        case .failed(let fault): (fault.kind, "failed: \(shown: fault)\(hashed: fault.kind?.rawValue ?? UInt8.max)")
        }
    }
}

extension ChildFault {
    fileprivate var kind: ChildOutcome.Kind? {
        switch self {
        case .alreadyStarted: .alreadyStarted
        case .duplicate: .duplicate
        case .unknown, .unknownParent: .unknown
        case .startFailed: .startFailed
        case .tooManyHops: .tooManyHops
        case .deadlinePassed: .deadlinePassed
        case .rolledBack: .rolledBack
        case .leaving: .leaving
        case .partitioned: .partitioned
        case .inDoubt(let refusal): refusal.kind
        // Not produced yet: an operation without an owner waits for its deadline.
        case .noOwner, .refused: nil
        // Needs 65 536 concurrent operations on one node.
        case .overloaded: nil
        }
    }
}

extension StartOrder {
    fileprivate func line<Use>() -> TraceLine<Use> {
        "\(child.id)(\(epoch), \(cause))\(hashed: child.line() as TraceLine<Use>)"
    }
}

extension ReadRow {
    fileprivate func line<Use>() -> TraceLine<Use> {
        guard case .desired(let kind, let metadata, let tags, let hosts) = content else { return "\(child) gone" }
        let routes: TraceLine<Use> = "\(hosts, separator: ",", each: { "\($0.node)@\($0.epoch)" })"
        return "\(child) on \(routes)\(hashed: kind)\(hashed: metadata, tags)"
    }
}
