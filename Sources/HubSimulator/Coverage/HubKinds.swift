// SPDX-License-Identifier: Apache-2.0

package import HubCore

// Coverage kinds for hub events, effects and messages. Cases that the simulator cannot produce map to `nil`, with a
// reason. The switches are exhaustive, so new cases must be classified.

extension HubEvent {
    package enum Kind: UInt8, CaseIterable, Sendable {
        case viewChanged, linkUp, received, drainAsked, emptyAsked, clusterSizeReset, timePassed, workContinued,
            startAsked, stopAsked,
            moveAsked, changeAsked,
            instancesStarted, instancesMade, instanceFailed, instanceWaits, instanceSealed, instanceNotSealed,
            stateTaken,
            turnsCounted, instanceEnded, authorityAnswered, placed, recalled, instanceSlept, instanceOutranked,
            instanceOutdated, instanceFenced, searchAsked
    }

    package var kind: Kind {
        switch self {
        case .recalled: .recalled
        case .viewChanged: .viewChanged
        case .linkUp: .linkUp
        case .received: .received
        case .drainAsked: .drainAsked
        case .emptyAsked: .emptyAsked
        case .moveAsked: .moveAsked
        case .clusterSizeReset: .clusterSizeReset
        case .timePassed: .timePassed
        case .workContinued: .workContinued
        case .startAsked: .startAsked
        case .stopAsked, .stopEnded, .releaseSeen, .restoreMarked: .stopAsked
        case .searchAsked, .followed: .searchAsked
        case .changeAsked, .restartAsked: .changeAsked
        case .instancesStarted: .instancesStarted
        case .instancesMade: .instancesMade
        case .instanceFailed: .instanceFailed
        case .instanceWaits, .instanceLetGo, .instanceDefersMoves, .speculationConfirmed: .instanceWaits
        case .instanceSealed: .instanceSealed
        case .instanceNotSealed: .instanceNotSealed
        case .stateTaken: .stateTaken
        case .turnsCounted: .turnsCounted
        case .instanceEnded, .traps: .instanceEnded
        case .instanceSlept, .instancesDozed: .instanceSlept
        case .instanceOutranked: .instanceOutranked
        case .instanceOutdated: .instanceOutdated
        case .instanceFenced: .instanceFenced
        case .authorityAnswered, .saving, .fitness, .votes: .authorityAnswered
        case .placed, .loadMeasured: .placed
        }
    }
}

extension HubEffect {
    package enum Kind: UInt8, CaseIterable, Sendable {
        case send, startInstances, openInstances, handOver, sealInstances, unsealInstances, countTurns, stopInstances,
            renewInstances, suspendInstances, resumeInstances, publish, answer, finished, ask, place, drained,
            continueWork, tell, record
    }

    package var kind: Kind {
        switch self {
        case .send: .send
        case .startInstances: .startInstances
        case .openInstances: .openInstances
        case .handOver: .handOver
        case .sealInstances: .sealInstances
        case .unsealInstances: .unsealInstances
        case .countTurns: .countTurns
        case .stopInstances, .dozeInstances, .sleepInstances: .stopInstances
        case .renewInstances: .renewInstances
        case .suspendInstances: .suspendInstances
        case .resumeInstances: .resumeInstances
        case .publish: .publish
        case .answer: .answer
        case .finished: .finished
        case .ask: .ask
        case .place: .place
        case .drained: .drained
        case .continueWork: .continueWork
        case .tell: .tell
        case .record: .record
        }
    }

    /// Records coverage of the effect's contents.
    func coverContents(_ coverage: inout Coverage) {
        switch self {
        case .send(let message, _): if let kind = message.kind { coverage.reach(.hubMessage(kind)) }
        case .stopInstances(let orders): for order in orders { coverage.reach(.stopCause(order.cause.kind)) }
        case .tell(let note): if let kind = note.kind { coverage.reach(.hubNote(kind)) }
        case .startInstances, .openInstances, .handOver, .sealInstances, .unsealInstances, .countTurns, .renewInstances,
            .suspendInstances, .resumeInstances, .publish, .answer, .finished, .ask, .place, .drained, .continueWork,
            .record, .dozeInstances, .sleepInstances:
            break
        }
    }
}

extension HubMessage {
    package enum Kind: UInt8, CaseIterable, Sendable {
        case delta, received, compare, compared, keys, differences, desiredEntries, completed, sliceWanted, relayAsked
        case askedStart, askedStop, askedUndo, askedChange, answered, abandoned
        case offered, accepted, declined, state, lacking, cluster, sought, listed
    }

