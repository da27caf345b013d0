// SPDX-License-Identifier: Apache-2.0

internal import HubCore
internal import HubWire

// Simulates watches. Users start, stop and move a few *targets*, whose ids begin with `w` and are used again. Some
// targets stop themselves, and some give up. A node finds out which start a watch would name, and a method of any
// process then watches that start, often on another node and after it has ended.

/// Checks that each watch fires exactly once: never twice, never while its start goes on, and always after its end.
///
/// The method of a watch is a call of the ``CallChecker``, and the ``OnceChecker`` notices if it runs twice.
struct WatchChecker {
    struct Watch {
        let watcher: ChildID
        let start: WatchedStart
        /// The increment that has made it, and those that have ended it. Each counts if its history survives.
        let increment: CallChecker.State
        var unwatches: [CallChecker.State] = []
    }

    var chance: SeededGenerator
    /// The starts that nodes have found lately. A process can watch only those of its own hub.
    var found: [HubID: [WatchedStart]] = [:]
    /// By the numbers of their calls.
    var all: [Int: Watch] = [:]
    /// The reason that each increment was called with.
    var reasons: [CallChecker.State: ProcessEnd.Reason] = [:]
    /// The targets that have given up at some time.
    var gaveUp: Set<ChildID> = []

    /// Judges the watches whose watchers and targets are at rest.
    func check(_ states: [ChildID: CallChecker.State], isQuiet: (ChildID) -> Bool, on hub: HostedHub) {
        let calls = hub.world.calls
        for (call, watch) in all.sorted(by: { $0.key < $1.key }) where isQuiet(watch.start.child) {
            guard let state = states[watch.watcher], calls.contains(state, watch.increment) else { continue }
            let unwatch = watch.unwatches.first { calls.contains(state, $0) }
            if let fault = fault(of: watch, firedAt: calls.increment(of: call, in: state), unwatch, hub) {
                return hub.complain(.watch, "watch \(call) of \(watch.start.child) by \(watch.watcher) \(fault)")
            }
        }
    }

    private func fault(of watch: Watch, firedAt: CallChecker.State, _ unwatch: CallChecker.State?, _ hub: HostedHub)
        -> String?
    {
        let child = watch.start.child
        let goesOn = hub.rows[child] != nil && hub.machine.registry.currentStart(of: child)?.since == watch.start.since
        guard let reason = reasons[firedAt] else {
            let hasEnded = !goesOn || hub.failedHosts[child]?.stage == .gaveUp
            return hasEnded && unwatch == nil ? "never fired" : nil
        }
        if firedAt > unwatch ?? .max { return "fired after it was ended" }
        if reason == .gaveUp { return gaveUp.contains(child) ? nil : "says that it gave up, which it never did" }
        return goesOn ? "says \(reason.rawValue), and that start goes on" : nil
    }
}

extension HostedHub {
    /// Makes one random request that concerns a target, and schedules the next.
    func useTargets() {
        guard !world.isClosing, !isLeaving else { return }
        later(.resumes { $0.useTargets() }, after: world.watches.chance.within(0...(.milliseconds(1_200))))
        guard isInformed else { return }
        let child = ChildID("w\(world.watches.chance.below(6))")
        let deadline = Duration.nanoseconds(HubConditions.longestDeadline)
        switch world.watches.chance.below(8) {
        case 0...2:
            let kind = world.watches.chance.pick([Behaviour.rare, .rare, .tired, .exit, .crash]).kind
            if rows[child] == nil { start([Child(id: child, kind: kind)], StartOptions(deadline: deadline)) }
        case 3: stop([child], StopOptions(deadline: deadline))
        case 4: move(child, to: nodeName(at: world.watches.chance.index(below: world.plan.nodes)), deadline: deadline)
        default: findStart(of: child)
        }
    }

    /// Asks which start a watch of the child names, and checks that it is no older than one that was acknowledged.
    private func findStart(of child: ChildID) {
        let number = resident.mint()
        let key = HubChild(hub: id, child: child)
        let known = world.desiredEntries[key]?.running?.version.since
        watchQuestions[number] = { hub in
            guard let start = hub.machine.registry.currentStart(of: child) else { return }
            if let known, start.since < known, hub.world.desiredEntries[key]?.running?.version.since == known {
                hub.complain(.watch, "a new watch of \(child) misses its start")
            }
            hub.world.watches.found[hub.id] = hub.world.watches.found[hub.id, default: []].suffix(3) + [start]
        }
        post(.watches(.targetsAsked(number, [child])))
    }

    /// At random, makes the running method watch a start, or end its watches of an id.
    func mayWatch(in number: UInt64) {
        guard let instance = instances[number], let saved = instance.systemState?.writer.scheduler.state,
            case let watcher = instance.id.child, !world.mayBeStopped(watcher), let found = world.watches.found[id],
            world.watches.chance.below(3) == 0
        else { return }
        let start = world.watches.chance.pick(found)
        if world.watches.chance.below(8) == 0 {
            for (call, watch) in world.watches.all where watch.watcher == watcher && watch.start.child == start.child {
                world.watches.all[call]?.unwatches.append(instance.state)
            }
            change(schedulerOf: number) { $0.unwatch(start.child) }
            return
        }
        // A second watch of one start would replace the first.
        let isDue = saved.allTimers.contains {
            world.watches.all[CallChecker.state(in: $0.call.arguments)]?.start == start
        }
        guard saved.watches[start] == nil, !isDue else { return }
        let call = world.calls.begin(watcher, of: self)
        world.watches.all[call] = WatchChecker.Watch(watcher: watcher, start: start, increment: instance.state)
        world.note(call: call, self, "waits in state \(instance.state) of \(watcher) for the end of \(start)")
        let then = CallBack(SavedCall("ended", CallChecker.bytes(of: call)), answerAt: .max)
        change(schedulerOf: number) { $0.watch(SavedWatch(start, then: then)) }
    }

    /// Records the reason with which the method of a watch has just run.
    func noteEnd(_ call: SavedCall, in number: UInt64) {
        guard let state = instances[number]?.state else { return }
        // The call's number and the head of the text come first.
        world.watches.reasons[state] = ProcessEnd.Reason(
            rawValue: String(decoding: call.arguments.dropFirst(9), as: UTF8.self))
    }

    func heard(_ watch: OpenWatch, _ end: ProcessEnd) {
        world.recorder?.fired(watch, on: self)
        let watcher = instances.first { $0.value.systemState?.writer.scheduler.producer == watch.id.producer }
        guard let number = watcher?.key else { return }
        change(schedulerOf: number) { $0.heard(watch, end) }
        wakeScheduler(number, after: 0)
    }

    func pass(_ changes: [WatchChange]?) {
        if let changes, !changes.isEmpty { post(.watches(.changed(changes))) }
    }
}
