// SPDX-License-Identifier: Apache-2.0

package import HubCore

// Describes each event of the `HubMachine` for the simulator: its kind, which coverage counts, and its ``TraceLine``.
// Some events share the kind of a related one.
//
// In a line, `\(hashed:)` adds a value only to the run's hash, and `\(shown:)` only to the printed text.

extension HubEvent: Described {
    package enum Kind: UInt8, CaseIterable, Sendable {
        case viewChanged, linkUp, received, drainAsked, emptyAsked, clusterSizeReset, timePassed, workContinued,
            startAsked, stopAsked,
            moveAsked, changeAsked,
            instancesStarted, instancesMade, instanceFailed, instanceWaits, instanceSealed, instanceNotSealed,
            stateTaken,
            turnsCounted, instanceEnded, authorityAnswered, placed, recalled, instanceSlept, instanceOutranked,
            instanceOutdated, instanceFenced, searchAsked
    }

    func described<Use>() -> (kind: Kind, line: TraceLine<Use>) {
        switch self {
        case .viewChanged(let view):
            (.viewChanged, "view \(view.version), \(view.status): \(view.members, each: { $0.shortLine() })")
        case .linkUp(let node, let incarnation): (.linkUp, "link up: \(node) \(incarnation)")
        case .received(let message, let node, let incarnation):
            (.received, "from \(node)\(hashed: incarnation): \(shown: message.words)")
        case .drainAsked(let deadline): (.drainAsked, "asked to drain\(hashed: deadline)")
        case .emptyAsked(let deadline): (.emptyAsked, "asked to become empty\(hashed: deadline)")
        case .moveAsked(let id, let child, let node, let deadline):
            (.moveAsked, "asked \(id.number): move \(child) to \(node)\(hashed: deadline)")
        case .rebalanceAsked(let id, let child, let node, let deadline):
            (.moveAsked, "asked \(id.number): rebalance \(child) to \(node)\(hashed: deadline)")
        case .temporaryPinAsked(let id, let child, let node, let deadline):
            (.moveAsked, "asked \(id.number): pin \(child) to \(node ?? .anywhere) for a deploy\(hashed: deadline)")
        case .clusterSizeReset: (.clusterSizeReset, "nobody is missing")
        case .restoreChanged: (.stopAsked, "a restore")
        case .stopEnded(let instance, _, let isFinished):
            (.stopAsked, "stop \(isFinished ? "finished" : "unfinished"): \(instance)")
        case .searchAsked(let number, let child):
            (.searchAsked, "search \(number) for \(child?.rawValue ?? "a majority")")
        case .lookedUp(let lookup, .success(let sleepers)):
            (.searchAsked, "looked up for \(lookup.operation.number): \(sleepers.count) asleep")
        case .lookedUp(let lookup, .failure): (.searchAsked, "the lookup for \(lookup.operation.number) has failed")
        case .recalled(let records, let members, _): (.recalled, records.line(knowing: members))
        case .timePassed: (.timePassed, "time passed")
        case .clockAdvances, .clockAdvanced: (.timePassed, "a test's clock advances")
        case .workContinued: (.workContinued, "goes on")
        case .startAsked(let id, let children, let options):
            (.startAsked, "asked \(id.number): start \(children, each: { $0.line() }), \(options: options)")
        case .stopAsked(let id, let children, let options):
            (.stopAsked, "asked \(id.number): stop \(children), in \(span: options.deadline)")
        case .changeAsked(let id, let child, let metadata, let tags, let deadline):
            (.changeAsked, "asked \(id.number): change \(child)\(hashed: metadata, tags)\(hashed: deadline)")
        case .restartAsked(let id, let child, _, let deadline):
            (.changeAsked, "asked \(id.number): restart \(child)\(hashed: deadline)")
        case .instancesStarted(let instances, _): (.instancesStarted, "started: \(instances)")
        case .instancesMade(let instances): (.instancesMade, "made: \(instances)")
        case .followed(let child, let isFollowed):
            (.searchAsked, "\(isFollowed ? "follows" : "no longer follows") \(child)")
        case .watches(let event): (.searchAsked, "watches: \(shown: event)")
        case .speculationConfirmed(let instance): (.instanceWaits, "speculated right: \(instance)")
        case .instanceWaits(let instance): (.instanceWaits, "waits for the hub: \(instance)")
        case .instanceDefersMoves(let instance, let limit):
            (.instanceWaits, "\(limit == nil ? "allows" : "defers") moves: \(instance)")
        case .initializerAwaits(let child, _): (.instanceWaits, "the initializer of \(child) waits for children")
        case .instanceAwaitsChildren(let instance): (.instanceWaits, "its stop waits for its children: \(instance)")
        case .instanceLetGo(let instance): (.instanceWaits, "its stop is waited for by its own turn: \(instance)")
        case .instanceSealed(let instance, let state):
            (.instanceSealed, "sealed: \(instance), version \(state.version)")
        case .instanceNotSealed(let instance, let why):
            (.instanceNotSealed, "not sealed: \(instance), \(reflecting: why)")
        case .stateKept(let instance, let state, _): (.instanceSealed, "kept: \(instance), version \(state.version)")
        case .stateRefused(let instance): (.instanceFailed, "refused its state: \(instance)")
        case .stateTaken(let instance): (.stateTaken, "took its state: \(instance)")
        case .instancesPassivated(let instances, let busy): (.instanceSlept, "dozing: \(instances); busy: \(busy)")
        case .turnsCounted(let instance, let turns): (.turnsCounted, "counted: \(instance), \(turns)")
        case .instanceFailed(let instance, let fault): (.instanceFailed, "failed: \(instance), \(fault.kind)")
        case .instanceEnded(let instance, let reason): (.instanceEnded, "ended: \(instance), \(reason.kind)")
        case .instanceOutranked(let instance, let epoch): (.instanceOutranked, "outranked: \(instance), by \(epoch)")
        case .instanceFenced(let instance, let isEmpty):
            (.instanceFenced, "fenced: \(instance)\(isEmpty ? ", empty" : "")")
        case .instanceOutdated(let instance, _): (.instanceOutdated, "outdated: \(instance)")
        case .instanceSlept(let instance): (.instanceSlept, "sleeps: \(instance)")
        case .authorityAnswered(let answer): (.authorityAnswered, "authority: \(answer)")
        case .placed(_, .nodes(let rows)): (.placed, "placed: \(rows, limit: 8, each: { "\(commas: $0)" })")
        case .placed(_, let answer): (.placed, "placed: \(reflecting: answer)")
        case .traps(let event): (.instanceEnded, "\(reflecting: event)")
        case .saving(let event): (.authorityAnswered, "saving: \(reflecting: event)")
        case .fitness(.polled(let result)): (.authorityAnswered, "looked: \(result.found?.count ?? -1) marks")
        case .fitness(.storeWentBack): (.authorityAnswered, "the store went back")
        case .votes(let event): (.authorityAnswered, "votes: \(shown: event)")
        case .loadMeasured(let load): (.placed, "load \(load.total)")
        }
    }
}

