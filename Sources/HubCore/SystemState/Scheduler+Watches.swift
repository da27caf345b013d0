// SPDX-License-Identifier: Apache-2.0

internal import DequeModule

// The watcher's side of a watch, which has its method called once when another process has ended.
//
// 1. The watch is saved in the watcher's system state, with the start that it names.
// 2. Each instance of the watcher *opens* its saved watches at the hub on its node. There `Watches` compares them with
//    the registry, and reports the ends.
// 3. One change of the system state replaces the watch by a timer that calls the method.
//
// Nothing but the first and the last step is saved. So an instance that takes over, whenever that is, finds either the
// watch or its timer or the method's effect.

/// A watch that one instance has opened at its hub.
package struct OpenWatch: Hashable, Sendable {
    /// Its producer is that instance. A watch that is made again gets a new number, so that no report for the earlier
    /// one ends it.
    package let id: SendID
    package let start: WatchedStart

    package init(_ id: SendID, _ start: WatchedStart) {
        self.id = id
        self.start = start
    }
}

/// What an instance tells its hub about a watch.
package enum WatchChange: Hashable, Sendable {
    case opened(OpenWatch)
    case closed(OpenWatch)
}

/// How far an instance's watches have come, which is not saved.
struct WatchProgress: Sendable {
    fileprivate var open: [WatchedStart: SendID] = [:]
    /// The open watches that this instance has made, and not inherited.
    fileprivate var made: Set<WatchedStart> = []
    fileprivate var lastNumber: UInt64 = 0
    fileprivate var untold: [WatchChange] = []
    /// The reports that wait for a timer.
    fileprivate var ended: Deque<(watch: OpenWatch, end: ProcessEnd)> = []
    /// The timers that were set for reports, and may not have fired yet.
    fileprivate var timers: [String] = []
    /// Whether the watches come from a predecessor's state, and have yet to be opened.
    var areInherited = false
    fileprivate var areReportsHeld = false

    var isWorking: Bool { !untold.isEmpty || (!ended.isEmpty && !areReportsHeld) }

    fileprivate mutating func open(_ start: WatchedStart, for producer: Stamp) {
        close(start)
        lastNumber += 1
        let id = SendID(producer, lastNumber)
        open[start] = id
        untold.append(.opened(OpenWatch(id, start)))
    }

    fileprivate mutating func close(_ start: WatchedStart) {
        made.remove(start)
        if let id = open.removeValue(forKey: start) { untold.append(.closed(OpenWatch(id, start))) }
    }

    fileprivate mutating func closeAll() {
        for start in open.keys.sorted() { close(start) }
        ended = []
    }
}

extension Scheduler {
    /// Throws unless these watches may be added. One may replace a predecessor's, but not another of this instance,
    /// whose method would then never be called.
    ///
    /// - Parameter drafted: the watches that the running call of an entity has made, and with `nil` those it has ended.
    package func check(_ new: [SavedWatch], after drafted: [ChildID: SavedWatch?] = [:]) throws(HubError) {
        for watch in new {
            let made = watching.made.contains(watch.start) ? state.watches[watch.start] : nil
            guard let old = drafted[watch.start.child] ?? made, old.start == watch.start, old != watch else { continue }
            let why = "\(watch.start.child) has a watch with another call, to \(old.then.call.method)"
            throw HubError(.invalidConfiguration, "\(why): call unwatch first", outcome: .notExecuted)
        }
        try state.watches.checkRoom(for: new)
    }

    /// Adds a watch, or replaces the one for the same start. Call ``check(_:after:)`` first.
    package mutating func watch(_ watch: SavedWatch) {
        record(.timer(watch.timer))
        watching.open(watch.start, for: producer)
        watching.made.insert(watch.start)
        if settings.hasCopies { wantsCommit = true }
    }

    /// Ends the watches for an id, also those whose methods are already due.
    package mutating func unwatch(_ child: ChildID) {
        for watch in state.watches[child] { remove(watch) }
        for name in state.timerOrder where WatchedStart(name: name, SavedWatch.endedPrefix)?.child == child {
            cancel(timer: name)
        }
    }

    /// Handles the hub's report that a watched start has ended.
    package mutating func heard(_ watch: OpenWatch, _ end: ProcessEnd) {
        if watching.open[watch.start] == watch.id { watching.ended.append((watch, end)) }
    }

    /// Holds the reports back while the process's children end, or releases them because its stop was given up.
    package mutating func holdReports(_ areHeld: Bool) { watching.areReportsHeld = areHeld }

    /// Returns what the hub must be told when the instance ends. The watches stay in the state, for a successor.
    package mutating func closeWatches() -> [WatchChange] {
        watching.closeAll()
        return exchange(&watching.untold, with: [])
    }

    /// Opens inherited watches, and sets the timers for those that have ended.
    mutating func pollWatches(_ step: inout Step, at wall: WallTime) {
        guard watching.isWorking || watching.areInherited else { return }
        if state.isStopAsked || isOrphan { return step.watches = closeWatches() }
        if exchange(&watching.areInherited, with: false) {
            let made = watching.made
            watching.closeAll()
            for watch in state.watches.all { watching.open(watch.start, for: producer) }
            watching.made = made
        }
        if !watching.areReportsHeld { setTimersForEnded(at: wall) }
        step.watches = exchange(&watching.untold, with: [])
    }

    /// Only a few timers wait at a time, so that thousands of ends neither use up the process's timers nor hold back its
    /// calls. One that has failed no longer counts.
    private mutating func setTimersForEnded(at wall: WallTime) {
        watching.timers = watching.timers.filter { state.timers[$0]?.failures.count == 0 }
        while watching.timers.count < Limits.firingTimers, state.timers.count < Limits.timers + Limits.firingTimers,
            let (open, end) = watching.ended.popFirst()
        {
            guard watching.open[open.start] == open.id, let watch = state.watches[open.start] else { continue }
            let name = open.start.name(SavedWatch.endedPrefix)
            remove(watch)
            disown(timer: name)
            record(.timer(SavedTimer(name, watch.call(with: end), at: wall)))
            watching.timers.append(name)
        }
    }

    private mutating func remove(_ watch: SavedWatch) {
        record(.timerRemoved(watch.start.name(SavedWatch.storedPrefix)))
        watching.close(watch.start)
    }
}
