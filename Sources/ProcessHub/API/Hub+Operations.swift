// SPDX-License-Identifier: Apache-2.0

public import HubCore

// Starts, stops, moves, restarts and updates a hub's processes. A child is desired from its start until its stop, and
// the hub keeps it running for that long. `HubRuntime+Operations.swift` passes each request to the hub's state machine,
// and an `OperationTracker` collects the outcome.

extension Hub {
    /// Starts one child and waits until it runs.
    ///
    /// ```swift
    /// let counter = try await hub.start(Counter.self, id: "c-1", .init(start: 5), tags: ["billing"])
    /// ```
    ///
    /// The hub's distribution chooses the member that runs the child. The child stays desired: if its node fails, it
    /// restarts elsewhere. Lookups on this node show it once this method returns. Cancelling the task cancels neither
    /// the wait nor the start.
    ///
    /// - Returns: a reference to the process.
    /// - Throws: ``HubError``, whose outcome says whether the child may still have started:
    ///   ``HubError/Code/alreadyStarted``, ``HubError/Code/startFailed`` if its initializer threw or took too long,
    ///   ``HubError/Code/unknownKind`` if no eligible member runs its kind, ``HubError/Code/deadlineExceeded``, and
    ///   others.
    @discardableResult
    public func start<P: HubProcess>(
        _ type: P.Type, id: ChildID, _ arguments: P.Arguments, parent: ChildID? = nil,
        requires: [String: String] = [:], cost: Int = 1, metadata: [String: MetadataValue] = [:],
        tags: Set<String> = [], restart: RestartPolicy = .permanent, options: StartOptions = StartOptions()
    ) async throws(HubError) -> P {
        let child = Child(
            type, id: id, arguments, parent: parent, requires: requires, cost: cost, metadata: metadata, tags: tags,
            restart: restart)
        let tracker = runtime.start([child], options)
        _ = try await outcome(of: tracker).started(resolver).get()
        return try process(id, as: type)
    }

    /// Starts one child that needs no arguments and waits until it runs. See the form with arguments.
    @discardableResult
    public func start<P: HubProcess>(
        _ type: P.Type, id: ChildID, parent: ChildID? = nil, requires: [String: String] = [:], cost: Int = 1,
        metadata: [String: MetadataValue] = [:], tags: Set<String> = [],
        restart: RestartPolicy = .permanent, options: StartOptions = StartOptions()
    ) async throws(HubError) -> P where P.Arguments == NoArguments {
        try await start(
            type, id: id, NoArguments(), parent: parent, requires: requires, cost: cost, metadata: metadata, tags: tags,
            restart: restart, options: options)
    }

    /// Starts any number of children and returns immediately.
    ///
    /// A child that exceeds a limit or repeats an id in the request is rejected, and the others still start. With
    /// ``StartOptions/FailurePolicy/rollBack``, none starts in that case.
    ///
    /// - Returns: the operation, which may be awaited once, many times or never.
    @discardableResult
    public func start(_ children: [Child], options: StartOptions = StartOptions()) -> StartOperation {
        StartOperation(tracker: runtime.start(children, options), hub: self)
    }

    /// Stops one child and its descendants, which end before it, and waits until they are stopped.
    ///
    /// The instance ends wherever it runs, and only a new start brings the child back. Cancelling the task cancels
    /// neither the wait nor the stop. A process may stop itself: this method returns, and the process ends after the
    /// calling method returns. The calls in its outbox are still delivered: see <doc:Sends>. The entity of a
    /// declared backfill is halted instead, as by ``halt(backfill:)``.
    ///
    /// - Throws: ``HubError``: ``HubError/Code/unknownProcess`` if no such child is desired,
    ///   ``HubError/Code/notStored`` or ``HubError/Code/deadlineExceeded`` at the deadline, and others.
    public func stop(_ id: ChildID, options: StopOptions = StopOptions()) async throws(HubError) {
        if let name = id.backfillName { return try await haltInsteadOfStop(backfill: name) }
        _ = try await stop([id], options: options).result.get()
    }