extension AuthorityAnswer: Described {
    package enum Kind: UInt8, CaseIterable, Sendable { case granted, refused, outdated, lost, regained, freed }

    func described<Use>() -> (kind: Kind, line: TraceLine<Use>) {
        switch self {
        case .granted(let instances): (.granted, "granted \(instances)")
        case .refused(let instances, _): (.refused, "refused \(instances)")
        case .outdated(let instances, let epoch): (.outdated, "outdated \(instances), \(epoch) was before")
        case .lost: (.lost, "lost")
        case .selfFenced: (.lost, "stranded")
        case .regained: (.regained, "regained")
        case .freed(let instances): (.freed, "freed \(instances)")
        }
    }
}

extension Member {
    fileprivate func shortLine<Use>() -> TraceLine<Use> {
        service == .inService ? "\(name)(\(incarnation))" : "\(name)(\(incarnation) \(service))"
    }
}

extension Child {
    func line<Use>() -> TraceLine<Use> { "\(id)(\(kind), \(restart))\(hashed: tags.unorderedHash)" }
}

extension DesiredRecords {
    fileprivate func line<Use>(knowing members: [NodeName]) -> TraceLine<Use> {
        let children = desiredEntries.map(\.id)
        return "recalled \(children.count) children\(hashed: children), knew \(shown: members)\(hashed: members)"
    }
}

extension TraceLine {
    fileprivate mutating func appendInterpolation(span: Duration) {
        appendInterpolation("\(hashed: span)\(shown: Plan.span(Time(span)))" as Self)
    }

    fileprivate mutating func appendInterpolation(options: StartOptions) {
        appendInterpolation("\(options.existing), \(options.onFailure), in \(span: options.deadline)" as Self)
    }
}
