// SPDX-License-Identifier: Apache-2.0

/// The requester's side of a start, stop or change: tracks its requests and results for a caller on this node.
///
/// The children are sent to their owners in *chunks*, and a window of chunks is in flight. A *place* is a child's
/// position in its chunk. Each child is answered once: as soon as it is decided and this node's registry shows that, or
/// at the end if the operation rolls back on failure.
package struct AskedOperation: Hashable, Sendable {
    /// The operation's cluster-wide id.
    package let key: RequestID
    package internal(set) var work: Work
    package let deadline: Instant
    /// The timestamp of the requests. It is replaced when an owner has a newer entry, and so calls a request outdated.
    package var stamp: Stamp { didSet { if firstStamp == .zero { firstStamp = stamp } } }
    /// The stamp of the first request. A rollback's requests bear that of the start.
    private(set) var firstStamp: Stamp
    /// The running method calls that wait for the operation.
    package var chain: [TurnID] = []
    package internal(set) var phase = Phase.asking
    /// The nodes that a strategy named for each child; empty if it was not asked.
    package internal(set) var placements: [[NodeName]] = []
    /// Whether `placements` are written to the registry with the children.
    package internal(set) var isRecorded = false
    /// The chunks in flight.
    package internal(set) var open: [OpenChunk] = []
    /// For each chunk that repeats children of another, the chunk that had them first.
    private var originals: [UInt32: UInt32] = [:]
    /// The children that fail without a request, by index.
    var refused: [Int: ChildFault] = [:]
    /// The index of the next child to request or, at the end, to report.
    var next = 0
    private var index: BatchIndex
    /// The unanswered parents in this start whose children are held back.
    private var awaitedParents: Set<ChildID> = []
    /// Each child's outcome, held back if the operation rolls back on failure.
    private(set) var kept: [ChildOutcome?]
    var hasFailed = false
    /// The deadline passed before everything was decided.
    var isLate = false
    /// The nodes that got a request, sorted. They are notified if the operation times out.
    package private(set) var askedNodes: [NodeName] = []

    package enum Work: Hashable, Sendable {
        case start([Child], StartOptions)
        case stop([ChildID], asleep: Set<ChildID> = [], leavesKeys: Bool = false, origin: String? = nil)
        case change(ChangeItem)
        /// Rolls back a start of these children, except those that failed.
        case undo([Child], failed: [ChildOutcome?])
    }

    /// An arrow lists the phases that may follow.
    package enum Phase: Equatable, Sendable {
        /// The children need placement by a strategy. → placing, givingUp
        case unplaced
        /// Waiting for the strategy. → asking, givingUp
        case placing
        /// Requests are sent, and answers collected. → undoing, givingUp, over
        case asking
        /// A child failed, and a separate operation is stopping the others. → telling
        case undoing
        /// The deadline passed, and undecided children are failed in batches. → over
        case givingUp
        /// The held-back outcomes are reported in batches. → over
        case telling
        case over
    }

    package init(key: RequestID, work: Work, stamp: Stamp, deadline: Instant) {
        self.key = key
        self.work = work
        self.stamp = stamp
        firstStamp = stamp
        self.deadline = deadline
        index = BatchIndex(count: work.count)
        kept = work.rollsBack ? Array(repeating: nil, count: work.count) : []
    }
}

extension AskedOperation.Work {
    package var count: Int {
        switch self {
        case .start(let children, _), .undo(let children, _): children.count
        case .stop(let children, _, _, _): children.count
        case .change: 1
        }
    }

    package func id(at index: Int) -> ChildID {
        switch self {
        case .start(let children, _), .undo(let children, _): children[index].id
        case .stop(let children, _, _, _): children[index]
        case .change(let item): item.child
        }
    }

    /// The idle time after which a started child sleeps; `nil` if it never does, or this is no start.
    func idleTime(at index: Int) -> Duration? {
        if case .start(let children, _) = self { children[index].idle } else { nil }
    }

    package var rollsBack: Bool {
        if case .start(_, let options) = self { options.onFailure == .rollBack } else { false }
    }

    /// Whether this is a wake from the caller's specification, without a lookup of the stored one.
    package var isSpeculative: Bool {
        if case .start(_, let options) = self { options.isSpeculative } else { false }
    }

    /// Whether this starts the children that the configuration lists.
    package var isDeclared: Bool {
        if case .start(_, let options) = self { options.isDeclared } else { false }
    }

    var isStart: Bool { if case .start = self { true } else { false } }

    package var isUndo: Bool {
        if case .undo = self { true } else { false }
    }
}

