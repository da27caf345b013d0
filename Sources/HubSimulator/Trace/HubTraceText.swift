// SPDX-License-Identifier: Apache-2.0

internal import HubCore

// Readable descriptions of hub events and effects.

extension HubEvent {
    var words: String {
        switch self {
        case .viewChanged(let view):
            "view \(view.version), \(view.standing.word): \(view.members.map(\.hubWords).joined(separator: " "))"
        case .linkUp(let node, let incarnation): "link up: \(node) \(incarnation)"
        case .received(let message, let node, _): "from \(node): \(message.words)"
        case .drainAsked: "asked to drain"
        case .emptyAsked: "asked to become empty"
        case .moveAsked(let id, let child, let node, _): "asked \(id.number): move \(child) to \(node)"
        case .clusterSizeReset: "nobody is missing"
        case .releaseSeen(let node, _): "the release of \(node)"
        case .restoreMarked: "a restore"
        case .stopEnded(let instance, _, let isFinished):
            "stop \(isFinished ? "finished" : "unfinished"): \(instance.words)"
        case .searchAsked(let number, let child): "search \(number) for \(child?.rawValue ?? "a majority")"
        case .recalled(let records, let members): "recalled \(records.desiredEntries.count) children, knew \(members)"
        case .timePassed: "time passed"
        case .workContinued: "goes on"
        case .startAsked(let id, let children, let options):
            "asked \(id.number): start \(children.map(\.words).joined(separator: " ")), \(options.existing), \(options.onFailure), in \(Plan.span(Time(options.deadline)))"
        case .stopAsked(let id, let children, let options):
            "asked \(id.number): stop \(children.words), in \(Plan.span(Time(options.deadline)))"
        case .changeAsked(let id, let child, _, _, _): "asked \(id.number): change \(child)"
        case .restartAsked(let id, let child, _): "asked \(id.number): restart \(child)"
        case .instancesStarted(let instances): "started: \(instances.words)"
        case .instancesMade(let instances): "made: \(instances.words)"
        case .followed(let child, let isFollowed): "\(isFollowed ? "follows" : "no longer follows") \(child)"
        case .speculationConfirmed(let instance): "speculated right: \(instance.words)"
        case .instanceWaits(let instance): "waits for the hub: \(instance.words)"
        case .instanceDefersMoves(let instance, let limit):
            "\(limit == nil ? "allows" : "defers") moves: \(instance.words)"
        case .instanceLetGo(let instance): "its stop is waited for by its own turn: \(instance.words)"
        case .instanceSealed(let instance, let state): "sealed: \(instance.words), version \(state.version)"
        case .instanceNotSealed(let instance, let why): "not sealed: \(instance.words), \(why)"
        case .stateTaken(let instance): "took its state: \(instance.words)"
        case .instancesDozed(let instances, let busy): "dozing: \(instances.words); busy: \(busy.words)"
        case .turnsCounted(let instance, let turns): "counted: \(instance.words), \(turns)"
        case .instanceFailed(let instance, let fault): "failed: \(instance.words), \(fault.kind)"
        case .instanceEnded(let instance, let reason): "ended: \(instance.words), \(reason.kind)"
        case .instanceOutranked(let instance, let epoch): "outranked: \(instance.words), by \(epoch)"
        case .instanceFenced(let instance, let isEmpty): "fenced: \(instance.words)\(isEmpty ? ", empty" : "")"
        case .instanceOutdated(let instance, _): "outdated: \(instance.words)"
        case .instanceSlept(let instance): "sleeps: \(instance.words)"
        case .authorityAnswered(let answer): "authority: \(answer.words)"
        case .placed(_, .nodes(let rows)):
            "placed: \(rows.prefix(8).map { $0.map(\.rawValue).joined(separator: ",") }.joined(separator: " "))"
        case .placed(_, let answer): "placed: \(answer)"
        case .traps(let event): "\(event)"
        case .saving(let event): "saving: \(event)"
        case .fitness(.looked(let result)): "looked: \(result.found?.count ?? -1) marks"
        case .fitness(.storeWentBack): "the store went back"
        case .votes(let event): "votes: \(event)"
        case .loadMeasured(let load): "load \(load.total)"
        }
    }
}

