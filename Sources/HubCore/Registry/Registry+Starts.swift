// SPDX-License-Identifier: Apache-2.0

// Tells the starts of one id apart. An id can be stopped and started again while a node is away, and both sides of a
// partition can start it. So each instance records the ``DesiredChild/since`` of the start that it belongs to, and each
// entry carries the id's last stop.
//
// Only its host decides what becomes of an instance of an earlier start (`Hosting+Succeeding.swift`):
//
// - If that start has ended, the instance ends, and its state is never merged.
// - Otherwise the instance joins the entry's start. That follows a wake, a restore, a repeated declaration, an override,
//   or a start of the same kind on the other side of a partition.
//
// Until then the other nodes see the instance as ending. It gets no calls and wins no conflict.
//
// A start is zero for an entity, whose id has one kind and no arguments, and in the records of a node that runs 2.0.
// Such an instance counts as one of the entry's start.

extension Registry {
    /// The start that an instance of the running child records.
    @inline(__always)
    func start(of slot: Slot) -> Stamp {
        isRegistered(slot) && kind(of: slot).map(hasStarts) == true ? since(of: slot) : .zero
    }

    private func hasStarts(_ kind: ProcessKind) -> Bool { kind != .standIn && !settings.entities.contains(kind) }

    @inline(__always)
    func past(of slot: Slot) -> DesiredChild.Past {
        let extra = desiredEntries[slot.index].extra
        return extra == .none ? DesiredChild.Past() : extras[extra].past
    }

    /// The starts of the child up to this stamp have ended.
    func lastStop(of slot: Slot) -> Stamp {
        switch stopReason(of: slot) {
        case .requested, .abandoned: since(of: slot)
        default: past(of: slot).lastStop
        }
    }

    @inline(__always)
    func hasEnded(_ start: Stamp, of slot: Slot) -> Bool { start != .zero && start <= lastStop(of: slot) }

    /// Whether the child should run, but an instance of this start should not.
    @inline(__always)
    func hasSuccessor(_ start: Stamp, of slot: Slot) -> Bool {
        hasEnded(start, of: slot) && desired(of: slot) == .running
    }

    /// When the running child was started. Unlike ``since(of:)``, an override keeps it.
    func originalSince(of slot: Slot) -> Stamp { past(of: slot).originalSince ?? since(of: slot) }

    /// The operation that started a running child, as far as this node can tell.
    func starter(of slot: Slot) -> RequestID { past(of: slot).starter ?? operationID(of: slot) }

    /// Whether the operation has written the child's entry, or has made the start that this entry changes.
    func isWritten(_ slot: Slot, by operation: RequestID) -> Bool {
        operationID(of: slot) == operation || starter(of: slot) == operation
    }

    /// What a user's start over the child's tombstone ends. A scoped stop may spare another instance of its start, but
    /// only until the id has a new process.
    func pastOfNewStart(over slot: Slot) -> DesiredChild.Past {
        switch stopReason(of: slot) {
        case .ended, .takenBack: DesiredChild.Past(lastStop: isStopContested(slot) ? .zero : since(of: slot))
        case .requested, .abandoned, .sleep, .neverRan, nil: DesiredChild.Past()
        }
    }

