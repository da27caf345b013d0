// SPDX-License-Identifier: Apache-2.0

internal import HubCore
internal import HubTransport
internal import HubWire
internal import Synchronization

extension Records {
    func heir(of child: ChildID) -> Clerk? {
        guard !child.isClerk, keepsStates, allKnowClerks else { return nil }
        var start = Child(Heir.self, id: child.heir, child.rawValue)
        if hasStore { start.idle = Limits.heirIdle }
        return Clerk(start, of: hub, for: child)
    }

    var mayStartHeirs: Bool { callbacks?.takesChildren() == true }

    func isStopAnnounced(of child: ChildID) -> Bool { announced.withLock { $0.contains(child) } }

    func endStop(_ stop: UInt64) {
        for child in announced.withLock({ $0.end(stop) }) { instance(of: child)?.info.record?.proceed() }
    }

    func deadLetters(for child: ChildID) -> Clerk {
        var start = Child(DeadLetterBox.self, id: .deadLetters, NoArguments())
        if hasStore { start.idle = Limits.deadLettersIdle }
        return Clerk(start, of: hub, for: child)
    }

    /// Whether no member runs a release without clerks.
    var allKnowClerks: Bool { callbacks != nil && members(without: .clerks).isEmpty }

    /// The members whose releases lack a feature.
    func members(without feature: Features) -> [NodeName] {
        let switchboard = calls.switchboard
        return callbacks?.members().filter { switchboard?.connection(to: $0)?.features.contains(feature) == false } ?? []
    }

    private var hasStore: Bool { callbacks?.durability.storage != nil }
    private var keepsStates: Bool { hasStore || callbacks?.durability.settings.hasReplicas == true }

    /// No interceptor sees the call.
    func call(_ call: KeptCall, of clerk: Clerk, starts: Bool = true, by end: Instant) async throws -> [UInt8] {
        var (id, frame) = (ProcessID(hub: hub, child: clerk.start.id), CallFrame())
        if starts { id = ProcessID(id, origin: ChildOrigin(clerk.start)) }
        frame.bound(at: end)
        let method = calls.sender.method(call.method, of: clerk.start.kind)
        return try await calls.sender.callRemotely(id, method, call.arguments, frame)
    }

    /// The record that replicas or stores have of a process, whether it runs or not.
    func savedRecord(of child: ChildID, within time: Duration) async throws(HubError) -> LibraryState {
        guard let copy = try await savedCopy(of: child, within: time) else { return LibraryState() }
        do { return try RecordContents(copy.state).library } catch {
            throw HubError(.notStored, "\(child) cannot be read: \(error)", outcome: .unknown)
        }
    }

    func savedCopy(of child: ChildID, within time: Duration) async throws(HubError) -> FoundCopy? {
        guard keepsStates, let durability = callbacks?.durability else { return nil }
        switch await calls.deadlines.within(time, { await durability.find { .lookupAsked($0, child) } }) {
        case .success(.found(let copy))?: return copy
        case .success(.unreachable(let why))?:
            throw HubError(.notStored, "\(child) cannot be read: \(why)", outcome: .unknown)
        default: throw HubError(.deadlineExceeded, "\(child) was not read in time", outcome: .unknown)
        }
    }

    func estate(of child: ChildID, by end: Instant?) async throws(HubError) -> LibraryState {
        try await savedRecord(
            of: child.heir, within: end.map { Clock.elapsed().duration(to: $0) } ?? calls.callDeadline)
    }

    func inherit(into record: ProcessRecord, of instance: Instance, by end: Instant?) async throws(HubError) {
        var memory: [RecordChange] = []
        if !instance.child.isClerk, let flow = instance.copies, let keeper = instance.owner.copies {
            // Without a store, the members that knew of the stop may all have been replaced.
            let isListed = calls.table[ProcessID(hub: hub, child: instance.child.heir)] != nil
            guard let followsStop = isListed ? true : await keeper.followsStop(flow) else {
                throw HubError(.notStored, "\(instance.id): its copies do not answer", outcome: .unknown)
            }
            if followsStop { memory = try await estate(of: instance.child, by: end).memory(withKeys: true, at: wall) }
        }
        let wall = wall
        record.state.withLock { $0.agenda.inherit(memory, at: wall) }
    }

    /// Has these processes pass on what they owe, and waits a moment for that.
    func expectStop(of children: [ChildID], _ request: UInt64) async -> RecordMessage {
        var (absent, open) = ([ChildID](), [(child: ChildID, record: ProcessRecord)]())
        for child in children {
            guard let instance = instance(of: child), instance.husk == nil, !instance.isEnding,
                isStopAnnounced(of: child)
            else {
                absent.append(child)
                continue
            }
            guard instance.copies?.hasState == true, let heir = heir(of: child) else { continue }
            let record = calls.server.record(of: instance.info, instance.kind)
            let wall = wall
            record.change { state in
                state.agenda.expectStop(heir: heir, at: Clock.elapsed())
                state.agenda.passOnDebts(at: Clock.elapsed(), wall: wall, isInTurn: false)
            }
            open.append((child, record))
        }
        let end = Clock.elapsed().advanced(by: Limits.pauseLimit / 10)
        func owes(_ record: ProcessRecord) -> Bool { record.state.withLock { !$0.agenda.owesNothing } }
        for (_, record) in open where owes(record) && Clock.elapsed() < end {
            let settled = Latch()
            state.withLock { $0.settling[ObjectIdentifier(record)] = settled }
            if owes(record) { _ = await settled.wait(atMost: Clock.elapsed().duration(to: end)) }
            state.withLock { $0.settling[ObjectIdentifier(record)] = nil }
        }
        return .owing(request: request, open.filter { owes($0.record) }.map(\.child), absent: absent)
    }
}
