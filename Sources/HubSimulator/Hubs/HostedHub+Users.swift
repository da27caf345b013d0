// SPDX-License-Identifier: Apache-2.0

internal import HubCore
internal import HubWire

// Simulates the users and the entities of the recommended setup (entities on a shared database). The first letter of an
// id says what its entity does: `c` never ends, `e` stops itself, `v` is also stopped from outside, `x` expires, and
// `b` is only read.
//
// `world.liveness` checks response times, and `world.isSmooth` means that there was no recent fault. `isInformed` says
// whether this node's lookups reflect the members' registries.

/// A call that leaves its process's state as it was.
struct IdleCall {
    /// Its method changes the state, sets a timer and then throws. Otherwise it only reads.
    let isUndone: Bool
    /// The latest state that had answered when the call began.
    let seen: CallChecker.State
}

extension HubWorld {
    static let entities: [ChildID] =
        [("c", 6), ("e", 12), ("x", 8), ("b", 2)].flatMap { sort, count in (0..<count).map { ChildID("\(sort)\($0)") } }
        + StopChecker.stoppedFromOutside

    func someEntity(_ chance: inout SeededGenerator) -> ChildID { chance.pick(Self.entities) }

    func expiry(of child: ChildID) -> Duration? { child.begins(with: "x") ? plan.conditions.hubs.expiry : nil }
}

extension ChildID {
    func begins(with letter: Unicode.Scalar) -> Bool { rawValue.utf8.first == UInt8(ascii: letter) }
}

extension HostedHub {
    /// Whether a load balancer would send users to this node. It may take a moment to notice a node without its
    /// database.
    var isReady: Bool { isInformed && !isPartitioned && !resident.isLeaving && !hasSteppedAside && !isStoreAway }

    /// Makes this node's next user calls.
    ///
    /// - Parameter overdue: for how long the node has been paused, while requests piled up in its sockets.
    func callEntities(overdue: Duration) {
        if world.isInLoadSpike, !resident.isLeaving { return loadSpike() }
        guard !resident.isLeaving, calls.count < 64 else { return }
        probe()
        if world.plan.conditions.hubs.hasErasures { eraseOrRestore() }
        if world.plan.conditions.hubs.hasReleases { moveForNewMethod() }
        if copying.allowsTransactions { makeTransactions() }
        // A burst of calls follows a pause, or meets a node that has just started.
        let isCrowd = overdue > .seconds(1) || (servesSince == nil && world.now > LivenessChecker.startUp)
        for _ in 0..<(isCrowd ? 12 : 1) { callEntity() }
    }

    /// Simulates a deploy in which all nodes but the first have a new method. Pins an entity to a node that has the
    /// method, or at times removes all such pins, as if the deploy had ended.
    private func moveForNewMethod() {
        guard isReady, callChance.below(4) == 0, let members = view?.members else { return }
        if callChance.below(8) == 0 {
            for child in machine.temporaryPins() { pinTemporarily(child, to: nil) }
            return
        }
        let old = Seats.name(0)
        func manifest(of node: NodeName) -> ReleaseManifest {
            ReleaseManifest("", kinds: ["kind": .init(methods: node == old ? [] : ["new"], isEntity: true)])
        }
        var releases = MemberReleases(manifest(of: name), on: name)
        for member in releases.see(members) { releases.heard(manifest(of: member.name), from: member.incarnation) }
        let child = world.someEntity(&callChance)
        if case .move(let target) = releases.step(toCall: "new", of: "kind", child, on: old) {
            pinTemporarily(child, to: target)
        }
    }

    /// Makes one call of a load spike. The next follows at a fixed mean rate, without waiting for answers.
    private func loadSpike() {
        nextCalls = now.advanced(by: .nanoseconds(callChance.within(0...SimulatedPool.workInLoadSpike * 2 / 3)))
        switch callChance.below(10) {
        case 0: callEntity()
        case 1: read(ChildID("b\(seat)-\(resident.mint())"))
        case 2...4 where copying.allowsTransactions: makeTransaction()
        default: read(ChildID("b\(callChance.below(60))"))
        }
    }

    /// Once after each fault, reads this node's part of the entities and three new ones, to show that all are
    /// available.
    private func probe() {
        guard let faultsEnd = world.liveness?.faultsEnd, probedAfter < faultsEnd, world.isSmooth else { return }
        probedAfter = faultsEnd
        let own = HubWorld.entities.enumerated().filter { $0.offset % world.plan.nodes == seat }.map(\.element)
        for child in own + (0..<3).map({ _ in ChildID("b\(seat)-\(resident.mint())") }) { read(child) }
    }