    /// Adds what the row knows to the past of the entry that replaces it.
    func past(after slot: Slot, for new: DesiredChild) -> DesiredChild.Past {
        guard let desired = desired(of: slot) else { return new.past }
        var past = new.past
        var lastStop = lastStop(of: slot)
        switch new.content {
        case .stopped:
            past.stopper = past.stopper ?? self.past(of: slot).stopper
            if since(of: slot) == new.since { past.cause = past.cause ?? self.past(of: slot).cause }
            if new.scope == nil, new.stopReason != .sleep { return past }  // Its `since` is the last stop.
        case .running(let child, _):
            let stopper = since(of: slot) < new.since && hasStarts(child.kind) ? stopReason(of: slot)?.operation : nil
            past.stopper = past.stopper ?? stopper ?? self.past(of: slot).stopper
            if desired == .running, since(of: slot) == new.since {
                past.originalSince = past.originalSince ?? self.past(of: slot).originalSince
                past.starter = starter(of: slot) == new.operationID ? nil : starter(of: slot)
                if self.past(of: slot).hasUsersArguments, child.revision == revision(of: slot) {
                    past.hasUsersArguments = true
                }
            } else if desired == .running, kind(of: slot) != child.kind, isReplaced(slot, by: child) {
                lastStop = max(lastStop, start(of: slot))
            }
            guard lastStop != .zero, lastStop < new.since, hasStarts(child.kind) else { return past }
        }
        past.lastStop = max(past.lastStop, lastStop)
        return past
    }

    /// Whether the kind and the arguments of a later start apply to the instances of the row's start. Those of a
    /// declared child change only with its revision, and a node that was away may wake a child with outdated ones.
    func isReplaced(_ slot: Slot, by child: Child) -> Bool {
        child.revision >= revision(of: slot) && !settings.declared.contains(child.id)
    }

    /// Writes a scoped tombstone again, above a change of its start that was made in ignorance of it. The two have the
    /// same `since`, so the later stamp would win. The hub repeats any other stop with that `since` by itself.
    ///
    /// - Returns: whether the child stays stopped.
    mutating func keepsStop(
        of slot: Slot, despite entry: DesiredChild, at now: Instant, into actions: inout [RegistryAction]
    ) -> Bool {
        guard entry.past.isChange, let reason = stopReason(of: slot), reason.scope != nil,
            since(of: slot) == entry.since
        else { return false }
        return setStopped(entry.id, because: reason, since: entry.since, at: now, into: &actions) != nil
    }

    /// The copy as all but its host see it.
    @inline(__always)
    func asSeen(_ copy: Copy, of slot: Slot) -> Copy {
        guard copy.start != .zero, copy.start < since(of: slot), desired(of: slot) == .running else { return copy }
        return Copy(epoch: .none, status: .idle, goesOn: false, start: copy.start)
    }

    /// Compares registries soon with each peer whose instance is of another start than the running child. One of the two
    /// nodes lacks an entry, whose writer it may not reach.
    mutating func exchangeOverStarts(of slot: Slot, at now: Instant) {
        guard desired(of: slot) == .running else { return }
        var row = desiredEntries[slot.index].firstCopy
        while row != .none {
            let copy = copies[row]
            row = copy.nextOfChild
            guard copy.start != .zero, copy.start != since(of: slot), copy.goesOn,
                let peer = peer(slices[Int(copy.slice)].hubBoot.incarnation)
            else { continue }
            peers[peer].roundDue = min(peers[peer].roundDue, now.advanced(by: timeout(peer)))
        }
    }

    /// Whether the member is known to be newer than 2.0.
    func knowsStarts(_ member: NodeName) -> Bool {
        member == node
            || peers.contains { $0.isMember && $0.name == member && $0.knowsStarts == true }
    }

    var hasMemberWithoutStarts: Bool { peers.contains { $0.isMember && $0.knowsStarts == false } }

    /// Whether a start of the child that has ended still has an instance, or a descendant with one.
    ///
    /// - Parameters:
    ///   - stop: only the starts up to this stamp count.
    ///   - host: a node whose instance does not count.
    func hasRemains(_ slot: Slot, upTo stop: Stamp? = nil, besides host: NodeName? = nil) -> Bool {
        let last = min(lastStop(of: slot), stop ?? lastStop(of: slot))
        guard last != .zero else { return false }
        var hasInstance = false
        forEachCopy(of: slot) { known in
            if known.copy.start != .zero, known.copy.start <= last, known.node != host { hasInstance = true }
        }
        return hasInstance || families.hasDescendants(id(of: slot), upTo: last)
    }
}