extension HubEffect {
    var words: String {
        switch self {
        case .send(let message, let node): "to \(node): \(message.words)"
        case .startInstances(let orders):
            "start \(orders.map { "\($0.child.id)(\($0.epoch), \($0.cause))" }.joined(separator: " "))"
        case .stopInstances(let orders):
            "stop \(orders.map { "\($0.instance.words)(\($0.cause.kind))" }.joined(separator: " "))"
        case .renewInstances(let orders):
            "renew \(orders.map { "\($0.instance.words) as \($0.epoch)" }.joined(separator: " "))"
        case .openInstances(let orders):
            "open \(orders.map { "\($0.instance.words) as \($0.epoch)" }.joined(separator: " "))"
        case .handOver(let orders):
            "hand over \(orders.map { "\($0.instance.words) version \($0.state.version)" }.joined(separator: " "))"
        case .sealInstances(let orders): "seal \(orders.map(\.instance).words)"
        case .unsealInstances(let instances): "unseal \(instances.words)"
        case .suspendInstances(let instances): "suspend \(instances.words)"
        case .resumeInstances(let instances): "resume \(instances.words)"
        case .dozeInstances(let instances): "doze \(instances.words)"
        case .sleepInstances(let instances): "sleep \(instances.words)"
        case .countTurns(let instances): "count \(instances.words)"
        case .publish(let rows): "publish \(rows.prefix(8).map(\.words).joined(separator: " "))"
        case .answer(let id, let answers):
            "answer \(id.number): \(answers.prefix(8).map { "\($0.child) \($0.outcome.words)" }.joined(separator: "; "))"
        case .finished(let id, let isRolledBack): "finished \(id.number)\(isRolledBack ? ", rolled back" : "")"
        case .ask(let action): "authority: \(action.words)"
        case .place(let question): "place \(question.children.prefix(8).map(\.id).words)"
        case .drained(let moved, let failed): "drained: \(moved) moved, \(failed.count) failed"
        case .continueWork: "continue"
        case .record(let records): "record \(records.desiredEntries.prefix(8).map(\.id).words)"
        case .tell(let note): "note: \(note.words)"
        }
    }
}

extension HubMessage {
    var words: String {
        switch self {
        case .registry(let message): message.body.words
        case .operation(.asked(let request)):
            "\(kind.map { "\($0)" } ?? "") \(request.operation.caller)/\(request.operation.sequence & 0xFFFF) chunk \(request.chunk), \(request.work.count) children"
        case .operation(.answered(let key, let chunk, let items)):
            "answered \(key.sequence & 0xFFFF) chunk \(chunk): \(items.prefix(8).map(\.words).joined(separator: "; "))"
        case .operation(.abandoned(let key)): "abandoned \(key.sequence & 0xFFFF)"
        case .move(.offered(let child, let epoch, let makesFirst, _)):
            "offered \(child) \(epoch)\(makesFirst ? ", to be made first" : "")"
        case .move(.accepted(let child, let epoch, let isMade)):
            "accepted \(child) \(epoch)\(isMade ? ", made" : "")"
        case .move(.state(let child, let epoch, let state)): "state of \(child) \(epoch), version \(state.version)"
        case .move(.declined(let child, let epoch)): "declined \(child) \(epoch)"
        case .lacking(let kinds): "lacking \(kinds.map(\.rawValue).joined(separator: " "))"
        case .cluster(let news):
            "a cluster of \(news.size)\(news.hasBegun ? "" : ", not begun"), lost \(news.lost.map(\.name.rawValue).joined(separator: " "))"
        case .traps(let news): "\(news.traps.count) traps"
        case .load(let load): "load \(load)"
        case .sought(_, let children): "sought \(children.map(\.rawValue))"
        case .listed(_, let children): "listed \(children.map(\.rawValue))"
        case .share(let news):
            "share \(news.stamp) among \(news.share.candidates.map(\.name.rawValue)), heard \(news.heard)"
        case .follows(let children): "follows \(children.map(\.rawValue))"
        case .signals(let signals, _): "signals \(signals.map { "\($0.child) \($0.state) \($0.stamp)" })"
        case .stranded(let isStranded): "stranded \(isStranded)"
        case .saving(let report): "saving: \(report)"
        case .fitness(let message): "fitness: \(message)"
        case .votes(let message): "votes: \(message)"
        case .declares(let children): "declares \(children.map(\.rawValue).joined(separator: " "))"
        case .copy(.state(let child, let copy)):
            "copy \(copy.number) of \(child)@\(copy.state.gate.epoch), after \(copy.state.gate.version) turns"
        case .copy(let message): "\(message)"
        case .record(let message): "\(message)"
        case .unknown: "a message of a newer version"
        }
    }
}

