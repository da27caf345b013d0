// SPDX-License-Identifier: Apache-2.0

// What an operation does before it asks the owners, if its children may be asleep or another operation comes first:
//
// 1. It waits for this node's earlier operations on the same children, so that a start does not overtake a stop.
// 2. It looks up in the stores the children that the registry does not list.
// 3. A stop on a shared store waits until a majority has answered a roll call (``Searches``).
//
// A child may fall asleep after step 2. Its owner then answers `unknown`, and the lookup is repeated for that child.

/// An operation that has not asked any owner yet.
struct Preparation: Equatable, Sendable {
    enum Stage: Equatable, Sendable {
        /// Waits for its turn, and then searches the registry for its children, from this index on. → lookingUp
        case sorting(next: Int)
        /// → rollCall
        case lookingUp
        case rollCall
    }

    var operation: AskedOperation
    var stage = Stage.sorting(next: 0)
    /// The number of its children for which an earlier operation comes first.
    var blocked = 0
    /// The children to look up.
    var unlisted: [ChildID] = []
    var sleepers: [ChildID: Sleeper] = [:]
}

extension Requests {
    mutating func needsPreparation(_ work: AskedOperation.Work, _ hub: inout HubContext) -> Bool {
        switch work {
        case .start(_, let options):
            if options.isWake { return false }
            if options.mayBeAsleep || hub.restore.phase == .opening { return true }
        case .stop: if keepsTurns(work, hub.settings) || !hub.settings.declared.isEmpty { return true }
        case .change(let item):
            if hub.mayBeHidden(item.child), hub.listedSlot(of: item.child) == nil { return true }
        case .undo: return false
        }
        return !turns.isEmpty && (0..<work.count).contains { turns[work.id(at: $0)] != nil }
    }

    /// Whether the next operation on a child must wait until this one is answered. A stop that may erase a state can be
    /// repeated, and is decided by the child's host instead of its owner.
    private func keepsTurns(_ work: AskedOperation.Work, _ settings: HubSettings) -> Bool {
        if case .stop = work { settings.registry.isRecorded || settings.savedKinds != nil } else { false }
    }

    mutating func prepare(_ operation: AskedOperation, _ hub: inout HubContext) {
        let number = operation.key.sequence
        var preparation = Preparation(operation: operation)
        // The other operations on a declared child wait for its start, so that start must not wait for them.
        for index in 0..<operation.work.count where !operation.work.isDeclared {
            let child = operation.work.id(at: index)
            guard turns[child]?.last != number else { continue }
            if turns[child] != nil { preparation.blocked += 1 }
            turns[child, default: []].append(number)
        }
        preparing[number] = preparation
        hub.due.add(.operation(number), at: operation.deadline)
        runnable.append(number)
    }

    /// Lets the next operation on a child go on.
    mutating func endTurn(of number: UInt64, on child: ChildID) {
        guard let place = turns[child]?.firstIndex(of: number) else { return }
        turns[child]?.remove(at: place)
        guard let next = turns[child]?.first else { return turns[child] = nil }
        guard place == 0 else { return }
        preparing[next]?.blocked -= 1
        if preparing[next]?.blocked == 0 { runnable.append(next) }
    }

    mutating func endTurns(of operation: AskedOperation) {
        if turns.isEmpty { return }
        for index in 0..<operation.work.count { endTurn(of: operation.key.sequence, on: operation.work.id(at: index)) }
    }

    /// Resumes the operations that waited for the members' registries, or for the end of a restore.
    mutating func resumePreparations() {
        for number in preparing.keys.sorted() { runnable.append(number) }
    }

    /// Ends an operation that has asked no owner.
    mutating func fail(_ number: UInt64, _ fault: OperationFault, _ hub: inout HubContext) {
        guard let preparation = preparing.removeValue(forKey: number) else { return }
        endTurns(of: preparation.operation)
        hub.step.fail(number, fault)
    }

    // MARK: - The first lookup

    /// Searches the registry for one chunk of an operation's children, and after the last asks the stores for the rest.
    mutating func sortChildren(_ number: UInt64, _ hub: inout HubContext) {
        guard wasInformed, hub.restore.phase != .opening, preparing[number]?.blocked == 0,
            case .sorting(let first)? = preparing[number]?.stage,
            var preparation = preparing.removeValue(forKey: number)
        else { return }
        let work = preparation.operation.work
        let end = min(first + Limits.operationChunk, work.count)
        hub.budget -= end - first
        let fault = (first..<end).compactMap { preparation.sort(work.id(at: $0), &hub) }.first
        preparation.stage = end < work.count ? .sorting(next: end) : .lookingUp
        preparing[number] = preparation
        if let fault { return fail(number, fault, &hub) }
        if end < work.count { return runnable.append(number) }
        if preparation.unlisted.isEmpty { return found([:], for: number, &hub) }
        // A change waits for a wake, and the child's initializer may itself wait for an operation on the child.
        if case .change = work { endTurns(of: preparation.operation) }
        hub.step.lookUp(preparation.operation.lookup(of: preparation.unlisted, chunk: nil, at: hub.now))
    }

