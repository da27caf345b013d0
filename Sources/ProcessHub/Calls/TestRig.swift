// SPDX-License-Identifier: Apache-2.0

package import HubCore
package import HubTransport
internal import Synchronization

/// What makes a node part of a test cluster: its clock, its timeouts and the faults that it suffers.
package final class TestRig: Sendable {
    package let hand: ManualClock.Hand
    let filter: any LinkFilter
    let membership: MembershipSettings
    let links: LinkLimits
    /// The factor for the time that a hub waits before it takes over children.
    let distance: Double
    /// They come before those of every hub.
    let interceptors: [any CallInterceptor]
    fileprivate let hasCrashed = Atomic(false)
    /// Why the last start or handover of a process failed on this node, until that is taken.
    private let faults = Mutex<[ProcessID: String]>([:])

    package init(
        clock: ManualClock, filter: any LinkFilter, interceptors: [any CallInterceptor],
        timing: (membership: MembershipSettings, links: LinkLimits, distance: Double)
    ) {
        hand = ManualClock.Hand(clock)
        self.filter = filter
        self.interceptors = interceptors
        (membership, links, distance) = timing
    }

    func noteCrash() { hasCrashed.store(true, ordering: .relaxed) }

    func note(_ report: InstanceReport, in hub: HubID) {
        switch report {
        case .notSealed(let instance, let fault) where fault != .busy: note(fault.text, of: instance.child, in: hub)
        case .failed(let instance, .initializerThrew(let why)): note(why, of: instance.child, in: hub)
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

extension NodePart {
    /// `nil` outside a test cluster.
    var rig: TestRig? { context.rigSlot.load() }

    /// Whether a test has crashed the node, which must then do nothing that a killed program could not.
    var hasCrashed: Bool { rig?.hasCrashed.load(ordering: .relaxed) ?? false }
}

extension InterceptedCall {
    /// Whether a process or a hook makes the call. Ask in the caller's task.
    package var isMadeByHubCode: Bool {
        CallFrame.current.beganInTurn || Placement.current != nil || HubEnvironment.ofHook != nil
    }
}
