// SPDX-License-Identifier: Apache-2.0

internal import Logging
public import ProcessHub
internal import Synchronization

// Adds, removes, crashes, restarts and redeploys the nodes of a test cluster. The *caller* is the extra node from which
// the test makes its calls, and the *workers* are all others.
extension TestCluster {
    /// Starts another node, to which some processes move.
    ///
    /// - Returns: its name.
    @discardableResult
    public func addNode(traits: NodeTraits = NodeTraits()) async throws -> NodeName {
        try checkRunning()
        let node = try prepare(reserveName(traits))
        try await launch(node)
        try await settleAfterStart()
        return node.name
    }

    /// Shuts a node down gracefully, as SIGTERM does: its processes move to other nodes with their states.
    ///
    /// - Parameter name: any node but ``caller``.
    /// - Throws: `HubError` if the node is unknown or has ended, and as ``settle()`` does.
    public func leave(_ name: NodeName) async throws {
        try await leave([worker(name)])
        try await settle()
    }

    /// Kills a node. It tells nobody, saves nothing and calls no `terminate`; its tasks are cancelled.
    ///
    /// - Parameter name: any node but ``caller``.
    /// - Throws: `HubError` if the node is unknown or has ended, and as ``settle()`` does.
    public func crash(_ name: NodeName) async throws {
        try await crash([worker(name)])
        try await settle()
    }

    /// Starts a node again that has crashed or left, with the store that it had. A running node leaves first.
    public func restart(_ name: NodeName) async throws { try await restart(name) { _ in } }

    /// - Parameter watch: runs once the old node has begun to leave.
    private func restart(_ name: NodeName, watch: (TestNode) async throws -> Void) async throws {
        try checkKnown(name)
        let next = try prepare(name)
        try checkStore(of: next)
        if let old = try? worker(name) {
            try await leave([old], watch: watch)
            try await settle()
        }
        try await launch(next)
        try await settleAfterStart()
    }

    /// Stops every node, then starts them again along with those that had crashed. Only a store keeps anything.
    ///
    /// - Parameter crashing: whether the nodes are killed, as in a power cut, instead of shutting down gracefully.
    public func restartAll(crashing: Bool = false) async throws {
        try checkRunning()
        if !crashing { try checkNonePaused() }
        let names = Set(nodes).union(state.withLock { $0.fates.filter { $0.value == .crashed }.keys }).sorted()
        let next = try names.map(prepare)
        for node in next { try checkStore(of: node, isFirst: true) }
        try await replacingCallerHub {
            if crashing { try await crash(workers) } else { try await leave(workers) }
            try await meet()
            for node in next { try await launch(node) }
        }
    }

    /// Replaces the nodes one by one, each with a new node of the same name and store, as a rolling deploy does.
    ///
    /// A kind may be replaced by another type with the same `kind` name. References of both types work afterwards.
    ///
    /// - Parameter configure: sets up the new hubs, in place of the earlier closure.
    /// - Throws: `HubError` with the reason if a new node refuses to start, or a process cannot be handed to it. The
    ///   deploy is then half done.
    public func deploy(_ configure: @escaping @Sendable (inout HubConfiguration) throws -> Void) async throws {
        try await deploy { hub, _ in try configure(&hub) }
    }

    /// Replaces the nodes one by one with nodes that differ. `configure` also gets the name of the node.
    public func deploy(
        _ configure: @escaping @Sendable (inout HubConfiguration, NodeName) throws -> Void
    ) async throws {
        try checkRunning()
        try checkNonePaused()
        let old = workers
        // An invalid configuration must fail before any node has stopped.
        for name in old.map(\.name) + [Self.caller] { _ = try prepare(name, configure) }
        state.withLock { $0.configure = configure }
        for node in old { _ = node.testHooks.takeFaults { _ in true } }
        // A single node needs a temporary second one to hand its processes to.
        let spare = old.count == 1 ? try await addNode() : nil
        for node in old { try await restart(node.name) { try await watchHandovers(from: $0, old: old) } }
        if let spare { try await leave(spare) }
        try await replacingCallerHub {}
    }

    private func checkNonePaused() throws(HubError) {
        if let paused = workers.first(where: { $0.phase == .paused }) {
            throw HubError(misuse: "node \(paused.name) is paused")
        }
    }
}

// MARK: - Starting

extension TestCluster {
    /// Takes the first of the names `a` to `z`, `node-27` and so on that the cluster has never had.
    func reserveName(_ traits: NodeTraits) -> NodeName {
        state.withLock { state in
            let count = state.traits.keys.count { $0 != Self.caller }
            let name = NodeName(count < 26 ? String(UnicodeScalar(UInt8(97 + count))) : "node-\(count + 1)")
            state.traits[name] = traits
            return name
        }
    }

    func prepare(_ name: NodeName) throws -> TestNode { try prepare(name, state.withLock { $0.configure }) }

    private func prepare(_ name: NodeName, _ configure: Configure) throws -> TestNode {
        let access = NodeAccess(name, network)
        var logger = logger
        logger.handler = NodeLogHandler(base: logger.handler, access: access)
        let node = Node(
            name: name, cluster: self.name, traits: state.withLock { $0.traits[name] } ?? NodeTraits(),
            callDeadline: options.callDeadline, logger: logger)
        let testHooks = TestHooks(
            clock: time, filter: access, interceptors: [calls, TurnWatch(access: access, slowMethods: slowMethods)],
            timing: TestTiming.nodes, keptCalls: slowMethods.keptCalls, callsAreRemote: options.callsAreRemote
        ) { [weak self] in self?.passes($0, on: access) }
        node.install(testHooks, allowsNamesakes: name == Self.caller)
        node.install(shapes)
        let made = TestNode(node, testHooks, access)
        try addHub(to: made, configure)
        return made
    }