extension RegistryMessage.Body {
    fileprivate var words: String {
        switch self {
        case .delta(let delta):
            "delta \(delta.number): \(delta.desiredEntries.prefix(8).map(\.words).joined(separator: " ")) | \(delta.slice?.words ?? "") | \(delta.loose.prefix(8).map(\.words).joined(separator: " "))"
        case .received(let receipt):
            "received \(receipt.number)\(receipt.slice.map { ", \($0.hubRun) to \($0.number)\($0.isGap ? " with a gap" : "")" } ?? "")\(receipt.covered.isEmpty ? "" : ", covers \(receipt.covered.count)")"
        case .compare(let summary): "compare \(summary.round): \(summary.words)"
        case .compared(let summary, let buckets):
            "compared \(summary.round): \(summary.words), \(buckets.count) buckets"
        case .keys(let keys):
            "keys \(keys.round): \(keys.buckets.flatMap(\.keys).prefix(8).map(\.words).joined(separator: " "))"
        case .differences(let found):
            "differences \(found.round): \(found.desiredEntries.prefix(8).map(\.words).joined(separator: " ")), wants \(found.wanted.count), covers \(found.covered.count)"
        case .desiredEntries(let desiredEntries):
            "wishes \(desiredEntries.prefix(8).map(\.words).joined(separator: " "))"
        case .completed(let round, let horizon): "completed \(round), horizon \(horizon)"
        case .sliceWanted(let hubRun, let from): "wants \(hubRun) from \(from)"
        case .relayAsked(let node): "asks for a relay of \(node)"
        case .unknown: "a message of a newer version"
        }
    }
}

extension Summary {
    fileprivate var words: String {
        "\(isReady ? "" : "not ready, ")horizon \(horizon), \(slices.map { "\($0.hubRun.node):\($0.number)" }.joined(separator: " "))"
    }
}

extension DesiredKey {
    fileprivate var words: String { "\(id)=\(desired)@\(version.stamp)" }
}

extension DesiredChild {
    fileprivate var words: String {
        "\(id)=\(isRunning ? "running" : "stopped")@\(stamp)" + (scope.map { "(\($0.instances),\($0.states))" } ?? "")
    }
}

extension SliceRange {
    fileprivate var words: String {
        "\(hubRun.node) \(from)-\(to) of \(top): \(rows.prefix(8).map(\.words).joined(separator: " "))"
    }
}

extension SliceRow {
    fileprivate var words: String { "\(child)=\(copy.map { "\($0.status)@\($0.epoch)" } ?? "none")" }
}

extension ItemAnswer {
    fileprivate var words: String {
        switch result {
        case .decided(let outcome, let stamp): "\(place) \(outcome.words)@\(stamp)"
        case .outdated(let stamp): "\(place) outdated by \(stamp)"
        }
    }
}

extension ChildOutcome {
    var words: String {
        switch self {
        case .started(let route, let holders): "started on \(route.node) under \(route.epoch), held by \(holders)"
        case .stopped(let hosts, let holders):
            "stopped on \(hosts.map(\.rawValue).joined(separator: ",")), held by \(holders)"
        case .changed(let holders): "changed, held by \(holders)"
        case .failed(let fault): "failed: \(fault)"
        }
    }
}

