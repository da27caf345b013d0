// SPDX-License-Identifier: Apache-2.0

// Notices a directory that went back, as when it is restored from a copy.
//
// Each directory counts its writes, and the members remember the count. A node that hears of a higher one than it found
// at its start becomes another keeper, as if it had lost its disk. Its states stay candidates, but its answer to a fence
// no longer vouches for what it had. Greetings carry the counts, and no fence passes between two nodes before them.

struct WriteCounts: Equatable, Sendable {
    /// The last count that this node's directory was asked to save.
    var own: WriteCount
    /// The saved counts, by the keeper's id.
    var known: [UInt64: WriteCount] = [:]
    var hasUncountedWrites = false
    var isSaveDue = false

    init(run: UInt64) { own = WriteCount(keeper: 0, run: run, start: 0, count: 0) }

    var all: [WriteCount] { known.values.sorted { $0.keeper < $1.keeper } }

    /// A run that began below the known count never replaces it, however far it gets: it is the one that went back.
    ///
    /// - Returns: whether the count is news.
    mutating func note(_ new: WriteCount) -> Bool {
        if let old = known[new.keeper], new.count <= old.count || (new.run != old.run && new.start < old.count) {
            return false
        }
        known[new.keeper] = new
        return true
    }
}

extension DurabilityMachine {
    mutating func recall(_ counts: [WriteCount]) {
        if let own = counts.first, own.keeper == roster.own.id {
            (writeCounts.own.start, writeCounts.own.count) = (own.count, own.count)
        }
        heard(counts.dropFirst() + writeCounts.all)
    }

    mutating func heard(_ counts: [WriteCount]) {
        guard settings.store == .local else { return }
        for count in counts where roster.keepers.contains(where: { $0.id == count.keeper }) {
            if count.keeper == roster.own.id, count.run != writeCounts.own.run, count.count > writeCounts.own.start {
                effects.append(.tell(.directoryWentBack))
                becomeAnotherKeeper()
            }
            if writeCounts.note(count) { saveWriteCountsLater() }
        }
    }

    /// The directory has taken a state, a tombstone or a promise, or has it in its queue.
    mutating func countWrite() {
        guard settings.store == .local, !writeCounts.hasUncountedWrites, roster.keepers.count > 1 else { return }
        writeCounts.hasUncountedWrites = true
        saveWriteCountsLater()
    }

    private mutating func saveWriteCountsLater() {
        if !writeCounts.isSaveDue { due.add(.writeCounts, at: now.advanced(by: Limits.writeCounted)) }
        writeCounts.isSaveDue = true
    }

    mutating func saveWriteCounts() {
        writeCounts.isSaveDue = false
        // Before the first view, the directory's own count may not have been read.
        guard view != nil else { return }
        if writeCounts.hasUncountedWrites { writeCounts.own.count &+= 1 }
        (writeCounts.own.keeper, writeCounts.hasUncountedWrites) = (roster.own.id, false)
        let (own, keepers) = (writeCounts.own, Set(roster.keepers.map(\.id)))
        writeCounts.known = writeCounts.known.filter { keepers.contains($0.key) }
        effects.append(.store(.writeCount(keeper: own.keeper, own.count), .saveWriteCounts([own] + writeCounts.all)))
    }

    mutating func writeCountSaved(_ count: UInt64, of keeper: UInt64) {
        var saved = writeCounts.own
        (saved.keeper, saved.count) = (keeper, count)
        guard roster.counts(node), writeCounts.note(saved) else { return }
        for peer in members.names { send(.wrote(saved), to: peer) }
    }
}
