// SPDX-License-Identifier: Apache-2.0

internal import Distributed
public import HubCore
internal import Synchronization

// The API of watches. `Scheduler+Watches.swift` describes how they work.

extension HubProcess {
    /// Has one of this process's methods called once, when another process has ended.
    ///
    /// The watch names the start that is current now, so a move, a restart or a failover is no end. If the process does
    /// not run, the method is called at once, unless this node is about to start it as a declared child. The watch
    /// belongs to this process's state, like a send, and keeps it awake. A new instance's watch replaces its
    /// predecessor's, and the same instance may repeat its own. <doc:Trees> has an example.
    ///
    /// This waits for one answer from the other members, because this node's registry may be behind. To watch many
    /// processes, pass them together.
    ///
    /// - Parameters:
    ///   - process: a process of the same hub that is no entity, and has no idle time.
    ///   - then: runs now, with a stand-in for the end, which it must pass on unchanged to a method of the given
    ///     process. If that method throws, it is treated like the method of a send.
    /// - Throws: ``HubError``: ``HubError/Code/unsupportedKind`` for a process that may sleep,
    ///   ``HubError/Code/invalidConfiguration`` for one of another hub, for one that this instance watches already with
    ///   another method or other arguments, or if `then` does not pass on the end once,
    ///   ``HubError/Code/partitioned`` if no majority answers, and ``HubError/Code/overloaded`` beyond 100 000 watches.
    ///   Nothing is watched then.
    public func watch<Other: HubProcess, T>(_ process: Other, then: @Sendable (Self, ProcessEnd) async throws -> T)
        async throws
    {
        try await watch([process], then: then)
    }

    /// Watches each of several processes, or none if it throws. It waits only once for the other members.
    public func watch<Other: HubProcess, T>(_ processes: [Other], then: @Sendable (Self, ProcessEnd) async throws -> T)
        async throws
    {
        try checkMaySend("watch")
        let hub = context.hub
        let children = try processes.map { try hub.watchable($0) }
        let systemState = blockSnapshotsForCall()
        defer { systemState.release(1) }
        var watches: [SavedWatch] = []
        let token = Placeholder().token
        for start in try await hub.currentStarts(of: children) {
            var end = ProcessEnd(id: start.child, reason: .unknown)
            end.placeholder = token
            let call = try await callBack(around: token) { [end] in try await then($0, end) }
            watches.append(SavedWatch(start, then: call))
        }
        // Checked apart from the edit, which would otherwise copy all watches in each call of an entity.
        try systemState.state.withLock { state in
            let checked: Void? = try id.info?.inOpenCall { call throws(HubError) in
                try state.scheduler.check(watches, after: call.draft.watches)
                for watch in watches { call.draft.watches[watch.start.child] = watch }
            }
            if checked == nil { try state.scheduler.check(watches) }
        }
        try changeScheduler(onlyAppends: true) { [watches] in for watch in watches { $0.watch(watch) } }
    }

    /// Ends the watch of a process, if there is one. Its method is not called, even if the process has already ended.
    public func unwatch(_ process: some HubProcess) {
        guard id.info?.systemState != nil, process.id.hub.shown == id.hub.shown else { return }
        id.info?.inOpenCall { $0.draft.watches[process.id.child] = .some(nil) }
        try? changeScheduler(onlyAppends: true) { [child = process.id.child] in $0.unwatch(child) }
    }
}

extension Hub {
    /// The id of a process, unless its type or its hub rules out a watch.
    fileprivate func watchable<Other: HubProcess>(_ process: Other) throws(HubError) -> ChildID {
        try process.id.child.validate()
        if Other.self is any Entity.Type { throw HubError(watchingSleeper: process.id.child) }
        if process.id.hub.shown == id { return process.id.child }
        let why = "\(process.id) cannot be watched from hub \(id): watch it from a process of its own hub"
        throw HubError(.invalidConfiguration, why, outcome: .notExecuted)
    }

    /// Catches up with the members, and returns the starts that new watches of these children name.
    fileprivate func currentStarts(of children: [ChildID]) async throws -> [WatchedStart] {
        let end = CallFrame.current.limit ?? Clock.elapsed().advanced(by: runtime.calls.callDeadline)
        try await runtime.untilDeclared(children, atMost: Clock.elapsed().duration(to: end))
        if let child = children.first(where: { runtime.isDeclaring($0) && !runtime.isKnown($0) }) {
            throw HubError(.deadlineExceeded, "\(child) is declared, and has not started yet", outcome: .notExecuted)
        }
        let result = Promise<SearchResult>()
        guard let number = runtime.handler.searches.add({ result.fulfill($0) }) else { throw runtime.left() }
        runtime.driver.postSoon(.watches(.targetsAsked(number, children)))
        if case .unsure(let doubt) = await result.value() {
            throw runtime.isOver ? runtime.left() : HubError(unsureOf: "a watch in hub \(id)", doubt)
        }
        let starts = try children.map { child in
            guard let start = runtime.driver.inspect({ $0.registry.currentStart(of: child) }) else {
                throw HubError(watchingSleeper: child)
            }
            return start
        }
        // A process that sleeps is in no registry.
        let absent = starts.filter { $0.since == .zero }.map(\.child)
        if runtime.storage != nil, let sleeper = try await runtime.sleeping(absent).first {
            throw HubError(watchingSleeper: sleeper.child.id)
        }
        return starts
    }
}

extension HubError {
    fileprivate init(watchingSleeper child: ChildID) {
        let why = "\(child) is an entity or has an idle time, so no registry shows its end: let it send to the watcher"
        self.init(.unsupportedKind, why, outcome: .notExecuted)
    }
}

/// A watch whose process has not ended yet.
public struct PendingWatch: Hashable, Sendable {
    /// The process that is watched.
    public let id: ChildID
    /// The watcher's method that its end calls.
    public let method: MethodName

    init(_ watch: SavedWatch) {
        id = watch.start.child
        method = watch.then.call.method
    }
}