package struct OpenChunk: Hashable, Sendable {
    package let number: UInt32
    /// Indexed by position in the chunk.
    package fileprivate(set) var items: [Item] = []
    // The number of items that are not done.
    fileprivate var waiting = 0
    package var retryAt: Instant
    /// The last view in which the strategy was asked to replace nodes that had left.
    package fileprivate(set) var placedIn: UInt64 = 0
    /// The node that each child was last sent to, by position, and when the chunk was first sent.
    package fileprivate(set) var sent: Sent?
    /// The positions of the children that were sent more than once. Even one recipient may have forwarded them to
    /// different nodes.
    fileprivate var repeated: Set<UInt8> = []
    /// The missed children for which another node may carry out an earlier request.
    fileprivate var doubted: Set<UInt8> = []

    package struct Sent: Hashable, Sendable {
        var nodes: [NodeName?]
        let at: Instant
        let stamp: Stamp
        /// The version of this node's view at the first request.
        let view: UInt64
    }

    package enum Item: Hashable, Sendable {
        /// → unseen, done
        case waiting
        /// Its owner did not know it, so it is looked up in the stores. → waiting, unseen
        case missed
        /// Answered, but not yet visible in this node's registry. → done, or waiting for an update
        case unseen(ChildOutcome, Stamp)
        case done
    }

    package var waitingPlaces: [UInt8] { items.indices.filter { items[$0] == .waiting }.map { UInt8($0) } }
    fileprivate var missedPlaces: [UInt8] { items.indices.filter { items[$0] == .missed }.map { UInt8($0) } }
}

// MARK: - Asking

extension AskedOperation {
    /// Every child was answered by its owner, and this node's registry shows it.
    package var isAnswered: Bool { open.isEmpty && next >= work.count }
    /// Whether another chunk may be sent now.
    package var hasMore: Bool {
        phase == .asking && !mustUndo && next < work.count && open.count < Limits.operationChunks
    }

    package func id(chunk: UInt32, place: UInt8) -> ChildID { work.id(at: index(chunk: chunk, place: place)) }

    /// Where a strategy places a child; empty if none does.
    package func nodes(at index: Int) -> [NodeName] { placements.isEmpty ? [] : placements[index] }

    package func index(chunk: UInt32, place: UInt8) -> Int {
        Int(originals[chunk] ?? chunk) * Limits.operationChunk + Int(place)
    }

    /// Opens the next chunk.
    ///
    /// - Returns: the number of the chunk, and the failures of duplicate ids and refused children.
    package mutating func openChunk(retryAt: Instant) -> (number: UInt32, failures: [ChildAnswer]) {
        var chunk = OpenChunk(number: UInt32(next / Limits.operationChunk), retryAt: retryAt)
        let last = min(next + Limits.operationChunk, work.count)
        var failures: [ChildAnswer] = []
        let work = work
        for place in next..<last {
            let isFirst = isAskedFor(place) && index.insert(place, id: { work.id(at: $0) })
            let fault = refused[place] ?? (isFirst ? nil : .duplicate)
            chunk.items.append(fault == nil ? .waiting : .done)
            if fault == nil { chunk.waiting += 1 }
            if let fault, let settled = settle(ChildAnswer(work.id(at: place), .failed(fault), at: place), at: place) {
                failures.append(settled)
            }
        }
        next = last
        if chunk.waiting > 0 { open.append(chunk) }
        return (chunk.number, failures)
    }

    /// Ends a start that rolls back before any request, if one of its children is refused already.
    mutating func rollBackIfRefused() {
        guard work.rollsBack, case .start(_, let options) = work, options.hasInvalidChild || !refused.isEmpty else {
            return
        }
        for (index, fault) in refused { kept[index] = .failed(fault) }
        hasFailed = true
        phase = .telling
    }

    /// Whether a request is sent for this child. A rollback skips the children whose start has surely failed.
    private func isAskedFor(_ index: Int) -> Bool {
        guard case .undo(_, let failed) = work else { return true }
        if case .failed(.inDoubt) = failed[index] { return true }
        return !(failed[index]?.isFailure ?? false)
    }

    package mutating func noteAsked(
        _ node: NodeName, for places: [UInt8], of chunk: UInt32, at now: Instant, view: UInt64 = 0
    ) {
        if let chunk = position(of: chunk) {
            let nodes = open[chunk].sent?.nodes ?? Array(repeating: nil, count: open[chunk].items.count)
            let first = open[chunk].sent
            var sent = OpenChunk.Sent(nodes: nodes, at: first?.at ?? now, stamp: stamp, view: first?.view ?? view)
            for place in places where exchange(&sent.nodes[Int(place)], with: node) != nil {
                open[chunk].repeated.insert(place)
            }
            open[chunk].sent = sent
        }
        let place = askedNodes.firstIndex { $0 >= node } ?? askedNodes.count
        if place == askedNodes.count || askedNodes[place] != node { askedNodes.insert(node, at: place) }
    }

