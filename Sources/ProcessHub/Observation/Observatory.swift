// SPDX-License-Identifier: Apache-2.0

internal import HubCore
internal import Synchronization

/// What a node remembers for its operators: events, failures, dead members and busy processes.
///
/// The `note` methods are given what the hubs and the membership protocol report, and keep the part that the dashboard
/// shows. Times are milliseconds since 1970 unless they are named otherwise.
final class Observatory: Sendable {
    struct Failure {
        let error: String
        let time: Int64
    }

    struct Memory {
        var events = RecentEvents()
        var failures: [ProcessID: Failure] = [:]
        /// Why the last start of a process failed, if this release cannot read its state or its arguments.
        var unreadable: [ProcessID: String] = [:]
        var dead: [NodeName: DeadNode] = [:]
        /// When this node started with its *release*, its version of the application.
        var ownStart: ReleaseStart?
        var otherStarts: [ReleaseStart] = []
        /// How many processes have moved away or failed over to here since the node last measured its load.
        var moves = 0
        var bulkWork: [BulkWork] = []
        var badRequests: [BadRequest] = []
    }

    /// A turn that is being timed. Only some turns are timed.
    struct Timing {
        /// Nanoseconds on the continuous clock.
        let began: Int64
        /// How many turns this one stands for in the statistics.
        let weight: Int
    }

    let name: NodeName
    let memory = Mutex(Memory())
    /// The timers and outgoing calls that keep failing. This lock may be taken while a `SystemStateCell`'s lock is
    /// held.
    let failingWork = Mutex(FailingWorkTable())
    let methods = Mutex(MethodTable())
    let endpoints = Mutex<[EndpointMeter]>([])
    let loads = Mutex(LoadTable(at: Clock.elapsedNanoseconds()))

    init(of name: NodeName) { self.name = name }

    static var now: Int64 { Clock.wallNanoseconds() / 1_000_000 }
}

// MARK: - Turns

extension Observatory {
    /// Starts to time a turn, and counts it as `weight` calls.
    @inline(never)
    func begin(_ instance: Instance, weight: Int) -> Timing {
        loads.withLock { $0.add(calls: weight, to: instance.id) }
        return Timing(began: Clock.elapsedNanoseconds(), weight: weight)
    }

    /// Records the duration of a turn that `begin` has started to time.
    @inline(never)
    func end(_ timing: Timing, on meter: CallMeter, of instance: Instance) {
        let time = Clock.elapsedNanoseconds() &- timing.began
        meter.record(time, weight: timing.weight)
        loads.withLock { $0.add(nanoseconds: time &* Int64(timing.weight), to: instance.id) }
    }
}

// MARK: - Processes

extension Observatory {
    /// Records a hub's event, such as a start, failure or move of a process.
    func note(_ note: HubNote, in hub: HubID) {
        switch note {
        case .activated(let instance, _, let cause): activated(instance.child, in: hub, by: cause)
        case .deactivated(let instance, .failed(let error)):
            self.note(nil, of: instance.child, in: hub)
            failed(instance.child, in: hub, error)
        case .deactivated(let instance, _): add(.ended, instance.child, in: hub)
        case .gaveUp(let child, _): add(.gaveUp, child, in: hub)
        case .childMoved(let child, let source, let target) where source == name:
            add(.moved, child, in: hub, target.rawValue) { $0.moves += 1 }
        case .moveFailed(let child, let target, let why): add(.notMoved, child, in: hub, "\(target): \(why.text)")
        case .conflictResolved(let child, _, _): add(.duplicated, child, in: hub)
        case .quorumChanged(let hasQuorum, let members, let size):
            add(hasQuorum ? .reunited : .partitioned, nil, in: hub, "\(members) of \(size) members")
        case .traps(.trapped(let trap)): add(.trapped, trap, in: hub, trap.site.name)
        case .traps(.quarantined(let penalty)): add(.quarantined, penalty.last, in: hub, penalty.reason)
        default: break
        }
    }

