// SPDX-License-Identifier: Apache-2.0

internal import HubCore

/// Hooks that run before instances are created.
protocol StartHooks: Sendable {
    /// Whether any listener must be notified before a batch of starts.
    var preparesStarts: Bool { get }
    /// Returns when the hooks have finished or timed out.
    func prepare(_ orders: [StartOrder]) async
    /// Whether children may be changed before they are activated.
    var altersChildren: Bool { get }
    /// Returns the child as altered by the hooks.
    ///
    /// - Parameter start: the start in progress.
    func alter(_ child: Child, _ cause: ActivationCause, in start: Instance?) async -> Child
}

protocol TransactionHost: AnyObject, Sendable {
    /// Runs this entity's part of a transaction, and returns the encoded reply.
    func takePart(in call: WireCall) async throws -> [UInt8]
    /// Refuses a step that has been queued, if it must not wait for the turn that runs.
    func queued(_ call: WireCall)
}

/// A hub as its instances see it: the hub's settings, the services that instances use, and where they report to.
final class InstanceOwner: Sendable {

    /// The hub's id in the read table. For the owner of the node's standbys (passive replicas), it has a suffix.
    let hub: HubID
    let visibleHub: HubID
    let hooks: (any StartHooks)?
    let copies: (any DurabilityDelegate)?
    let systemStates: (any SystemStateDelegate)?
    /// `nil` unless the hub allows transactions.
    let transactions: (any TransactionHost)?
    /// The roles that processes are notified of; `nil` without replicas.
    let signal: RoleSignal?
    /// Looks up the version and arrival time of the state that this node holds as a replica of a process.
    let held: (@Sendable (ChildID) -> (version: UInt64, since: Instant)?)?
    /// The ownership lease; `nil` unless an external authority grants the right to run processes.
    let leaseExpiry: LeaseExpiry?
    /// Whether the instances can lose their quorum or lease.
    let maySuspend: Bool
    private let plans: [ProcessKind: KindPlan]
    let host: any InstanceHost
    /// Tells the hub what has happened to an instance. It may be called on any thread, never under a lock.
    let report: @Sendable (InstanceReport) -> Void

    init(
        hub: HubID, shownAs visibleHub: HubID? = nil, kinds: Set<ProcessKind>, of registered: Kinds,
        hooks: (any StartHooks)? = nil, copies: (any DurabilityDelegate)? = nil,
        systemStates: (any SystemStateDelegate)? = nil,
        transactions: (any TransactionHost)? = nil, signal: RoleSignal? = nil,
        held: (@Sendable (ChildID) -> (version: UInt64, since: Instant)?)? = nil, leaseExpiry: LeaseExpiry? = nil,
        maySuspend: Bool = false, on host: any InstanceHost, report: @escaping @Sendable (InstanceReport) -> Void
    ) {
        self.hub = hub
        self.visibleHub = visibleHub ?? hub
        self.hooks = hooks
        self.copies = copies
        self.systemStates = systemStates
        self.transactions = transactions
        self.signal = signal
        self.held = held
        self.leaseExpiry = leaseExpiry
        self.maySuspend = maySuspend
        let plans = kinds.compactMap { registered.plan(of: $0) }
        self.plans = Dictionary(uniqueKeysWithValues: plans.map { ($0.kind, $0) })
        self.host = host
        self.report = report
    }

    /// - Returns: `nil` for a kind that the hub may not run on this node.
    func plan(of kind: ProcessKind) -> KindPlan? { plans[kind] }

    var isOfStandbys: Bool { held != nil }

    func process(_ child: ChildID) -> ProcessID { ProcessID(hub: hub, child: child) }
}
