// SPDX-License-Identifier: Apache-2.0

internal import HubCore
internal import HubTransport
internal import Logging
internal import Synchronization

/// Replicates a hub's children: sends the states of local instances, and keeps those of remote ones.
///
/// The hub's machine still decides where a child runs, and is unaware of replicas. They are searched when an instance
/// replaces a lost one.
final class HubCopies: Sendable {
    struct State {
        var placement: CopyPlacement { didSet { placements += 1 } }
        /// Counts changes to `placement`.
        var placements = 0
        /// One per local child.
        var flows: [ChildID: CopyFlow] = [:]
        var vault = CopyVault()
        /// Instances of children that run elsewhere.
        var standbys: [ChildID: Standby] = [:]
        var searches: [ChildID: [Search]] = [:]
        var wanted: [ChildID] = []
        var isWatched = false
        /// Idle tracking for children that may sleep.
        var sleepers: [ChildID: Sleeper] = [:]
        var isOver = false
        var child: (@Sendable (ChildID) -> Child?)?
    }

    /// An instance that waits to take over.
    struct Standby {
        var epoch = Epoch.none
        /// It is promoted only if the active instance is to get the same ones.
        var arguments: [UInt8] = []
        var isMade = false
        /// Set while a state is being applied, and opened afterwards.
        var taking: Latch?
        /// The last state applied.
        var taken: FoundCopy?
    }

    struct Search {
        var search: CopySearch
        /// Members that have not announced whether they keep copies.
        var strangers: Set<NodeName>
        let isOver: Latch
    }

    let hub: HubID
    let instances: Instances
    let logger: Logger
    private let kinds: Set<ProcessKind>
    let storage: HubStorage?
    /// `nil` unless each node has a store of its own.
    let repair: StoreRepair?
    private let strategy: any RedundancyStrategy
    /// Whether this node is configured without redundancy.
    let isSingle: Bool
    private let sendMessage: @Sendable (CopyMessage, NodeName) -> Void
    let state: Mutex<State>
    let faults = LogRate()
    /// Some instance of this node has copies, or may sleep.
    let hasFlows = Atomic(false)
    private let standbyOwner = Mutex<InstanceOwner?>(nil)

    var calls: CallDriver { instances.calls }
    var own: NodeName { calls.name }

    init(
        _ hub: HubID, kinds: Set<ProcessKind>, _ strategy: any RedundancyStrategy, repairDelay: Duration,
        _ placement: CopyPlacement, _ storage: HubStorage?, _ instances: Instances, _ logger: Logger,
        send: @escaping @Sendable (CopyMessage, NodeName) -> Void
    ) {
        self.hub = hub
        self.kinds = kinds
        self.strategy = strategy
        repair = storage.flatMap { storage in
            if storage.isShared { return nil }
            return StoreRepair(storage, delay: repairDelay, instances.calls, logger) {
                send(.store($0), $1)
            }
        }
        self.storage = storage
        self.instances = instances
        sendMessage = send
        self.logger = logger
        isSingle = strategy is SingleInstance
        state = Mutex(State(placement: placement))
    }

    /// Whether members exchange copies, either for standbys or for per-node stores.
    var tellsMembers: Bool { !isSingle || storage?.isShared == false }

    /// Sets the lookup for desired children.
    func bind(_ child: (@Sendable (ChildID) -> Child?)?) { state.withLock { $0.child = child } }

    func send(_ message: CopyMessage, to peer: NodeName) { sendMessage(message, peer) }

    var signal: RoleSignal { isSingle ? .none : strategy.signal }

    /// The owner of the instances that wait to take over.
    var standbys: InstanceOwner {
        standbyOwner.withLock { owner in
            if let owner { return owner }
            let new = InstanceOwner(
                hub: hub.ofCopies, shownAs: hub, kinds: kinds, of: calls.kinds, signal: strategy.signal,
                held: { [weak self] in self?.held($0) }, onStopRequest: { [instances] in instances.endAsAsked($0) },
                report: { [weak self] in self?.heard($0) })
            owner = new
            return new
        }
    }

    private func held(_ child: ChildID) -> (version: UInt64, since: Instant)? {
        state.withLock { $0.vault[child].map { ($0.copy.state.gate.version, $0.since) } }
    }

    // MARK: - Placement

    /// The nodes other than `host` that should hold a copy of a child.
    ///
    /// - Parameter least: the minimum number of nodes including `host`, regardless of the strategy.
    func nodes(of child: Child, besides host: NodeName, atLeast least: Int = 1) -> [NodeName] {
        if isSingle, least < 2 { return [] }
        return state.withLock { $0.placement }.nodes(of: child, besides: host, atLeast: least, at: Clock.elapsed())
    }

