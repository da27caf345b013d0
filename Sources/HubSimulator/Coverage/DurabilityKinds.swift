// SPDX-License-Identifier: Apache-2.0

package import HubCore

// Coverage points for the messages and effects of the `DurabilityMachine`. A point is a situation that some simulated
// run, or world, of a ``Profile`` must reach; the code that reaches it shows what it means. The switches are
// exhaustive, so new cases must be classified. What maps to `nil` is tested on real nodes only.

extension CopyMessage {
    package enum Kind: UInt8, CaseIterable, Sendable {
        case keeps, state, held, heldInMemory, refused, dropped, holds, fence, answers, candidate, lacks, possibleFork,
            dominated
        case asideList, asideWanted, aside, hasSleepers, offer, states, missing, unchanged, wrote
    }

    package var kind: Kind? {
        switch self {
        case .keeps: .keeps
        case .state: .state
        case .unchanged: .unchanged
        case .wrote: .wrote
        case .held(_, _, _, let isStored): isStored ? .held : .heldInMemory
        case .refused: .refused
        case .dropped: .dropped
        case .holds: .holds
        case .fence: .fence
        case .answers: .answers
        case .candidate: .candidate
        case .lacks: .lacks
        case .possibleFork: .possibleFork
        case .dominated: .dominated
        case .asideList: .asideList
        case .asideWanted: .asideWanted
        case .aside: .aside
        case .store(.hasSleepers): .hasSleepers
        case .store(.offer): .offer
        case .store(.states): .states
        case .store(.missing): .missing
        case .store(.inquiry): nil
        // No simulated operator restores a state.
        case .restore, .restored: nil
        }
    }
}

extension DurabilityEffect {
    package enum Kind: UInt8, CaseIterable, Sendable {
        case store, snapshot, release, loss, merge, outranked, outdated, wake, run, keepOwn, found, retry, unreachable
        case labelled, finished, uncleanFailover, waitsFor, gaveUp, merged, setAside, tooFewNodes, repaired
        case startStandbys, giveStandby, endStandby, promoted
    }

    package var kind: Kind? {
        switch self {
        case .store: .store
        case .snapshot: .snapshot
        case .release(_, _, let loss): loss == nil ? .release : .loss
        case .merge: .merge
        case .fenced, .tell(.directoryWentBack), .tell(.storeDoubted), .tell(.storeWentBack),
            .tell(.refusedStateDropped):
            nil
        // Every simulated state can be saved.
        case .judged, .tell(.unsavable): nil
        case .outranked: .outranked
        case .outdated: .outdated
        case .wake: .wake
        case .recovered(_, .run): .run
        case .recovered(_, .keepOwn): .keepOwn
        case .recovered(_, .found), .recovered(_, .unconfirmed): .found
        case .recovered(_, .retry): .retry
        case .recovered(_, .unreachable): .unreachable
        case .labelled: .labelled
        case .finished: .finished
        case .tell(.uncleanFailover): .uncleanFailover
        case .tell(.waitsFor): .waitsFor
        case .tell(.gaveUp): .gaveUp
        case .tell(.merged): .merged
        case .tell(.setAside): .setAside
        case .tell(.tooFewNodes): .tooFewNodes
        case .tell(.repaired): .repaired
        case .startStandbys: .startStandbys
        case .giveStandby: .giveStandby
        case .endStandby: .endStandby
        case .promoted(_, let standby): standby == nil ? nil : .promoted
        // Messages have points of their own, and no world fills the memory for forks.
        case .send, .sendStates, .continueWork, .expectSnapshots, .describe, .tell(.asideDropped), .tell(.repairFailed):
            nil
        }
    }
}

/// The coverage points of timers, sends, keys and events. The order of the cases matters: ``CoveragePoint`` cuts the
/// list into one range for each profile.
package enum SystemStatePoint: UInt8, CaseIterable, Sendable {
    case timer, wokenByTimer, send, forget, repetition, event, chunk
    // Only in worlds with stops.
    case ownStop, savedStop, stateOnlyStop, orphan, inheritedSend, inheritedMemory, recalledSend
    case pipelinedSend, refusedSend
    case expiredKey, callBack, deadLetter, drainerEnds
    // Only in worlds with entities.
    case unlistedAnswer, unlistedAtRest, staleRoute, wrongSpeculation, rightSpeculation
    // Only in the recommended setup.
    case blankState, undoneCall, expiry, readInWrite, outage, lostLease, takenChild, endedFeed, steppedAside, doze
    // Only in worlds that are overloaded.
    case waitForAdmission, refusedCall, pausedCall
    // Only in worlds with transactions.
    case transaction, repeatedTransaction, restartInDoubt, stopInTransaction, rowAfterChunks, commitBatch, refusedCommit
    case ledTransaction, repeatedResult, refusedByLead
    // Only in worlds with large states.
    case difference
}