    private func callEntity() {
        let child = world.someEntity(&callChance)
        if callChance.below(6) == 0 { subscribe(to: child) }
        if child.begins(with: "b") { return read(child) }
        switch callChance.below(20) {
        case ..<2: read(child)
        case ..<3: call(child, beginIdleCall(child, isUndone: true), within: Limits.callDeadline, mayStart: true)
        case ..<4: call(child, withNewKey: beginIdleCall(child, isUndone: true))
        case ..<7: call(child, world.calls.begin(child, of: self), within: Limits.callDeadline, mayStart: true)
        case ..<11 where !world.stops.keys.isEmpty:
            // Most are old enough for their entities to have stopped or expired.
            let key = callChance.pick(world.stops.keys)
            call(key.child, key.call, for: .key(attempts: 1, born: key.born), mayStart: true)
        default: call(child, withNewKey: world.calls.begin(child, of: self))
        }
    }

    func read(_ child: ChildID) {
        call(child, beginIdleCall(child, isUndone: false), within: Limits.callDeadline, mayStart: true)
    }

    func call(_ child: ChildID, withNewKey number: Int) {
        world.stops.keys.append((child, number, wall))
        call(child, number, for: .key(attempts: 1, born: wall), mayStart: true)
    }

    /// Registers a call that must not change the state, and returns its number.
    func beginIdleCall(_ child: ChildID, isUndone: Bool) -> Int {
        let number = world.calls.begin(child, of: self)
        let seen = max(world.lives.lastAnswer(of: child), world.calls.lastAnswer(of: child, on: self))
        world.idleCalls[number] = IdleCall(isUndone: isUndone, seen: seen)
        return number
    }

    /// Handles wakes that have stopped waiting for members to say what they run in a hash range that this node took
    /// over. That is a violation if all nodes were in contact, because the timeout would hide a deadlock. A node that
    /// has crashed is silent for as long as it stays a member.
    func checkSilence(of members: [NodeName]) {
        let began = world.now - Time(Limits.hashRangeRepeat * Limits.hashRangeRepeats)
        guard let contact = world.liveness?.contactFrom, contact < began else { return }
        let running = Set(world.hubs(of: id).map(\.node.incarnation))
        let living = members.filter { view?[$0].map { running.contains($0.incarnation) } ?? true }
        if !living.isEmpty { complain(.stalled, "wakes go on without the shares of \(living), and no node is silent") }
    }

    /// Checks that a user's call was answered in time, unless a fault excuses it.
    func checkLiveness(of call: OngoingCall, _ end: CallChecker.End) {
        guard let began = call.madeAt else { return }
        // A node that shuts down ends its own calls, and a stop from outside refuses those that wait for its process.
        if end != .answered, resident.isLeaving || world.stops.mayHaveStopped(call.child, since: began) { return }
        if let fault = world.liveness?.ended(callOf: began, isAnswered: end == .answered, at: world.now) {
            complain(.unserved, "call \(call.number) to \(call.child) \(fault)")
        }
    }
}

// MARK: - Entities

extension HostedHub {
    /// Runs a method that sets a timer, publishes an event and then throws. Its draft is discarded, and the checkers
    /// report it if the timer fires or a reader gets the event.
    func undoCall(in number: UInt64) {
        guard let instance = instances[number], let scheduler = instance.systemState?.writer.scheduler else { return }
        world.coverage.reach(.systemState(.undoneCall))
        let ghost = world.calls.begin(instance.id.child, of: self)
        world.calls.end(ghost, .failed(.notExecuted), on: self)
        let timer = SavedTimer("\(ghost)", SavedCall("undone", CallChecker.bytes(of: ghost)), at: wall)
        var draft = SchedulerDraft()
        try? draft.add(
            { scheduler throws(HubError) in try scheduler.schedule(timer) }, onlyAppends: false, over: scheduler)
        try? draft.add({ $0.publish(CallChecker.bytes(of: 0)) }, onlyAppends: true, over: scheduler)
    }

    /// Records that a call has reached an entity with an expiry, and renews the expiry if the method runs.
    func noteCall(in number: UInt64, runs: Bool) {
        guard let child = instances[number]?.id.child, let expiry = world.expiry(of: child) else { return }
        world.liveness?.lastCalls[child] = world.now
        if runs { change(schedulerOf: number) { $0.renew(expiry: expiry, at: wall) } }
    }

    func expire(_ number: UInt64) {
        guard let instance = instances[number], let expiry = world.expiry(of: instance.id.child),
            change(schedulerOf: number, { $0.hasExpired(after: expiry, at: wall) }) == true
        else { return }
        world.coverage.reach(.systemState(.expiry))
        // Timers and call-backs change the state without putting off the expiry.
        var called = instance.state
        while called > 0, world.once.timers.contains(world.calls.step(to: called).call) {
            called = world.calls.step(to: called).before
        }
        let skew = Time.milliseconds(4 * world.plan.conditions.wallSpread)
        if called > 0, world.now + skew < world.calls.time(of: called) + Time(expiry) {
            complain(.lost, "\(instance.id.child) expires too soon after call \(world.calls.step(to: called).call)")
        }
        world.lives.asksToStop(in: instance.state, world.calls)
        askToStop(number)
    }
}
