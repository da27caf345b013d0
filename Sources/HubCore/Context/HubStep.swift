// SPDX-License-Identifier: Apache-2.0

/// Collects the output of ``HubMachine`` while it handles one event: registry actions, messages, orders to instances,
/// and notes. `HubMachine+Effects.swift` then turns these into effects, in a fixed order.
///
/// To *seal* an instance is to hold its calls and capture its state for a move. To *renew* it is to raise its epoch.
struct HubStep: Sendable {
    var actions: [RegistryAction] = []
    /// The updates for this node's lookups, lists and calls.
    var rows: [ReadRow] = []
    var sends: [(message: HubMessage, node: NodeName)] = []
    /// The running method calls that wait for the operation which is being decided.
    var waitingTurns: [TurnID] = []
    /// The child whose start is being recorded, so that no peer can have its entry yet.
    var recordedStart: Slot?
    /// Output that most events do not produce, grouped so that one check skips it.
    var rest: Rest?

    /// The orders to instances and the other rare output. ``HubEffect`` describes each kind.
    struct Rest {
        var starts: [StartOrder] = []
        var opened: [OpenOrder] = []
        var handed: [HandoverOrder] = []
        var sealed: [SealOrder] = []
        var unsealed: [InstanceID] = []
        var counted: [InstanceID] = []
        var passivating: [InstanceID] = []
        var sleeping: [InstanceID] = []
        var stops: [StopOrder] = []
        var renewals: [RenewOrder] = []
        var suspended: [InstanceID] = []
        var resumed: [InstanceID] = []
        var acknowledged: [InstanceID] = []
        var parents: [ParentOrder] = []
        var answers: [(id: UInt64, answers: [ChildAnswer])] = []
        var finished: [(id: UInt64, isRolledBack: Bool)] = []
        var failed: [(id: UInt64, fault: OperationFault)] = []
        var lookups: [SleeperLookup] = []
        /// `first` is emitted before the step's other effects, `notes` after them.
        var first: [HubNote] = []
        var notes: [HubNote] = []
        var questions: [AuthorityAction] = []
        var placements: [PlacementQuestion] = []
        var records: DesiredRecords?
        var drained: (moved: Int, failed: [ChildID])?
    }

    mutating func publish(_ row: ReadRow) { rows.append(row) }
    mutating func send(_ message: HubMessage, to node: NodeName) { sends.append((message, node)) }
    /// The recipients of non-registry messages.
    var receivers: [NodeName] { sends.map(\.node) }

    // These mutate `rest` in place to avoid copying its arrays.
    mutating func start(_ order: StartOrder) { ensureRest(); rest?.starts.append(order) }
    mutating func stop(_ order: StopOrder) { ensureRest(); rest?.stops.append(order) }
    mutating func open(_ order: OpenOrder) { ensureRest(); rest?.opened.append(order) }
    mutating func hand(_ order: HandoverOrder) { ensureRest(); rest?.handed.append(order) }
    mutating func seal(_ order: SealOrder) { ensureRest(); rest?.sealed.append(order) }
    mutating func unseal(_ instance: InstanceID?) { ensureRest(); if let instance { rest?.unsealed.append(instance) } }
    mutating func passivate(_ instance: InstanceID) { ensureRest(); rest?.passivating.append(instance) }
    mutating func sleep(_ instance: InstanceID) { ensureRest(); rest?.sleeping.append(instance) }
    mutating func count(_ instance: InstanceID) { ensureRest(); rest?.counted.append(instance) }
    mutating func renew(_ order: RenewOrder) { ensureRest(); rest?.renew(order) }
    mutating func suspend(_ instance: InstanceID) { ensureRest(); rest?.suspended.append(instance) }
    mutating func resume(_ instance: InstanceID) { ensureRest(); rest?.resumed.append(instance) }
    mutating func acknowledge(_ instance: InstanceID) { ensureRest(); rest?.acknowledged.append(instance) }
    mutating func tell(_ instance: InstanceID, thatChildren stage: ParentOrder.Children) {
        ensureRest()
        rest?.parents.append(ParentOrder(instance: instance, children: stage))
    }
    mutating func tell(_ note: HubNote) { ensureRest(); rest?.notes.append(note) }
    /// Emits a note before the other effects of this step.
    mutating func announce(_ note: HubNote) { ensureRest(); rest?.first.append(note) }
    mutating func ask(_ action: AuthorityAction) { ensureRest(); rest?.questions.append(action) }
    mutating func place(_ question: PlacementQuestion) { ensureRest(); rest?.placements.append(question) }
    mutating func lookUp(_ lookup: SleeperLookup) { ensureRest(); rest?.lookups.append(lookup) }
    mutating func fail(_ id: UInt64, _ fault: OperationFault) { ensureRest(); rest?.failed.append((id, fault)) }
    mutating func record(_ records: DesiredRecords) { ensureRest(); rest?.records = records }
    mutating func drainEnded(moved: Int, failed: [ChildID]) { ensureRest(); rest?.drained = (moved, failed) }
    mutating func finish(_ operation: UInt64, isRolledBack: Bool) {
        ensureRest()
        rest?.finished.append((operation, isRolledBack))
    }

    mutating func answer(_ operation: UInt64, _ settled: [ChildAnswer]) {
        if settled.isEmpty { return }
        ensureRest()
        rest?.answer(operation, settled)
    }

    @inline(__always)
    private mutating func ensureRest() {
        if case nil = rest { rest = Rest() }
    }
}

/// Machines are compared between events, when their steps are empty.
extension HubStep: Hashable {
    static func == (left: Self, right: Self) -> Bool { true }
    func hash(into hasher: inout Hasher) {}
}

extension HubStep.Rest {
    /// Adds a renewal. An instance ignores orders for its old epoch, so the earlier orders of this step that still
    /// apply, and are performed after it, get the new one. Seals, counts and sleeps end with the old epoch.
    fileprivate mutating func renew(_ order: RenewOrder) {
        renewals.append(order)
        func rename(_ instance: inout InstanceID) { if instance == order.instance { instance.epoch = order.epoch } }
        for index in handed.indices { rename(&handed[index].instance) }
        for index in suspended.indices { rename(&suspended[index]) }
        for index in resumed.indices { rename(&resumed[index]) }
        for index in acknowledged.indices { rename(&acknowledged[index]) }
        for index in parents.indices { rename(&parents[index].instance) }
    }

    fileprivate mutating func answer(_ operation: UInt64, _ settled: [ChildAnswer]) {
        if answers.last?.id == operation {
            answers[answers.count - 1].answers += settled
        } else {
            answers.append((operation, settled))
        }
    }
}