    /// Stops any number of children and returns immediately.
    ///
    /// - Returns: the operation, which may be awaited once, many times or never.
    @discardableResult
    public func stop(_ ids: [ChildID], options: StopOptions = StopOptions()) -> StopOperation {
        var replicas: [ChildID: [NodeName]] = [:]
        if runtime.mayHaveSeveralActive { for id in ids { replicas[id] = knownChild(id)?.others.map(\.node) } }
        return StopOperation(tracker: runtime.stop(ids, options, keepsBackfills: true), hub: self, replicas: replicas)
    }

    /// Moves a child to another member and waits until it runs there. A ``Handover`` process keeps its state.
    ///
    /// The move is transparent to callers. The child is pinned to that member, overriding the hub's distribution and
    /// ``rebalance(dryRun:deadline:)``, until the member leaves.
    ///
    /// - Parameters:
    ///   - id: the child to move.
    ///   - node: the member to move it to.
    ///   - deadline: for the whole operation.
    /// - Throws: ``HubError``: ``HubError/Code/unknownProcess`` if no such child is desired,
    ///   ``HubError/Code/invalidConfiguration`` if no member of this name takes children of its kind, and
    ///   ``HubError/Code/deferred`` or ``HubError/Code/deadlineExceeded``, in which case the target is recorded and the
    ///   child moves when it can.
    public func move(
        _ id: ChildID, to node: NodeName, deadline: Duration = StartOptions.defaultDeadline
    ) async throws(HubError) {
        try await runtime.move(id, to: node, deadline: deadline).outcome().check()
    }

    /// Restarts a child now and waits until it runs. A failed child skips its backoff; a running instance ends first.
    ///
    /// You can call this on any node. If the child fails again, retries continue as before. Running calls get the
    /// child's `shutdown` time and are then cancelled, so raise the deadline if you raise that time.
    ///
    /// - Parameters:
    ///   - id: the child to restart.
    ///   - fresh: whether to discard what the child has not saved, or had not saved when it failed. Without a store or
    ///     replicas, that is its whole state. By default, a ``Handover`` kind keeps its state.
    ///   - deadline: for the whole operation.
    /// - Throws: ``HubError``: ``HubError/Code/unknownProcess`` if no such child is desired,
    ///   ``HubError/Code/startFailed`` if its initializer threw or took too long, ``HubError/Code/deadlineExceeded``,
    /// and others.
    public func restart(
        _ id: ChildID, fresh: Bool = false, deadline: Duration = StartOptions.defaultDeadline
    ) async throws(HubError) {
        do throws(HubError) {
            try await outcome(of: runtime.restart(id, isFresh: fresh, deadline: deadline)).check()
        } catch {
            guard error.code == .deadlineExceeded, error.outcome == .unknown else { throw error }
            // A restart is not recorded in the registry, so this node cannot tell whether the child's node accepted it.
            let why = "the deadline passed before a new instance ran; the old one may still be using its shutdown time"
            throw HubError(.deadlineExceeded, "\(id): \(why)", outcome: .unknown)
        }
    }

    /// Changes a child's metadata or tags on all nodes. Pass `nil` to leave a value unchanged.
    ///
    /// - Parameters:
    ///   - id: the child to change.
    ///   - metadata: replaces all of its metadata.
    ///   - tags: replace all of its tags.
    ///   - deadline: for the whole operation.
    /// - Throws: ``HubError``: ``HubError/Code/unknownProcess`` if no such child is desired,
    ///   ``HubError/Code/tooLarge``, ``HubError/Code/deadlineExceeded``, and others.
    public func update(
        _ id: ChildID, metadata: [String: MetadataValue]? = nil, tags: Set<String>? = nil,
        deadline: Duration = StartOptions.defaultDeadline
    ) async throws(HubError) {
        try await runtime.change(id, metadata: metadata, tags: tags, deadline: deadline).outcome().check()
    }

    func outcome(of tracker: OperationTracker) async throws(HubError) -> OperationOutcome {
        try await tracker.outcome(in: runtime.id, runtime.calls)
    }
}