    func role(of child: ChildID, on node: NodeName, host: NodeName, among others: [NodeName]) -> Role {
        node == host || strategy.active(of: child, among: [host] + others).contains(node) ? .active : .passive
    }
}

// MARK: - Hub events

extension HubCopies {
    /// The members changed.
    func see(_ view: MemberView) {
        let now = Clock.elapsed()
        let ((strangers, changes), over) = state.withLock { state in
            let seen = state.placement.see(view, at: now)
            let present = state.placement.present
            return (seen, state.updateSearches { $0.see(present) })
        }
        // A new incarnation has none of the copies that its predecessor held.
        for node in strangers { linked(node, isNew: true) }
        repair?.see(view)
        for search in over { search.open() }
        if view[own]?.service == .inService { storage?.remember(members: view.members.map(\.name)) }
        for change in changes where tellsMembers {
            let later = change.advanced(by: .milliseconds(10))
            _ = calls.deadlines.add(.action { [weak self] in self?.chooseAgain() }, at: later)
            _ = calls.deadlines.add(.action { [weak self] in self?.tellHostsOfAll() }, at: later)
        }
        chooseAgain()
    }

    /// This side of the cluster gained or lost quorum.
    func see(hasQuorum: Bool) {
        state.withLock { $0.placement.hasQuorum = hasQuorum }
        chooseAgain()
    }

    /// A connection to a node opened.
    ///
    /// - Parameter isNew: whether the node is a new incarnation.
    func linked(_ peer: NodeName, isNew: Bool = false) {
        if !tellsMembers { return mentionSleepers(to: peer) }
        greet(peer, asks: true)
        for flow in state.withLock({ Array($0.flows.values) }) { flow.update { $0.linked(peer, isNew: isNew) } }
    }

    func greet(_ peer: NodeName, asks: Bool) {
        mentionSleepers(to: peer)
        send(.keeps(kinds.sorted(), asks: asks), to: peer)
    }

    /// Recomputes the holders of all local children.
    func chooseAgain() {
        let flows = state.withLock { Array($0.flows.values) }
        guard !flows.isEmpty else { return }
        // The task ends after one pass. It is detached to keep the work off the hub's driver.
        Task.detached {
            let lacking = flows.count { !self.chooseHolders(of: $0) }
            guard lacking > 0, self.faults.admits(at: Clock.elapsed()) else { return }
            self.logger.notice(
                "too few nodes for all copies: more are created when nodes join",
                metadata: ["processes": "\(lacking)"])
        }
    }

    /// - Returns: whether there are nodes for all its copies.
    private func chooseHolders(of flow: CopyFlow) -> Bool {
        while true {
            let (placement, number) = state.withLock { ($0.placement, $0.placements) }
            let nodes = holders(of: flow)
            let awaited = placement.awaited(at: Clock.elapsed())
            flow.update { $0.choose(nodes, present: placement.present.union([own]), awaited: awaited) }
            // Retry if placement changed, because this may have overwritten another thread's newer choice.
            guard number == state.withLock({ $0.placements }) else { continue }
            let wanted = placement.copies(of: flow.child)
            return wanted == .max || nodes.count(where: { $0 != own }) + 1 >= wanted
        }
    }

    /// Handles rows that were published to the read table.
    func published(_ rows: [ReadRow]) {
        updateSleepers(rows)
        var (gone, missing, moved) = ([ChildID](), [ChildID](), [NodeName: [ChildID]]())
        var lacked: [NodeName: [ChildID]] = [:]
        state.withLock { state in
            if state.vault.isEmpty, state.standbys.isEmpty { return }
            for row in rows {
                let (kept, hasStandby) = (state.vault[row.child], state.standbys[row.child] != nil)
                if row.end != nil, kept != nil || hasStandby { gone.append(row.child) }
                // The copy may belong to a later start that has not reached this node yet.
                if row.end != nil, let kept, kept.host != own { lacked[kept.host, default: []].append(row.child) }
                guard let kept, case .desired = row.content else { continue }
                if !hasStandby { missing.append(row.child) }
                if let host = row.host, host.node != own, host.epoch > kept.epoch {
                    moved[host.node, default: []].append(row.child)
                }
            }
        }
        for child in gone { drop(child, .stopped) }
        for (host, children) in lacked { sendAll(children, to: host) { .lacks($0) } }
        for child in missing { standBy(child) }
        for (host, children) in moved { sendAll(children, to: host) { .holds($0) } }
    }

    /// Instances of the hub are in service.
    func began(_ activations: [InstanceID]) {
        if isSingle, !hasFlows.load(ordering: .relaxed) { return }
        for activation in activations {
            if let instance = calls.table.instance(ProcessID(hub: hub, child: activation.child)) { began(instance) }
        }
    }

