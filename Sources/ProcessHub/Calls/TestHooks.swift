// SPDX-License-Identifier: Apache-2.0

package import HubCore
package import HubTransport
internal import Synchronization

/// The settings and callbacks through which a test cluster controls a node: its clock, its timeouts and injected
/// faults.
package final class TestHooks: Sendable {
    /// The node's handle on the test's manual clock.
    package let hand: ManualClock.Hand
    let filter: any LinkFilter
    let membership: MembershipSettings
    let links: LinkLimits
    /// The factor for the time that a hub waits before it takes over children.
    let distance: Double
    /// Interceptors that run before those of every hub.
    let interceptors: [any CallInterceptor]
    let keptCalls: KeptCallsUnderWay
    /// Whether a call to a process on this node is encoded and served like any other.
    let callsAreRemote: Bool
    /// Called for each save before it leaves the node, and again before the node learns that a copy has it.
    let onSave: @Sendable (Save) -> Void
    private let isCrashed = Atomic(false)
    /// Why the last start or handover of each process failed on this node, until ``takeFaults(of:)`` removes the entry.
    private let faults = Mutex<[ProcessID: String]>([:])
    /// The instances whose start has met a later epoch. The hub repeats such a start at once, so its failure is no fault.
    private let outdated = Mutex<Set<InstanceID>>([])

    package init(
        clock: ManualClock, filter: any LinkFilter, interceptors: [any CallInterceptor],
        timing: (membership: MembershipSettings, links: LinkLimits, distance: Double), keptCalls: KeptCallsUnderWay,
        callsAreRemote: Bool, onSave: @escaping @Sendable (Save) -> Void
    ) {
        self.callsAreRemote = callsAreRemote
        hand = ManualClock.Hand(clock)
        self.filter = filter
        self.interceptors = interceptors
        (membership, links, distance) = timing
        self.keptCalls = keptCalls
        self.onSave = onSave
    }

    /// From now on the node saves nothing, and begins no timer, send or activity.
    package func noteCrash() { isCrashed.store(true, ordering: .relaxed) }

    var hasCrashed: Bool { isCrashed.load(ordering: .relaxed) }

    func note(_ report: InstanceReport, in hub: HubID) {
        switch report {
        case .notSealed(let instance, let fault) where fault != .busy: note(fault.text, of: instance.child, in: hub)
        case .outdated(let instance, _): outdated.withLock { _ = $0.insert(instance) }
        case .failed(let instance, .initializerThrew(let why)):
            if outdated.withLock({ $0.remove(instance) }) == nil { note(why, of: instance.child, in: hub) }
        default: break
        }
    }

    private func note(_ fault: String, of child: ChildID, in hub: HubID) {
        faults.withLock { $0[ProcessID(hub: hub, child: child)] = fault }
    }

    package func takeFaults(of isWanted: (ProcessID) -> Bool) -> [ProcessID: String] {
        let wanted = faults.withLock { $0 }.filter { isWanted($0.key) }
        faults.withLock { for id in wanted.keys { $0[id] = nil } }
        return wanted
    }
}

/// A snapshot of a process on its way to replicas or a store.
package struct Save: Hashable, Sendable {
    package let child: ChildID
    package let epoch: Epoch
    package let number: UInt64
    package let isAcknowledged: Bool
    /// Marks the middle of a save: the store has the timer index entry or the journal chunks, but not yet the state.
    package var isHalf = false
}

extension Save {
    init(halfOf child: ChildID) {
        self.init(child: child, epoch: .none, number: 0, isAcknowledged: false, isHalf: true)
    }
}

/// The sends and timers in flight in a test cluster, so that the node that runs a method can look up its deadline.
package final class KeptCallsUnderWay: Sendable {
    private struct Call: Equatable {
        let id: ProcessID
        let method: MethodName
        let deadline: Duration?
    }

    private let calls = Mutex<[Call]>([])

    package init() {}

    /// - Returns: a closure to call when the send or timer has ended.
    func begin(_ method: MethodName, of id: ProcessID, deadline: Duration?) -> () -> Void {
        let call = Call(id: id, method: method, deadline: deadline)
        calls.withLock { $0.append(call) }
        return { self.calls.withLock { calls in _ = calls.firstIndex(of: call).map { calls.remove(at: $0) } } }
    }

    /// The longest deadline of the sends and timers that match `call`; `nil` if none does.
    package func deadline(of call: InterceptedCall, default usual: Duration) -> Duration? {
        calls.withLock { $0.filter { $0.id == call.id && $0.method == call.method } }.map { $0.deadline ?? usual }.max()
    }
}

extension NodePart {
    /// `nil` outside a test cluster.
    var testHooks: TestHooks? { context.testHooksSlot.load() }

    /// Whether a test has crashed the node, which must then do nothing that a killed program could not.
    var hasCrashed: Bool { testHooks?.hasCrashed ?? false }
}

extension InterceptedCall {
    /// Whether a process or a hook makes the call. Ask in the caller's task.
    package var isMadeByHubCode: Bool {
        CallFrame.current.beganInTurn || Placement.current != nil || HubEnvironment.ofHook != nil
    }
}
