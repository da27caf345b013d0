// SPDX-License-Identifier: Apache-2.0

internal import Distributed
internal import HubCore
internal import HubWire
internal import Synchronization

/// Checks whether this release can read stored processes, for ``Hub/checkRelease(_:cluster:isolation:progress:_:)``.
///
/// It decodes each process's arguments, state, timers, events and sends as a running hub would, using a hub that never
/// runs. Each `refusal` method returns why a value would be refused, or `nil` if it can be read.
///
/// It creates an actor only if plain decoding fails: a fresh entity may supply properties that the stored state lacks,
/// and an initializer may cancel an obsolete timer.
struct ReleaseReader {
    private let hub: HubRuntime
    private(set) var report = ReleaseReport()

    init(_ hub: HubRuntime) { self.hub = hub }

    var calls: CallDriver { hub.calls }

    mutating func check(_ entry: StoredProcesses.Entry) async {
        let child = entry.child
        var handed = HandedState?.none
        var contents = FramedStateContents?.none
        var fault = String?.none
        do {
            handed = try entry.state.get()
            contents = try handed.map { try FramedStateContents($0) }
        } catch {
            fault = (error as? HubStorage.Fault)?.description ?? UnreadableState.reason(error)
        }
        if contents?.hasDifferences == true { report.withDifferences += 1 }
        let systemState = contents?.systemState ?? SystemState()
        // Check the sends first: they are delivered even if their sender has stopped or is skipped below.
        for send in systemState.allSends where send.abandoned == nil { check(send, of: child.id) }
        // Nothing more is checked for the library's own processes, if they are readable, or for a process that has
        // stopped.
        if child.kind.isSystem && fault == nil || systemState.hasStopEntry { return }
        guard !hub.ignoredKinds.contains(child.kind) else { return report.skipped += 1 }
        guard fault == nil, hub.kinds.contains(child.kind), let plan = calls.kinds.plan(of: child.kind) else {
            return report.add(.process, of: child.kind, in: child.id, refused: fault ?? Self.lacks(child.kind))
        }
        report.add(.process, of: child.kind, in: child.id, refused: await refusal(of: child, contents, plan))
        await checkTimers(in: systemState, set: handed?.initialTimers ?? [], of: child, plan)
        if let type = plan.type as? any Publishing.Type { checkEvents(systemState.events, of: child, type) }
    }

    private static func lacks(_ kind: ProcessKind) -> String { "this release lacks the kind: \(kind.fixForOrphans)" }

    /// Runs the process's initializer, to get an actor that the hub does not know and that receives no calls.
    func make(_ child: Child, _ plan: KindPlan) async throws -> (
        actor: any DistributedActor, info: InstanceInfo
    ) {
        guard let type = plan.type as? any HubProcess.Type else {
            throw HubError(.unknownKind, "", outcome: .notExecuted)
        }
        let made = await calls.deadlines.within(type.startDeadline) { [hub] in
            try await hub.instances.makeUnattached(type, plan, from: child, in: hub.id)
        }
        let late = HubError(.startFailed, "its initializer did not return in time", outcome: .notExecuted)
        return try (made ?? .failure(late)).get()
    }
}

// MARK: - Processes

extension ReleaseReader {
    private func refusal(of child: Child, _ contents: FramedStateContents?, _ plan: KindPlan) async -> String? {
        if let why = refusal(ofArguments: child, plan) { return why }
        guard let contents else { return nil }
        guard let type = plan.type as? any Handover.Type else {
            return "its state would be lost, because the kind does not conform to Handover"
        }
        do {
            try await read(contents, of: child, as: type, plan)
            return nil
        } catch {
            return UnreadableState.reason(error)
        }
    }

    private func refusal(ofArguments child: Child, _ plan: KindPlan) -> String? {
        func decode<P: HubProcess>(_: P.Type) throws {
            _ = try calls.codec.decode(P.Arguments.self, from: child.arguments)
        }
        do {
            if let type = plan.type as? any HubProcess.Type { try decode(type) }
            return nil
        } catch {
            return "its arguments do not fit: \(Self.text(of: error))"
        }
    }