    /// The hub ends on this node.
    func end() {
        repair?.end()
        let children = state.withLock { state in
            state.isOver = true
            state.child = nil
            return Array(state.standbys.keys)
        }
        for child in children { drop(child, .shutdown) }
    }
}

extension HubCopies.State {
    /// - Returns: the latches of the searches that just finished.
    mutating func updateSearches(
        of child: ChildID? = nil, _ change: (inout CopySearch) -> Void
    ) -> [Latch] {
        var over: [Latch] = []
        for key in child.map({ [$0] }) ?? Array(searches.keys) {
            for place in (searches[key] ?? []).indices {
                guard var search = searches[key]?[place] else { continue }
                let wasOver = search.search.isOver
                change(&search.search)
                searches[key]?[place] = search
                if search.search.isOver, !wasOver { over.append(search.isOver) }
            }
        }
        return over
    }
}

// MARK: - Children that run here

extension HubCopies: CopyKeeper {
    func flow(for order: StartOrder, of kind: KindPlan) -> CopyFlow? {
        let plan = plan(of: kind)
        if isSingle, order.child.idle == nil, storage == nil || plan == nil { return nil }
        hasFlows.store(true, ordering: .relaxed)
        return CopyFlow(order.child, of: kind, by: plan) { [weak self] flow, step in self?.perform(step, of: flow) }
    }

    func began(_ instance: Instance) {
        guard let flow = instance.copies, !flow.hasBegun else { return }
        let placements = state.withLock { state in
            if !flow.isOver { state.flows[instance.child] = flow }
            return state.placements
        }
        endStandby(of: instance.child, .superseded(nil))
        let version = instance.gate.withLock { $0.version }
        guard flow.begin(version: version, on: holders(of: flow)) else { return }
        if placements != state.withLock({ $0.placements }) { _ = chooseHolders(of: flow) }
        if let idle = flow.child.idle { watch(instance.child, idle, turns: version) }
    }

    func ended(_ instance: Instance, _ exit: ExitReason, isStopped: Bool, isSuperseded: Bool) {
        guard let flow = instance.copies else { return }
        let isHeld = flow.isHeld
        let latest = flow.end(isStopped: isStopped)
        // This state may not be queued yet if the store is still writing an earlier one.
        if let latest, flow.hasState, !isHeld, !isStopped { storage?.save(latest, of: instance.child) }
        let now = Clock.elapsed()
        // A failed child usually restarts here. A moved child has no copy until its new host sends one.
        var isKept = isSuperseded && tellsMembers && flow.hasState && calls.table[instance.id] != nil
        if case .failed = exit { isKept = true }
        if isKept { watch() }
        state.withLock { state in
            guard state.flows[instance.child] === flow else { return }
            state.flows[instance.child] = nil
            state.sleepers[instance.child] = nil
            guard let latest, isKept else { return }
            _ = state.vault.keep(latest, of: instance.child, from: own, at: now)
        }
        // Its successor may have sent a state while it ended.
        if let kept = state.withLock({ $0.vault[instance.child] }), kept.epoch > instance.epoch {
            standBy(instance.child)
        }
    }

    private func perform(_ step: CopySource.Step, of flow: CopyFlow) {
        let child = flow.child.id
        if let wake = step.wake { _ = calls.deadlines.add(.action { flow.woken(for: wake) }, at: wake) }
        if !step.receivers.isEmpty, let latest = flow.latest {
            for node in step.receivers where node != own { send(.state(child, latest), to: node) }
            if step.receivers.contains(own) { store(latest, of: flow) }
        }
        for node in step.dismissed where node != own { send(.dropped([child]), to: node) }
        if step.takes { take(flow) }
    }

    private func take(_ flow: CopyFlow) {
        guard let instance = calls.table.instance(ProcessID(hub: hub, child: flow.child.id)),
            instance.copies === flow
        else { return flow.took(nil) }
        guard flow.hasState else {
            let epoch = instance.epoch
            let nothing = GateCopy(epoch: epoch, version: 0, since: epoch)
            return flow.took(HandedState(bytes: [], stateVersion: 0, gate: nothing))
        }
        snapshot(instance, during: nil)
    }

    func snapshot(_ instance: Instance, during pause: Instance.Sealing?) {
        guard let flow = instance.copies else { return }
        // The task ends when the snapshot completes or times out.
        Task.detached {
            do throws(SealFault) {
                flow.took(try await self.instances.snapshot(of: instance, during: pause))
            } catch {
                flow.took(nil)
                self.warn("could not snapshot a process's state for replication", flow.child.id, error.text)
            }
        }
    }

    func warn(_ text: Logger.Message, _ child: ChildID, _ why: String) {
        guard faults.admits(at: Clock.elapsed()) else { return }
        logger.error(text, metadata: ["child": "\(Escaped(child.rawValue))", "why": "\(Escaped(why))"])
    }
}
