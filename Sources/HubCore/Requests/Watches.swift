// SPDX-License-Identifier: Apache-2.0

// The hub's side of a watch; `Scheduler+Watches.swift` describes the whole. A watched start is compared with the
// registry when its watch is opened, and whenever its child may have changed. So an end is found whenever it happened,
// and by whichever message it arrives.
//
// This node's registry may be behind, or have a tombstone that an instance elsewhere will override. So an end that it
// shows is only *suspected*. It is reported if it still shows after a search (see ``Searches``), in which a majority of
// the members knew no better.

/// What watchers ask of their hub.
package enum WatchEvent: Equatable, Sendable {
    /// Each watch that is opened gets at most one ``HubNote/watchEnded(_:_:)``.
    case changed([WatchChange])
    /// Catch up with the members on these children, so that ``Registry/currentStart(of:)`` can be trusted. Answered
    /// by one ``HubNote/searched(_:_:)`` with this number, whose result is `unsure` if that has failed.
    case targetsAsked(UInt64, [ChildID])
}

/// The watches of the instances on this node.
struct Watches: Equatable, Sendable {
    private struct Question: Equatable, Sendable {
        var left: Int
        var result = SearchResult.registered
    }

    private var open: [ChildID: [WatchedStart: Set<SendID>]] = [:]
    private var changes = ChunkedQueue<WatchChange>()
    /// The ends for which a search is under way.
    private var suspected: [ChildID: [WatchedStart: ProcessEnd.Reason]] = [:]
    /// The children whose ends could not be confirmed. They wait for a timer, and then for their turn in `unchecked`.
    private var postponed: Set<ChildID> = []
    private var unchecked: [ChildID] = []
    private var questions: [UInt64: Question] = [:]

    var isEmpty: Bool { open.isEmpty }
    var hasWork: Bool { changes.count > 0 || !unchecked.isEmpty }
    var isConfirming: Bool { !suspected.isEmpty }

    mutating func take(_ event: WatchEvent, _ searches: inout Searches, _ hub: inout HubContext) {
        switch event {
        case .changed(let new): for change in new { changes.append(change) }
        case .targetsAsked(let number, let children):
            if children.isEmpty { return hub.step.tell(.searched(number, .registered)) }
            questions[number] = Question(left: children.count)
            for child in children { searches.add(child, for: .newWatch(number)) }
        }
    }

    /// Handles the next batch of changes and retries.
    mutating func work(_ searches: inout Searches, _ hub: inout HubContext) {
        for _ in 0..<Limits.operationChunk where hasWork {
            hub.budget -= 1
            switch changes.popFirst() {
            case .opened(let watch):
                open[watch.start.child, default: [:]][watch.start, default: []].insert(watch.id)
                check(watch.start.child, &searches, &hub)
            case .closed(let watch):
                open[watch.start.child]?[watch.start]?.remove(watch.id)
                if open[watch.start.child]?[watch.start]?.isEmpty == true { remove(watch.start) }
            case nil: check(unchecked.removeLast(), &searches, &hub)
            }
        }
    }

    /// Begins a search if a watched start of the child seems to have ended. Call this whenever it may have changed.
    mutating func check(_ child: ChildID, _ searches: inout Searches, _ hub: inout HubContext) {
        guard let starts = open[child], suspected[child] == nil else { return }
        var ends: [WatchedStart: ProcessEnd.Reason] = [:]
        for start in starts.keys { ends[start] = hub.end(of: start) }
        if ends.isEmpty { return }
        // A restore stops the processes that it replaces, and registers them only at its end.
        guard hub.restore.phase(of: child) == .open else { return postpone(child, &hub) }
        suspected[child] = ends
        searches.add(child, for: .watchedEnd)
    }