extension Child {
    fileprivate var words: String { "\(id)(\(kind), \(restart))" }
}

extension InstanceID {
    fileprivate var words: String { "\(child)@\(epoch)" }
}

extension [InstanceID] {
    fileprivate var words: String { map(\.words).joined(separator: " ") }
}

extension [ChildID] {
    fileprivate var words: String { map(\.rawValue).joined(separator: " ") }
}

extension ReadRow {
    fileprivate var words: String {
        guard case .desired(_, _, _, let hosts) = content else { return "\(child) gone" }
        return "\(child) on \(hosts.map { "\($0.node)@\($0.epoch)" }.joined(separator: ","))"
    }
}

extension Member {
    fileprivate var hubWords: String { "\(name)(\(incarnation)\(service == .inService ? "" : " \(service)"))" }
}

extension AuthorityAction {
    fileprivate var words: String {
        switch self {
        case .claim(let claims): "claim \(claims.map(\.instance).words)"
        case .release(let claims): "release \(claims.map(\.instance).words)"
        }
    }
}

extension AuthorityAnswer {
    fileprivate var words: String {
        switch self {
        case .granted(let instances): "granted \(instances.words)"
        case .refused(let instances, _): "refused \(instances.words)"
        case .outdated(let instances, let epoch): "outdated \(instances.words), \(epoch) was before"
        case .lost: "lost"
        case .stranded: "stranded"
        case .regained: "regained"
        case .freed(let instances): "freed \(instances.words)"
        }
    }
}

extension ActivationCause {
    /// The case name for traces, without slow reflection.
    var word: String {
        switch self {
        case .start: "start"
        case .move: "move"
        case .failover: "failover"
        case .restart: "restart"
        }
    }
}

extension ExitReason.Kind {
    var word: String {
        switch self {
        case .normal: "normal"
        case .failed: "failed"
        case .stopped: "stopped"
        }
    }
}

extension HubNote {
    var words: String {
        switch self {
        case .informed(let isInformed): isInformed ? "informed" : "not informed any more"
        case .activated(let instance, _, let cause): "activated \(instance.words), \(cause.word)"
        case .deactivated(let instance, let reason): "deactivated \(instance.words), \(reason.kind.word)"
        case .quarantined(let child, let failures): "quarantined \(child) after \(failures)"
        case .conflictResolved(let child, let kept, let ended): "conflict of \(child): \(kept) stays, \(ended) ends"
        case .droppedAsStopped(let child): "dropped \(child) as stopped"
        case .refusedStamp(let stamp, let node): "refused \(stamp) of \(node)"
        case .childMoved(let child, let from, let to): "moved \(child) from \(from) to \(to)"
        case .moveDeferred(let child, let node, _): "move of \(child) to \(node) is deferred"
        case .moveFailed(let child, let node, let why): "move of \(child) to \(node) failed: \(why)"
        case .memberChanged(let change, let moment): "\(change.member.name) \(change.change), \(moment)"
        case .locked(let isLocked): isLocked ? "locked" : "unlocked"
        case .redistributed(let child, let node): "\(child) goes to \(node)"
        case .quorumChanged(let hasQuorum, let members, let size):
            "\(hasQuorum ? "quorum" : "no quorum"), \(members) of \(size)"
        case .erased(let stop): "erase \(stop.child) up to \(stop.stamp)"
        case .signalled(let child, let signal): "the readers of \(child) hear \(signal)"
        case .undeclared(let child): "nobody declares \(child) any more"
        case .traps: "traps"
        case .sizeChanged(let size): "the cluster has \(size)"
        case .unlistedExpected: "members may run unlisted children"
        case .wakeRefused: "a wake is refused"
        case .sharesUnanswered(let members): "wakes go on without the shares of \(members.map(\.rawValue))"
        case .saving(let note): "saving: \(note)"
        case .fitness(let note): "fitness: \(note)"
        case .votes(let note): "votes: \(note)"
        case .searched(let number, let result): "search \(number): \(result)"
        case .loadSeen(let node, let load, _): "load of \(node): \(load)"
        }
    }
}
