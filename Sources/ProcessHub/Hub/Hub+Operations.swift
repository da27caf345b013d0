// SPDX-License-Identifier: Apache-2.0

public import HubCore

extension Hub {
    /// Starts one child and waits until it runs.
    ///
    /// ```swift
    /// let counter = try await hub.start(Counter.self, id: "c-1", .init(start: 5), tags: ["billing"])
    /// ```
    ///
    /// The child runs on the member that the hub's distribution names, which may be any, and is desired from then on:
    /// should its node be lost, it is started elsewhere. This node's own lookups show it when this returns. A task that is
    /// cancelled goes on waiting, and the start with it.
    ///
    /// - Returns: a reference to it.
    /// - Throws: ``HubError``, which says whether the child may have been started all the same:
    ///   ``HubError/Code/alreadyStarted``, ``HubError/Code/startFailed`` if its initializer threw or took too long,
    ///   ``HubError/Code/unknownKind`` if no member that takes children runs its kind, ``HubError/Code/deadlineExceeded``, and others.
    @discardableResult
    public func start<P: HubProcess>(
        _ type: P.Type, id: ChildID, _ arguments: P.Arguments, metadata: [String: MetadataValue] = [:],
        tags: Set<String> = [], restart: RestartPolicy = .permanent, options: StartOptions = StartOptions()
    ) async throws(HubError) -> P {
        let child = Child(type, id: id, arguments, metadata: metadata, tags: tags, restart: restart)
        let record = runtime.start([child], options)
        _ = try await record.outcome().started(resolver).get()
        return try process(id, as: type)
    }

    /// Starts one child that needs no arguments and waits until it runs. See the form with arguments.
    @discardableResult
    public func start<P: HubProcess>(
        _ type: P.Type, id: ChildID, metadata: [String: MetadataValue] = [:], tags: Set<String> = [],
        restart: RestartPolicy = .permanent, options: StartOptions = StartOptions()
    ) async throws(HubError) -> P where P.Arguments == NoArguments {
        try await start(
            type, id: id, NoArguments(), metadata: metadata, tags: tags, restart: restart, options: options)
    }

    /// Starts children, any number of them, and returns at once.
    ///
    /// A child that breaks a limit, or that the request names a second time, is refused by itself, and the others go on;
    /// under ``StartOptions/FailurePolicy/rollBack`` nothing is started then.
    ///
    /// - Returns: the operation, which may be awaited once, many times or never.
    @discardableResult
    public func start(_ children: [Child], options: StartOptions = StartOptions()) -> StartOperation {
        StartOperation(record: runtime.start(children, options), resolver: resolver)
    }

    /// Stops one child and waits until it is stopped.
    ///
    /// Its instance is ended wherever it runs, and it is not started again by anything but a new start. A task that is
    /// cancelled goes on waiting, and the stop with it. A process may stop itself: this returns, and it ends when the method
    /// that asked has returned.
    ///
    /// - Throws: ``HubError``: ``HubError/Code/unknownProcess`` if no such child is desired,
    ///   ``HubError/Code/deadlineExceeded``, and others.
    public func stop(_ id: ChildID, options: StopOptions = StopOptions()) async throws(HubError) {
        _ = try await stop([id], options: options).result.get()
    }

    /// Stops children, any number of them, and returns at once.
    ///
    /// - Returns: the operation, which may be awaited once, many times or never.
    @discardableResult
    public func stop(_ ids: [ChildID], options: StopOptions = StopOptions()) -> StopOperation {
        StopOperation(record: runtime.stop(ids, options))
    }

    /// Moves a child to another member and waits until it runs there: with its state if its kind conforms to ``Handover``.
    ///
    /// Callers notice nothing. The place is recorded with the child: it stays there, whatever the hub's distribution says,
    /// until that member leaves.
    ///
    /// - Parameters:
    ///   - id: the child to move.
    ///   - node: the member to move it to.
    ///   - deadline: for the whole operation.
    /// - Throws: ``HubError``: ``HubError/Code/unknownProcess`` if no such child is desired,
    ///   ``HubError/Code/invalidConfiguration`` if no member of this name takes children of its kind, and
    ///   ``HubError/Code/deadlineExceeded``: the place is recorded then, and the child goes there as soon as it can.
    public func move(
        _ id: ChildID, to node: NodeName, deadline: Duration = StartOptions.defaultDeadline
    ) async throws(HubError) {
        try await runtime.move(id, to: node, deadline: deadline).outcome().check()
    }

    /// Makes the next instance of a child now, and waits until it runs: of one that failed and waits to be tried again, and of
    /// one that runs, whose instance ends first.
    ///
    /// Any node may ask. Should it fail again, it is tried again as before.
    ///
    /// - Parameters:
    ///   - id: the child to restart.
    ///   - deadline: for the whole operation.
    /// - Throws: ``HubError``: ``HubError/Code/unknownProcess`` if no such child is desired,
    ///   ``HubError/Code/startFailed`` if its initializer threw or took too long, ``HubError/Code/deadlineExceeded``, and
    ///   others.
    public func restart(_ id: ChildID, deadline: Duration = StartOptions.defaultDeadline) async throws(HubError) {
        try await runtime.restart(id, deadline: deadline).outcome().check()
    }

    /// Changes metadata or tags of a child, for every node to see. `nil` leaves them as they are.
    ///
    /// - Parameters:
    ///   - id: the child to change.
    ///   - metadata: replaces all of its metadata.
    ///   - tags: replace all of its tags.
    ///   - deadline: for the whole operation.
    /// - Throws: ``HubError``: ``HubError/Code/unknownProcess`` if no such child is desired, ``HubError/Code/tooLarge``,
    ///   ``HubError/Code/deadlineExceeded``, and others.
    public func update(
        _ id: ChildID, metadata: [String: MetadataValue]? = nil, tags: Set<String>? = nil,
        deadline: Duration = StartOptions.defaultDeadline
    ) async throws(HubError) {
        try await runtime.change(id, metadata: metadata, tags: tags, deadline: deadline).outcome().check()
    }
}