    /// Reports the suspected ends that a search has confirmed.
    mutating func searched(
        _ child: ChildID, _ result: SearchResult, _ searches: inout Searches, _ hub: inout HubContext
    ) {
        let ends = suspected.removeValue(forKey: child) ?? [:]
        for (start, reason) in ends.sorted(by: { $0.key < $1.key }) where hub.end(of: start) == reason {
            guard hub.mayReport(reason, of: child, after: result) else { return postpone(child, &hub) }
            let cause =
                reason == .stopped ? hub.registry.slot(of: child).flatMap { hub.registry.past(of: $0).cause } : nil
            let end = ProcessEnd(id: child, reason: reason, cause: cause)
            for id in remove(start).sorted() { hub.step.tell(.watchEnded(OpenWatch(id, start), end)) }
        }
        check(child, &searches, &hub)
    }

    /// Answers a ``WatchEvent/targetsAsked(_:_:)`` once its last search has ended.
    mutating func searched(_ child: ChildID, _ result: SearchResult, for number: UInt64, _ hub: inout HubContext) {
        guard var question = questions.removeValue(forKey: number) else { return }
        question.left -= 1
        // A node that goes on without most members may watch what it knows to run.
        let isKnown =
            result == .unsure(.silent) && hub.registry.slot(of: child).flatMap(hub.registry.desired) == .running
        if case .unsure = result, !isKnown { question.result = result }
        if question.left == 0 {
            hub.step.tell(.searched(number, question.result))
        } else {
            questions[number] = question
        }
    }

    mutating func retryPostponed() { unchecked += exchange(&postponed, with: []).sorted() }

    private mutating func postpone(_ child: ChildID, _ hub: inout HubContext) {
        if postponed.isEmpty { hub.due.add(.watches, at: hub.now.advanced(by: Limits.watchRetry)) }
        postponed.insert(child)
    }

    @discardableResult
    private mutating func remove(_ start: WatchedStart) -> Set<SendID> {
        let ids = open[start.child]?.removeValue(forKey: start)
        if open[start.child]?.isEmpty == true { open[start.child] = nil }
        return ids ?? []
    }
}

extension HubContext {
    /// How this node's registry says that a start has ended; `nil` if it goes on.
    fileprivate mutating func end(of start: WatchedStart) -> ProcessEnd.Reason? {
        guard let slot = registry.slot(of: start.child), registry.desired(of: slot) != nil else { return .unknown }
        let since = registry.since(of: slot)
        if let reason = registry.stopReason(of: slot) {
            // A watcher may replace the process, so its `terminate` must have returned.
            if registry.isStopContested(slot) || hasInstance(slot) { return nil }
            // An older tombstone says nothing of this start. The search brings the start here, unless it is lost.
            return since < start.since || reason == .sleep ? .unknown : .stopped
        }
        // The registry is behind.
        if since < start.since { return nil }
        let hasSameStarter = start.starter.sequence != 0 && registry.starter(of: slot) == start.starter
        guard since == start.since || hasSameStarter || since.isOfRestore else {
            return registry.hasRemains(slot, upTo: start.since) ? nil : .unknown
        }
        // A member may still show the last instance of an earlier start.
        return gaveUp(slot).flatMap { $0.epoch.stamp.time >= since.time ? .gaveUp : nil }
    }

    private mutating func hasInstance(_ slot: Slot) -> Bool {
        registry.copies(of: slot).contains { $0.copy.status != .passive && ($0.node == node || isMember($0)) }
    }

    /// Whether a search has confirmed an end. If most members have fallen silent, it has only for a tombstone that none
    /// of them could override.
    fileprivate mutating func mayReport(_ reason: ProcessEnd.Reason, of child: ChildID, after result: SearchResult)
        -> Bool
    {
        guard restore.phase(of: child) == .open else { return false }
        guard case .unsure(let doubt) = result else { return true }
        return doubt == .silent && reason == .stopped && registry.slot(of: child).flatMap(registry.scope) == nil
    }
}

extension Registry {
    /// The start that a new watch of the child names; `nil` for a child that may sleep, which cannot be watched.
    package func currentStart(of child: ChildID) -> WatchedStart? {
        guard let slot = peek(child) else { return WatchedStart(child) }
        if isOnDemand(slot) || isAsleep(slot) { return nil }
        guard desired(of: slot) == .running || isStopContested(slot) else { return WatchedStart(child) }
        return WatchedStart(child, since: since(of: slot), starter: starter(of: slot))
    }
}