    /// `nil` for messages without a coverage point.
    package var kind: Kind? {
        switch self {
        case .registry(let message): message.body.kind
        case .operation(let message): message.kind
        case .move(.offered): .offered
        case .move(.accepted): .accepted
        case .move(.declined): .declined
        case .move(.state): .state
        case .lacking: .lacking
        case .cluster: .cluster
        case .sought: .sought
        case .listed: .listed
        // No strategy of a simulated hub looks at load, and none has a configuration that changes.
        case .load, .declares, .stranded, .saving, .fitness, .votes, .share, .follows, .signals, .unknown: nil
        case .traps: nil  // No simulated process traps.
        case .copy, .record: nil  // They have points of their own.
        }
    }
}

extension RegistryMessage.Body {
    fileprivate var kind: HubMessage.Kind? {
        switch self {
        case .delta: .delta
        case .received: .received
        case .compare: .compare
        case .compared: .compared
        case .keys: .keys
        case .differences: .differences
        case .desiredEntries: .desiredEntries
        case .completed: .completed
        case .sliceWanted: .sliceWanted
        case .relayAsked: .relayAsked
        case .unknown: nil
        }
    }
}

extension OperationMessage {
    fileprivate var kind: HubMessage.Kind {
        switch self {
        case .asked(let request):
            switch request.work {
            case .start: .askedStart
            case .stop: .askedStop
            case .undo: .askedUndo
            case .change: .askedChange
            }
        case .answered: .answered
        case .abandoned: .abandoned
        }
    }
}

extension HubNote {
    package enum Kind: UInt8, CaseIterable, Sendable {
        case informed, activated, deactivated, quarantined, conflictResolved, droppedAsStopped, childMoved, moveFailed
        case memberChanged, locked, redistributed, quorumChanged, sizeChanged, searched
    }

    package var kind: Kind? {
        switch self {
        case .informed: .informed
        case .activated: .activated
        case .deactivated: .deactivated
        case .quarantined: .quarantined
        case .conflictResolved: .conflictResolved
        case .droppedAsStopped: .droppedAsStopped
        // A clock more than a year ahead cuts its node off for good; no world has one.
        case .refusedStamp: nil
        // No strategy of a simulated hub looks at load, and none has a configuration that changes.
        case .loadSeen, .undeclared: nil
        case .traps: nil  // No simulated process traps.
        case .saving, .fitness, .votes, .sharesUnanswered, .wakeRefused, .erased, .signalled: nil
        case .childMoved: .childMoved
        case .moveFailed: .moveFailed
        case .moveDeferred: nil
        case .memberChanged: .memberChanged
        case .locked: .locked
        case .redistributed: .redistributed
        case .quorumChanged: .quorumChanged
        case .sizeChanged: .sizeChanged
        case .searched, .unlistedExpected: .searched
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
        case .stopped: .stopped
        case .shutdown: .shutdown
        case .superseded: .superseded
        }
    }
}

extension AuthorityAction {
    package enum Kind: UInt8, CaseIterable, Sendable { case claim, release }

    package var kind: Kind {
        switch self {
        case .claim: .claim
        case .release: .release
        }
    }
}

extension AuthorityAnswer {
    package enum Kind: UInt8, CaseIterable, Sendable { case granted, refused, outdated, lost, regained, freed }

    package var kind: Kind {
        switch self {
        case .granted: .granted
        case .refused: .refused
        case .outdated: .outdated
        case .lost: .lost
        case .stranded: .lost
        case .regained: .regained
        case .freed: .freed
        }
    }
}

extension ChildOutcome {
    package enum Kind: UInt8, CaseIterable, Sendable {
        case started, stopped, changed, alreadyStarted, duplicate, unknown, startFailed, tooManyHops, deadlinePassed,
            rolledBack, partitioned, leaving
    }

    package var kind: Kind? {
        switch self {
        case .started: .started
        case .stopped: .stopped
        case .changed: .changed
        case .failed(let fault): fault.kind
        }
    }
}

extension ChildFault {
    fileprivate var kind: ChildOutcome.Kind? {
        switch self {
        case .alreadyStarted: .alreadyStarted
        case .duplicate: .duplicate
        case .unknown: .unknown
        case .startFailed: .startFailed
        case .tooManyHops: .tooManyHops
        case .deadlinePassed: .deadlinePassed
        case .rolledBack: .rolledBack
        case .leaving: .leaving
        case .partitioned: .partitioned
        // Not produced yet: an operation without an owner waits for its deadline.
        case .noOwner, .refused: nil
        // Needs 65 536 concurrent operations on one node.
        case .overloaded: nil
        }
    }
}