    /// Decodes the state and its journal of changes, and throws if this release cannot.
    private func read<P: Handover>(_ contents: FramedStateContents, of child: Child, as _: P.Type, _ plan: KindPlan)
        async throws
    {
        let codec = calls.stateCodec
        let releases = hub.environment.releases
        func readJournal<J: Journaled>(_: J.Type) throws {
            _ = try J.decode(changes: contents.changes, isWhole: true, with: codec)
        }
        if !contents.changes.isEmpty { try readJournal(P.journaled) }
        guard let state = contents.state else { return }
        guard plan.entity != nil else { return _ = try P.decode(state, isWhole: true, with: codec) }
        if state.bytes == HandedState.blankBytes { return }
        do {
            // `grow` decodes an entity's state, and fills in the properties that it lacks from a fresh state.
            _ = try P.grow(state, to: nil, after: releases, with: codec)
        } catch {
            let fresh = (try await make(child, plan).actor as? P)?.freshState
            _ = try P.grow(state, to: fresh, after: releases, with: codec)
        }
    }

    private mutating func checkEvents<P: Publishing>(_ events: EventLog, of child: Child, _: P.Type) {
        // Skip the markers for an event that could not be published (empty), and for an edit.
        for index in 0..<events.count where ![[], StateEdit.event].contains(events[index].bytes) {
            var why: String?
            do { _ = try calls.codec.decode(P.Event.self, from: events[index].bytes) } catch {
                why = Self.text(of: error)
            }
            report.add(.event, of: child.kind, in: child.id, refused: why)
        }
    }

    private static func text(of error: any Error) -> String {
        "\(error)" + ((error as? ValueError)?.reason == .missingKey ? ": make that optional, or its type Growing" : "")
    }
}

// MARK: - Timers and sends

extension ReleaseReader {
    /// Checks that the methods of the process's timers and watches, and the call-backs of its sends, still take the
    /// saved arguments.
    ///
    /// - Parameter initial: the timers that earlier initializers have set.
    private mutating func checkTimers(
        in systemState: SystemState, set initial: [String], of child: Child, _ plan: KindPlan
    )
        async
    {
        let timers = systemState.allTimers.filter { !$0.isOfLibrary }
        var reasons = timers.map { refusal(of: $0.call, plan) }
        // The initializer may cancel or replace a timer that is refused. Run it, and check the timers that then remain.
        if reasons.contains(where: { $0 != nil }), let cell = try? await make(child, plan).info.systemState {
            var scheduler = cell.state.withLock { $0.scheduler }
            scheduler.adopt(systemState, initialTimers: initial)
            _ = scheduler.begin(since: nil, at: calls.wall)
            reasons = timers.map { scheduler.state.timers[$0.name].flatMap { refusal(of: $0.call, plan) } }
        }
        reasons += systemState.allSends.compactMap(\.then).map { refusal(of: $0.sample, plan) }
        reasons += systemState.watches.all.map { refusal(of: $0.timer.call, plan) }
        for reason in reasons { report.add(.timer, of: child.kind, in: child.id, refused: reason) }
    }

    /// Checks that the receiver of a send, or the activity that it runs, can decode the call. `holder` is the process
    /// whose state contains the send.
    private mutating func check(_ send: SavedSend, of holder: ChildID) {
        let kind = send.receiver.kind
        if kind.isSystem { return }
        if send.isActivity {
            let name = ProcessKind(send.call.method.rawValue)
            return report.add(.send, of: name, in: send.sender ?? holder, refused: refusal(ofActivity: send.call))
        }
        let isKnown = hub.kinds.contains(kind)
        guard !hub.ignoredKinds.contains(kind), isKnown || send.receiver.hub == hub.id else {
            return report.skipped += 1
        }
        var why: String? = Self.lacks(kind)
        if isKnown, let plan = calls.kinds.plan(of: kind) {
            why = refusal(of: send.call, plan) ?? send.start.flatMap { refusal(ofArguments: $0, plan) }
        }
        report.add(.send, of: kind, in: send.sender ?? holder, refused: why)
    }

    private func refusal(ofActivity call: SavedCall) -> String? {
        guard let plan = hub.handler.systemStates.activities.plans[call.method] else {
            return "the hub has no such activity"
        }
        do {
            _ = try plan.decode(call, calls.codec)
            return nil
        } catch {
            return "the activity: \(Self.text(of: error))"
        }
    }

    private func refusal(of call: SavedCall, _ plan: KindPlan) -> String? {
        guard let method = plan.methods[call.method] else { return "the kind has no method \(call.method)" }
        guard let parameters = method.signature?.parameters else { return nil }
        guard var header = CallArray.header(of: call.arguments), header.count == parameters.count else {
            return "\(call.method) takes another number of arguments"
        }
        do {
            for case let type as any Decodable.Type in parameters {
                _ = try calls.codec.decodePrefix(type, from: call.arguments, at: &header.offset)
            }
            return nil
        } catch {
            return "an argument of \(call.method): \(Self.text(of: error))"
        }
    }
}