    /// Whether a chunk of a start was already resent with a stamp above this one. Without this check, each "outdated"
    /// answer to the earlier request would cause another request, and their number would multiply.
    package func hasAsked(_ number: UInt32, above outdated: Stamp) -> Bool {
        guard case .start = work, let last = chunk(number)?.sent?.stamp else { return false }
        return last > outdated
    }

    /// Returns whether the strategy may place a chunk's children again, and notes that it does. This is allowed once
    /// per view of the members.
    package mutating func placesElsewhere(_ number: UInt32, in view: UInt64) -> Bool {
        guard let place = position(of: number), open[place].placedIn != view else { return false }
        open[place].placedIn = view
        return true
    }

    /// Returns whether a child is held back, because this operation is still starting its parent.
    mutating func waitsForParent(_ child: Int) -> Bool {
        guard case .start(let children, _) = work, let parent = children[child].parent,
            let found = index.find(parent, id: { children[$0].id }), found < child,
            let chunk = chunk(UInt32(found / Limits.operationChunk)),
            chunk.items[found % Limits.operationChunk] != .done
        else { return false }
        awaitedParents.insert(parent)
        return true
    }

    /// Makes the children that waited for a parent due, and returns whether there are any.
    mutating func releaseChildren(of parent: ChildID, at now: Instant) -> Bool {
        guard !awaitedParents.isEmpty, awaitedParents.remove(parent) != nil else { return false }
        hurry(at: now)
        return true
    }

    package mutating func setRetry(_ number: UInt32, at instant: Instant) {
        guard let place = position(of: number) else { return }
        open[place].retryAt = instant
    }

    package func dueChunk(at now: Instant) -> UInt32? {
        phase == .asking ? open.first { $0.retryAt <= now }?.number : nil
    }

    package mutating func hurry(at now: Instant) {
        for place in open.indices { open[place].retryAt = now }
    }

    /// Makes chunks with unanswered children of these kinds due for a retry now.
    ///
    /// - Returns: whether there are any.
    package mutating func hurry(at now: Instant, for kinds: some Collection<ProcessKind>) -> Bool {
        guard phase == .asking, case .start(let children, _) = work else { return false }
        var mustAsk = false
        for place in open.indices {
            let number = open[place].number
            let waits = open[place].waitingPlaces.contains {
                kinds.contains(children[index(chunk: number, place: $0)].kind)
            }
            if waits { open[place].retryAt = now }
            mustAsk = mustAsk || waits
        }
        return mustAsk
    }

    package func chunk(_ number: UInt32) -> OpenChunk? { position(of: number).map { open[$0] } }

    private func position(of number: UInt32) -> Int? { open.firstIndex { $0.number == number } }
}

// MARK: - Answers

extension OpenChunk {
    fileprivate func isWaiting(_ place: UInt8) -> Bool { Int(place) < items.count && items[Int(place)] == .waiting }

    package func stillWaiting(_ work: OperationRequest.Work) -> OperationRequest.Work {
        switch work {
        case .start(let items, let existing):
            if items.allSatisfy({ isWaiting($0.place) }) { return work }
            return .start(items.filter { isWaiting($0.place) }, existing)
        case .stop(let items): return .stop(items.filter { isWaiting($0.place) })
        case .undo(let items): return .undo(items.filter { isWaiting($0.place) })
        case .change: return isWaiting(0) ? work : .stop([])
        }
    }
}

extension AskedOperation {
    /// Records an owner's answer for one child.
    ///
    /// - Returns: whether the answer is new. If so, the caller checks whether its registry shows it.
    package mutating func heard(
        _ outcome: ChildOutcome, _ stamp: Stamp, chunk: UInt32, place: UInt8, view: UInt64 = 0
    ) -> Bool {
        guard phase == .asking, let position = position(of: chunk), Int(place) < open[position].items.count,
            open[position].items[Int(place)] == .waiting
        else { return false }
        var outcome = outcome
        if case .failed(let fault) = outcome, mayBeCarriedOut(place, at: position, despite: fault, view: view) {
            outcome = .failed(afterEarlierRequest(fault))
        } else if case .change = work, case .failed(.refused(let why)) = outcome, stamp != .zero {
            outcome = .failed(.inDoubt(.refused(why)))
        }
        open[position].items[Int(place)] = .unseen(outcome, stamp)
        return true
    }

    /// Whether another node may carry out an earlier request for the child, although this answer is a refusal.
    private func mayBeCarriedOut(_ place: UInt8, at position: Int, despite fault: ChildFault, view: UInt64) -> Bool {
        guard open[position].repeated.contains(place) else { return false }
        let writesEntry = if case .change = work { true } else { work.isStart && !work.isSpeculative }
        return fault.dependsOnNode || (writesEntry && fault.dependsOnRegistry && open[position].sent?.view != view)
    }