    /// Records a failed start of a process, and ignores all other reports.
    func note(_ report: InstanceReport, in hub: HubID) {
        guard case .failed(let instance, let fault) = report else { return }
        note(fault.unreadable, of: instance.child, in: hub)
        switch fault {
        case .initializerThrew(let text):
            failed(
                instance.child, in: hub, fault.trap?.reason ?? "it could not start: \(fault.refusal?.reason ?? text)")
        case .undecodableArguments(let text): failed(instance.child, in: hub, "its arguments do not fit: \(text)")
        case .timedOut: failed(instance.child, in: hub, "its initializer did not return in time")
        case .unknownKind, .nodeLeaves: break
        }
    }

    /// Records why this node cannot read a process's state; `nil` clears the entry after a successful read.
    func note(unreadable id: ProcessID, _ why: String?) {
        let text = why.map { "on \(name), \($0)" }
        failingWork.withLock { [now = Self.now] in $0.note(unreadable: id, text, at: now) }
    }

    /// Copies a process's failing timers and outgoing calls into `failingWork`, from the *system state* in which the
    /// library records them. It holds that state's lock meanwhile, so that an older result cannot overwrite a newer
    /// one.
    func noteFailures(in systemState: SystemStateCell, of id: ProcessID, at wall: WallTime) {
        systemState.state.withLock { state in
            guard state.scheduler.state.hasFailures else { return failingWork.withLock { $0.remove(id) } }
            let entry = FailingWorkTable.Entry(id, state.scheduler.state, at: wall)
            failingWork.withLock { $0.update(entry) }
        }
    }

    /// Adds a step to the work of this name, or begins the work anew if it has ended.
    func note(step: BulkWork) {
        var work = step
        work.time = Self.now
        memory.withLock { [work] memory in
            var work = work
            var all = memory.bulkWork.filter { work.time - $0.time < ObservationLimits.bulkMilliseconds }
            if let index = all.firstIndex(where: { $0.hub == work.hub && $0.name == work.name }),
                case let last = all.remove(at: index), !last.hasEnded
            {
                work.done += last.done
                work.failed += last.failed
            }
            memory.bulkWork = all.suffix(ObservationLimits.ranked - 1) + [work]
        }
    }

    func note(_ request: BadRequest) {
        memory.withLock { $0.badRequests = BadRequest.latest(Self.recent($0.badRequests) + [request]) }
    }

    var badRequests: [BadRequest] { Self.recent(memory.withLock(\.badRequests)) }

    private static func recent(_ requests: [BadRequest]) -> [BadRequest] {
        requests.filter { now - $0.time < ObservationLimits.badRequestMilliseconds }
    }

    var bulkWork: [BulkWork] {
        memory.withLock(\.bulkWork).filter { Self.now - $0.time < ObservationLimits.bulkMilliseconds }
    }

    /// Records that an operator has edited a process's state.
    func noteEdit(of child: ChildID, in hub: HubID, by token: String?) { add(.edited, child, in: hub, token) }

    /// Records why a start failed on data that this release cannot read; `nil` clears the reason.
    private func note(_ unreadable: String?, of child: ChildID, in hub: HubID) {
        memory.withLock { memory in
            // Clearing the full table is harmless: a process that keeps failing is added again.
            if memory.unreadable.count >= Limits.unreadableStates { memory.unreadable = [:] }
            memory.unreadable[ProcessID(hub: hub, child: child)] = unreadable
        }
    }

    private func activated(_ child: ChildID, in hub: HubID, by cause: ActivationCause) {
        switch cause {
        case .start:
            // This is a new process, so forget the failure of an earlier one with the same id.
            add(.started, child, in: hub) { memory in
                if !memory.failures.isEmpty { memory.failures[ProcessID(hub: hub, child: child)] = nil }
            }
        case .restart: add(.restarted, child, in: hub)
        case .failover: add(.recovered, child, in: hub) { $0.moves += 1 }
        case .move: break
        }
    }

