// SPDX-License-Identifier: Apache-2.0

internal import HubCore

/// What is done before instances are made, where anybody wants that.
protocol StartHooks: Sendable {
    /// Whether somebody is to be told before a batch of starts.
    var preparesStarts: Bool { get }
    /// Returns when they have heard of it, or had their time.
    func prepare(_ orders: [StartOrder]) async
    /// Whether children may be changed before they are activated.
    var altersChildren: Bool { get }
    /// What to make an instance from.
    ///
    /// - Parameter start: what is being made.
    func alter(_ child: Child, _ cause: ActivationCause, in start: any Occupied) async -> Child
}

/// On whose orders instances are made: one hub of this node. It hears what became of them.
final class InstanceOwner: Sendable {
    /// What became of an order, or of an instance by itself.
    enum Report: Sendable {
        case started([InstanceID])
        /// Its initializer waits for the hub.
        case waits(InstanceID)
        /// It is being stopped, and ends when a turn has that waits for the stop.
        case letGo(InstanceID)
        /// A hidden one waits to be opened.
        case made(InstanceID)
        /// A hidden one has taken its state in.
        case took(InstanceID)
        case sealed(InstanceID, HandedState)
        case notSealed(InstanceID, SealFault)
        case failed(InstanceID, StartFault)
        case ended(InstanceID, ExitReason)
        /// Nobody called it, and its state is kept.
        case slept(InstanceID)
        /// What it was to begin with has a later epoch than its own. It fails after this.
        case outdated(InstanceID, by: Epoch)
    }

    let hub: HubID
    /// The hub that its processes know.
    let shownHub: HubID
    let hooks: (any StartHooks)?
    /// Has its children on several nodes.
    let copies: (any CopyKeeper)?
    /// Of which roles its processes are told.
    let signal: RoleSignal
    /// Of its copies of children that run elsewhere: how many turns their states had, and when they came.
    let held: (@Sendable (ChildID) -> (version: UInt64, since: Instant)?)?
    /// Until when this node owns what it runs; `nil` if nobody grants that.
    let tenure: Tenure?
    /// The kinds that the hub may run on this node.
    private let plans: [ProcessKind: KindPlan]
    /// Ends an instance that asked for it.
    let onStopRequest: @Sendable (Instance) -> Void
    /// Called by whoever carried out the order, on any thread, under no lock.
    let report: @Sendable (Report) -> Void

    init(
        hub: HubID, shownAs shownHub: HubID? = nil, kinds: Set<ProcessKind>, of registered: Kinds,
        hooks: (any StartHooks)? = nil, copies: (any CopyKeeper)? = nil, signal: RoleSignal = .none,
        held: (@Sendable (ChildID) -> (version: UInt64, since: Instant)?)? = nil, tenure: Tenure? = nil,
        onStopRequest: @escaping @Sendable (Instance) -> Void,
        report: @escaping @Sendable (Report) -> Void
    ) {
        self.hub = hub
        self.shownHub = shownHub ?? hub
        self.hooks = hooks
        self.copies = copies
        self.signal = signal
        self.held = held
        self.tenure = tenure
        let plans = kinds.compactMap { registered.plan(of: $0) }
        self.plans = Dictionary(uniqueKeysWithValues: plans.map { ($0.kind, $0) })
        self.onStopRequest = onStopRequest
        self.report = report
    }

    /// - Returns: `nil` for a kind that the hub may not run on this node.
    func plan(of kind: ProcessKind) -> KindPlan? { plans[kind] }

    func process(_ child: ChildID) -> ProcessID { ProcessID(hub: hub, child: child) }
}