    /// What the caller is told of a refusal if an earlier request for the child is unanswered. A wake's callers need only
    /// know that their calls were not executed.
    func afterEarlierRequest(_ fault: ChildFault) -> ChildFault {
        if case .start(_, let options) = work, options.isWake { fault } else { .inDoubt(fault) }
    }

    /// An owner's answer that was not yet visible in this node's registry.
    package func unseen(chunk: UInt32, place: UInt8) -> (outcome: ChildOutcome, stamp: Stamp)? {
        guard let position = position(of: chunk),
            case .unseen(let outcome, let stamp) = open[position].items[Int(place)]
        else { return nil }
        return (outcome, stamp)
    }

    /// Has an update ask again for the children whose answers are not visible here. Their host may have crashed after
    /// it answered, and before it sent the new entry.
    mutating func forgetUnseenUpdates() {
        guard case .start(_, let options) = work, options.existing == .update else { return }
        for position in open.indices {
            open[position].items = open[position].items.map { $0 == .done ? .done : .waiting }
        }
    }

    /// The children that can fall asleep, and whose answers are not yet visible in this node's registry.
    func unseenSleepers(in number: UInt32) -> [ChildID] {
        (chunk(number)?.items ?? []).enumerated().compactMap { place, item in
            let index = index(chunk: number, place: UInt8(place))
            guard case .unseen = item, work.idleTime(at: index) != nil else { return nil }
            return work.id(at: index)
        }
    }

    /// Marks an answer as visible in this node's registry.
    ///
    /// - Returns: the result to report now, if any.
    package mutating func seen(chunk: UInt32, place: UInt8) -> ChildAnswer? {
        guard let position = position(of: chunk), case .unseen(let outcome, _) = open[position].items[Int(place)] else {
            return nil
        }
        open[position].items[Int(place)] = .done
        open[position].waiting -= 1
        if open[position].waiting == 0 { open.remove(at: position) }
        let index = index(chunk: chunk, place: place)
        return settle(ChildAnswer(work.id(at: index), outcome, at: index), at: index)
    }

    /// Returns a child's result for reporting, or holds it back if a rollback is still possible.
    private mutating func settle(_ answer: ChildAnswer, at index: Int) -> ChildAnswer? {
        if work.isUndo { return nil }
        guard work.rollsBack else { return answer }
        kept[index] = answer.outcome
        hasFailed = hasFailed || answer.outcome.isFailure
        return nil
    }
}

// MARK: - Children that their owner did not know

extension AskedOperation {
    func isRepeated(_ chunk: UInt32) -> Bool { originals[chunk] != nil }

    /// Moves these children to a new chunk. An owner gives the same answer to every request for one chunk.
    mutating func split(missed places: [UInt8], from number: UInt32, retryAt: Instant, view: UInt64 = 0) {
        guard phase == .asking, let old = position(of: number) else { return }
        var chunk = OpenChunk(
            number: UInt32(work.count / Limits.operationChunk + 1 + originals.count), retryAt: retryAt)
        chunk.items = Array(repeating: .done, count: open[old].items.count)
        for place in places where open[old].isWaiting(place) {
            open[old].items[Int(place)] = .done
            chunk.items[Int(place)] = .missed
            chunk.waiting += 1
            if mayBeCarriedOut(place, at: old, despite: .unknown, view: view) { chunk.doubted.insert(place) }
        }
        guard chunk.waiting > 0 else { return }
        originals[chunk.number] = originals[number] ?? number
        open[old].waiting -= chunk.waiting
        if open[old].waiting == 0 { open.remove(at: old) }
        open.append(chunk)
    }

    func missed(in number: UInt32) -> [ChildID] {
        (chunk(number)?.missedPlaces ?? []).map { id(chunk: number, place: $0) }
    }

    /// Makes the missed children of a chunk that are asleep due for a new request.
    ///
    /// - Returns: the places of the others, which do not exist.
    mutating func resume(_ number: UInt32, with sleepers: [ChildID: Sleeper], at now: Instant) -> [UInt8] {
        guard phase == .asking, let position = position(of: number) else { return [] }
        take(sleepers)
        open[position].retryAt = now
        var unknown: [UInt8] = []
        for place in open[position].missedPlaces {
            let isAsleep = sleepers[id(chunk: number, place: place)] != nil
            let fault = open[position].doubted.contains(place) ? ChildFault.inDoubt(.unknown) : .unknown
            open[position].items[Int(place)] = isAsleep ? .waiting : .unseen(.failed(fault), .zero)
            if !isAsleep { unknown.append(place) }
        }
        return unknown
    }
}