    private func failed(_ child: ChildID, in hub: HubID, _ error: String) {
        let failure = Failure(error: error.capped(bytes: ObservationLimits.errorBytes), time: Self.now)
        add(.failed, child, in: hub, failure.error) { memory in
            if memory.failures.count >= ObservationLimits.failures {
                let newer = memory.failures.sorted { $0.value.time > $1.value.time }.prefix(memory.failures.count / 2)
                memory.failures = Dictionary(uniqueKeysWithValues: newer.map { ($0.key, $0.value) })
            }
            memory.failures[ProcessID(hub: hub, child: child)] = failure
        }
    }

    private func add(
        _ sort: PastEvent.Sort, _ child: ChildID?, in hub: HubID, _ detail: String? = nil,
        change: (inout Memory) -> Void = { _ in }
    ) {
        if child?.isSystem == true, sort != .failed { return }
        let event = PastEvent(
            sort: sort.rawValue, time: Self.now, node: name.rawValue, hub: hub.rawValue, id: child?.rawValue,
            detail: detail?.capped(bytes: ObservationLimits.errorBytes))
        memory.withLock { memory in
            memory.events.add(event, as: sort)
            change(&memory)
        }
    }

    private func add(_ sort: PastEvent.Sort, _ trap: Trap, in hub: HubID, _ detail: String) {
        let event = PastEvent(
            sort: sort.rawValue, time: Self.now, node: trap.node.rawValue, hub: hub.rawValue, id: trap.child.rawValue,
            detail: detail, key: "\(sort) \(trap.stamp)")
        memory.withLock { $0.events.add(event, as: sort) }
    }
}

// MARK: - Members

extension Observatory {
    /// Records that a node has joined, left or died.
    func note(_ note: MembershipNote) {
        switch note {
        case .joined(let node, let incarnation): add(.joined, node, incarnation)
        case .wentAway(let node, let incarnation): add(.left, node, incarnation)
        case .died(let node, let incarnation, let cause):
            add(.died, node, incarnation, cause.words, isMissed: cause == .silence || cause == .processEnded)
        default: break
        }
    }

    /// Records a membership event.
    ///
    /// - Parameter isMissed: whether the node died without being replaced, and so goes on the list of dead nodes.
    private func add(
        _ sort: PastEvent.Sort, _ node: NodeName, _ incarnation: Incarnation, _ why: String? = nil,
        isMissed: Bool = false
    ) {
        let event = PastEvent(
            sort: sort.rawValue, time: Self.now, node: node.rawValue, detail: why, key: "\(sort) \(node) \(incarnation)"
        )
        memory.withLock { memory in
            memory.events.add(event, as: sort)
            if sort == .joined { memory.dead[node] = nil }
            guard isMissed, let why else { return }
            if memory.dead.count >= ObservationLimits.deadNodes,
                let oldest = memory.dead.min(by: { $0.value.time < $1.value.time })
            {
                memory.dead[oldest.key] = nil
            }
            memory.dead[node] = DeadNode(name: node.rawValue, incarnation: "\(incarnation)", time: event.time, why: why)
        }
    }
}

// MARK: - Releases

extension Observatory {
    /// When releases started on nodes. Members pass these on with their samples, because a deploy replaces all nodes
    /// that saw it begin.
    var releases: [ReleaseStart] { memory.withLock { $0.otherStarts + [$0.ownStart].compactMap(\.self) } }

    func noteStart(of release: String) {
        memory.withLock { $0.ownStart = ReleaseStart(release: release, node: name.rawValue, time: Self.now) }
    }

    /// Merges the release starts that another member has passed on into those known here.
    func learn(_ releases: [ReleaseStart]) {
        memory.withLock { memory in
            let known = memory.otherStarts + [memory.ownStart].compactMap(\.self)
            memory.otherStarts = ReleaseStart.changes(among: known + releases)
        }
    }
}