    mutating func lookedUp(
        _ lookup: SleeperLookup, _ result: Result<[ChildID: Sleeper], OperationFault>, _ hub: inout HubContext
    ) {
        let number = lookup.operation.number
        // A stop must outrank the stored states, even if the clock was set back.
        if lookup.purpose == .stop, let epoch = try? result.get().values.lazy.map(\.epoch).max() {
            _ = hub.registry.observe(epoch.stamp, from: hub.node, at: hub.now, into: &hub.step.actions)
        }
        if let chunk = lookup.chunk { return lookedUpAgain(number, chunk, try? result.get(), &hub) }
        switch result {
        case .success(let sleepers): found(sleepers, for: number, &hub)
        case .failure(let fault): fail(number, fault, &hub)
        }
    }

    private mutating func found(_ sleepers: [ChildID: Sleeper], for number: UInt64, _ hub: inout HubContext) {
        preparing[number]?.sleepers.merge(sleepers) { $1 }
        guard hub.settings.sharesStore, case .stop? = preparing[number]?.operation.work else {
            return askOwners(number, &hub)
        }
        // A node that is cut off could erase changes that an instance on the other side has acknowledged.
        preparing[number]?.stage = .rollCall
        rollCalls.append(number)
    }

    mutating func rollCallEnded(_ number: UInt64, _ result: SearchResult, _ hub: inout HubContext) {
        if case .unsure(let doubt) = result { fail(number, .noMajority(doubt), &hub) } else { askOwners(number, &hub) }
    }

    private mutating func askOwners(_ number: UInt64, _ hub: inout HubContext) {
        guard let preparation = preparing.removeValue(forKey: number) else { return }
        var operation = preparation.operation
        operation.take(preparation.sleepers)
        operation.refuseStarts(during: hub.restore, on: hub.node)
        if !keepsTurns(operation.work, hub.settings) { endTurns(of: operation) }
        begin(operation, &hub)
    }

    // MARK: - Later lookups

    /// Has the stores asked for the children that their owner did not know. The first time that happens at once.
    mutating func lookUpAgain(
        _ places: [UInt8], of chunk: UInt32, _ operation: inout AskedOperation, _ hub: inout HubContext
    ) {
        let time = operation.isRepeated(chunk) ? hub.now.advanced(by: Limits.storeRetry) : hub.now
        operation.split(missed: places, from: chunk, retryAt: time, view: hub.view?.version ?? 0)
        hub.due.add(.operation(operation.key.sequence), at: time)
        runnable.append(operation.key.sequence)
    }

    /// Asks the owners again for the children that were found asleep, and reports the others as unknown.
    ///
    /// - Parameter sleepers: `nil` if the lookup has failed. It is repeated, because the children may exist.
    private mutating func lookedUpAgain(
        _ number: UInt64, _ chunk: UInt32, _ sleepers: [ChildID: Sleeper]?, _ hub: inout HubContext
    ) {
        guard let sleepers else {
            let time = hub.now.advanced(by: Limits.storeRetry)
            asked[number]?.setRetry(chunk, at: time)
            return hub.due.add(.operation(number), at: time)
        }
        for place in asked[number]?.resume(chunk, with: sleepers, at: hub.now) ?? [] {
            unseen.append(UnseenItem(operation: number, chunk: chunk, place: place, since: hub.now))
        }
        asked[number]?.stamp = hub.registry.mint(at: hub.now)
        runnable.append(number)
    }
}

extension Preparation {
    /// Notes whether a child must be looked up.
    ///
    /// - Returns: why the operation cannot go on, if it cannot.
    fileprivate mutating func sort(_ child: ChildID, _ hub: inout HubContext) -> OperationFault? {
        let slot = hub.listedSlot(of: child)
        if slot == nil, hub.mayBeHidden(child) { unlisted.append(child) }
        guard slot != nil || hub.settings.registry.isRecorded else { return nil }
        switch operation.work {
        case .stop where hub.isPartitioned && hub.savesStop(of: child, slot): return .noQuorum(child)
        case .start where hub.settings.registry.isRecorded:
            // A child that can sleep may do so before the start reaches its owner, so it counts as a sleeper.
            guard let slot, hub.registry.isOnDemand(slot) else { break }
            sleepers[child] = Sleeper(hub.registry.recordedChild(of: slot), epoch: .none)
            sleepers[child]?.route = hub.hosts(of: slot).first
        default: break
        }
        return nil
    }
}

extension HubContext {
    /// The child's slot, if the registry says that it should run. A speculative start is only a caller's guess.
    fileprivate mutating func listedSlot(of child: ChildID) -> Slot? {
        let found = registry.find(child)
        guard isRunning(found), let slot = found.slot, !registry.exposure(of: slot).isSpeculative else { return nil }
        return slot
    }

    /// Whether a child may exist although the registry does not list it: it is asleep, or declared and not started yet.
    fileprivate func mayBeHidden(_ child: ChildID) -> Bool {
        settings.registry.isRecorded || settings.declared.contains(child)
    }
}
