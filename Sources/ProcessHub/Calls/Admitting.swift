// SPDX-License-Identifier: Apache-2.0

internal import HubCore
internal import HubTransport
internal import HubWire
internal import Synchronization

// Load shedding for calls. On the host, a call passes `Admissions` before it reaches its process's mailbox: it goes on,
// waits, or is refused as overloaded. After such a refusal, the calling node briefly refuses similar calls itself,
// which costs no messages. A `Bottleneck` names what the host lacks: the processor, the store or room for wakes.
// `place` is a call's name in error messages.

extension HubError {
    init(_ bottleneck: Bottleneck, on host: NodeName, _ call: String) {
        self.init(.overloaded, "\(call) on \(host.description): \(bottleneck.reason)", outcome: .notExecuted)
    }
}

extension Instance {
    /// The admission queue for a call that arrives now. The first call after a wake has a queue of its own.
    fileprivate func takeQueue() -> AdmissionMachine.Queue {
        awaitsFirstCall.load(ordering: .relaxed) && awaitsFirstCall.exchange(false, ordering: .relaxed)
            ? .firstCalls : .calls
    }

    /// Whether a local call must pass admission: only if it has an explicit deadline or waits for a save. Other local
    /// calls never fail for being late.
    func needsAdmission(_ frame: CallFrame) -> Bool { frame.boundsLocalTurns || copies?.isSynchronous == true }

    /// The expected wait in the store's queue; zero unless the instance's replies wait for their saves.
    var storeWait: Duration { copies?.isSynchronous == true ? owner.copies?.storeWait ?? .zero : .zero }
}

extension CallServer {
    /// Submits a call from the wire to admission. A cast skips that, because a later call of its task might overtake
    /// it.
    ///
    /// - Returns: whether the call may go on at once.
    func passes(_ call: WireCall, _ mode: CallMode, at now: Instant) -> Bool {
        guard call.wantsAnswer else { return true }
        let instance = call.instance
        let verdict = admissions.arrive(call.priority, in: instance.takeQueue(), storeWait: instance.storeWait, at: now)
        {
            { self.leftAdmission(call, mode, hasPassed: $0) }
        }
        switch verdict {
        case .passes: return true
        case .waits(let number):
            call.admission.store(number, ordering: .relaxed)
            track(call)
        case .refused(let bottleneck):
            // The payload lets the caller's node pause.
            let failure = HubFailure(HubError(bottleneck, on: name, call.place))
            answer(call, .failure(.hub(failure), payload: [bottleneck.rawValue]), .none)
        }
        return false
    }

    /// Continues or fails a call from the wire that has waited for admission.
    private func leftAdmission(_ call: WireCall, _ mode: CallMode, hasPassed: Bool) {
        guard hasPassed else { return answer(call, .error(dropped(call.place, call.deadline)), .none) }
        // The connection has closed, so the caller has resent the call. That attempt may have run and left the reply
        // cache by now, so running this one could execute the call twice.
        if case .session(let session) = call.replyPath, !session.connection.isOpen {
            return answer(call, .refusal(.cancelled), .none)
        }
        goOn(call, mode, isTracked: true, at: Clock.elapsed())
    }

    func withdrawFromAdmission(_ call: WireCall) -> Bool {
        let number = call.admission.load(ordering: .relaxed)
        return number != 0 && admissions.withdraw(number)
    }

    /// Waits until a local call is admitted. A call that has waited long keeps its deadline, instead of getting a new
    /// one.
    @inline(__always)
    func untilAdmitted(_ frame: inout CallFrame, to instance: Instance, _ method: MethodPlan) async throws {
        let now = Clock.elapsed()
        let priority = CallPriority(frame.urgency, since: now, until: frame.limit ?? now.advanced(by: callDeadline))
        let passage = await admissions.wait(priority, in: instance.takeQueue(), storeWait: instance.storeWait, at: now)
        if let passage { try leftAdmission(passage, priority, &frame, place: "\(instance.id).\(method.name)") }
    }

    @inline(never)
    private func leftAdmission(
        _ passage: Admissions.Passage, _ priority: CallPriority, _ frame: inout CallFrame,
        place: @autoclosure () -> String
    ) throws {
        switch passage {
        case .passed:
            frame.leastUrgency = priority.urgency(at: Clock.elapsed())
            if frame.leastUrgency == .delayed { frame.bound(at: priority.deadline) }
        case .dropped: throw dropped(place(), priority.deadline)
        case .cancelled: throw HubError(refused: .cancelled, place(), outcome: .notExecuted)
        case .refused(let bottleneck):
            admissions.refused(priority, by: name, for: bottleneck)
            throw HubError(bottleneck, on: name, place())
        }
    }

    private func dropped(_ place: String, _ deadline: Instant) -> HubError {
        let now = Clock.elapsed()
        guard now < deadline else { return HubError(refused: .deadlinePassed, place, outcome: .notExecuted) }
        admissions.watch.refused(for: .processor, at: now)
        return HubError(.processor, on: name, place)
    }
}

extension CallSender {
    /// Refuses a new call on the calling node, if its host has just refused a similar call.
    @inline(never)
    func checkPauses(for id: ProcessID, _ method: MethodPlan, _ frame: CallFrame) throws(HubError) {
        // Only a new, ordinary call is refused. Exempt are a call that is merely recorded for a timer or a send, a call
        // to a replica, a cast, and a local call that needs no admission.
        guard frame.urgency == .new, frame.purpose?.keepsCall(to: id) != true, frame.copyTarget == nil,
            frame.castTarget?.id != id, table.instance(id)?.needsAdmission(frame) != false
        else { return }
        let now = Clock.elapsed()
        guard let target = target(id, method.kind, at: now),
            let bottleneck = admissions.refusal(
                by: target.host, deadline: frame.limit ?? now.advanced(by: callDeadline), at: now, needs: target.needs)
        else { return }
        meters.count(.refusedCall)
        throw HubError(
            bottleneck, on: target.host, "\(id.hub.description)/\(id.child.description).\(method.name.description)")
    }

    /// Makes an app's request wait while its host is overloaded (see ``WaitingRooms``), and throws if it is refused.
    func waitInRoom(for id: ProcessID, of kind: ProcessKind, age: Duration) async throws(HubError) {
        guard !admissions.rooms.isEmpty, let target = target(id, kind, at: Clock.elapsed()),
            let bottleneck = await admissions.rooms.wait(for: target.host, age: age, needs: target.needs)
        else { return }
        meters.count(.refusedCall)
        throw HubError(bottleneck, on: target.host, id.description)
    }

    private func target(_ id: ProcessID, _ kind: ProcessKind, at now: Instant) -> Destination? {
        let entry = table[id]
        let route = entry == nil ? home?.recentRoute(of: id, calledAt: now) : entry?.route
        let host = route?.node ?? (entry == nil ? home?.likelyOwner(of: id) : nil)
        return host.map { Destination(host: $0, saves: kinds.plan(of: kind)?.entity != nil, wakes: route == nil) }
    }
}

/// Where a call would probably go, and what it would need there.
private struct Destination {
    let host: NodeName
    let saves: Bool
    let wakes: Bool

    func needs(_ bottleneck: Bottleneck) -> Bool {
        switch bottleneck {
        case .processor: true
        case .store: saves
        case .wakes: wakes
        }
    }
}