    private func addHub(to node: TestNode, _ configure: Configure) throws {
        var settings: HubConfiguration?
        let hub = try Hub(options.hub, on: node.node) { hub in
            hub.store = stores.store(of: node.name) ?? .memory
            hub.formerMembersTime = TestTiming.formerMembersTime
            try configure(&hub, node.name)
            // A crashed node's vote expires in real time, and meanwhile a small cluster would refuse the test's calls.
            if hub.store?.isShared == true, hub.chosenPartition == nil { hub.partition = .divergence }
            hub.store = hub.store?.faulty(by: stores, for: node.access)
            settings = hub
        }
        node.runs(hub, as: settings)
    }

    /// Refuses to start a node whose store is unavailable: its hub would wait for the store, and never settle.
    private func checkStore(of node: TestNode, isFirst: Bool = false) throws(HubError) {
        // A shared store matters only if no other node runs (`isFirst`).
        guard let store = node.store, stores.condition(on: node.name) == .unavailable, isFirst || !store.isShared
        else { return }
        throw HubError(.notStored, "node \(node.name) cannot start without its store", outcome: .notExecuted)
    }

    /// Runs a node, and returns when it listens.
    func launch(_ node: TestNode) async throws {
        try checkStore(of: node)
        try state.withLock { state throws(HubError) in
            guard !state.isOver, state.nodes[node.name] == nil else {
                throw HubError(misuse: "node \(node.name) cannot start now")
            }
            state.nodes[node.name] = node
            state.fates[node.name] = nil
        }
        network.add(node.name)
        introduce(node)
        let failure = RunFailure()
        // The task ends when the node has left or is halted, at the latest with the cluster.
        let task = Task.detached {
            do { try await node.node.run() } catch { failure.error.withLock { $0 = error } }
            self.forget(node)
        }
        node.runs(in: task)
        guard let address = try? await node.node.whenListening() else {
            node.node.halt(isCrash: true)
            await node.untilEnded()
            throw failure.error.withLock { $0 } ?? HubError(misuse: "node \(node.name) did not start")
        }
        node.listens(at: address)
        network.note(address, of: node.name)
        try node.enter(.running, from: .starting)
        state.withLock { $0.launched.append(node) }
    }

    /// Gives a node the address of a running node that it can reach, so that it joins the cluster.
    func introduce(_ node: TestNode) {
        let others = live.filter { $0 !== node && $0.phase == .running && network.connects(node.name, $0.name) }
        if let address = others.first?.address { try? node.node.connect(to: address) }
    }

    func settleAfterStart() async throws {
        let nodes = state.withLock { exchange(&$0.launched, with: []) } + live
        try await meet()
        for node in live where node.phase == .running {
            do { try await node.hub?.whenReady() } catch { if node.node.refusalToRun == nil { throw error } }
        }
        for node in nodes {
            guard let refusal = node.node.refusalToRun else { continue }
            await node.untilEnded()
            try await settle()
            throw refusal
        }
        // Only hashing is sure to respect the caller node's placement weight of 0, which keeps processes off it. So
        // drain that node under other strategies.
        if !hub.isHashed, hub.node.view?[Self.caller]?.service == .inService { _ = try await hub.node.drain() }
        try await settle()
    }

    /// Gives the caller's node a new hub. The node itself stays, and so do the references that were made on it.
    ///
    /// - Parameter meanwhile: runs while the node has no hub.
    private func replacingCallerHub(meanwhile: () async throws -> Void) async throws {
        let (caller, configure) = state.withLock { ($0.nodes[Self.caller], $0.configure) }
        guard let caller else { throw HubError(.nodeStopped, "node \(Self.caller) has left", outcome: .notExecuted) }
        try await calls.holdingCaller {
            await caller.hub?.shutDown(deadline: TestTiming.lastCalls)
            caller.runs(nil, as: nil)
            try await meet()
            try await meanwhile()
            try addHub(to: caller, configure)
            callerHub.withLock { $0 = caller.hub }
            try await settleAfterStart()
        }
    }
}

private final class RunFailure: Sendable {
    let error = Mutex<(any Error)?>(nil)
}

// MARK: - Ending

extension TestCluster {
    private func leave(_ nodes: [TestNode], watch: (TestNode) async throws -> Void = { _ in }) async throws {
        for node in nodes { try node.enter(.ending, from: .running) }
        for node in nodes { node.node.leave() }
        for node in nodes { try await watch(node) }
        for node in nodes { await node.untilEnded() }
    }

    private func crash(_ nodes: [TestNode]) async throws {
        for node in nodes { try node.enter(.ending, from: .running, .paused) }
        for node in nodes { node.freeze() }
        await halt(nodes)
    }

    /// Completes the crash of nodes that `freeze()` has already cut off.
    func halt(_ nodes: [TestNode]) async {
        await cutLinks(of: nodes)  // Whatever the nodes do while they end must not get out.
        for node in nodes {
            node.node.halt(isCrash: true)
            forget(node)
        }
        tellFaults()
        for node in nodes { await node.untilEnded() }
    }

    /// Removes an ended node from the cluster. Later calls for the same run of the node do nothing.
    private func forget(_ node: TestNode) {
        let isFirst = state.withLock { state in
            guard state.nodes[node.name] === node else { return false }
            network.remove(node.name)
            state.nodes[node.name] = nil
            state.fates[node.name] = node.access.hasEnded ? .crashed : .left
            return true
        }
        guard isFirst else { return }
        node.access.end()
        time.end(node.testHooks.hand)
    }
}
