// SPDX-License-Identifier: Apache-2.0

internal import HubCore
internal import Synchronization

/// Collects the results while a hub is drained from a node that keeps running: which children have moved, and why
/// others could not. They become the ``DrainReceipt``.
final class Emptying: Sendable {
    private struct State {
        var moved: [DrainReceipt.Moved] = []
        var overruled: [ProcessID] = []
        var reasons: [ChildID: String] = [:]
    }

    private let state = Mutex(State())
    let isOver = Latch()

    func note(_ note: HubNote, in hub: HubID) {
        switch note {
        case .childMoved(let child, _, let target) where !child.isSystem:
            state.withLock { $0.moved.append(DrainReceipt.Moved(hub: hub, child: child, to: target)) }
        case .moveFailed(let child, let target, let why):
            state.withLock { $0.reasons[child] = "\(why.text), while moving to \(target)" }
        case .deferralOverruled(let child): state.withLock { $0.overruled.append(ProcessID(hub: hub, child: child)) }
        default: break
        }
    }

    /// Builds the result of the drain.
    ///
    /// - Parameter left: the children that still run on the node.
    func receipt(of hub: HubID, left: [ChildID]) -> DrainReceipt {
        let state = state.withLock { $0 }
        var receipt = DrainReceipt()
        receipt.moved = state.moved
        receipt.overruled = state.overruled
        receipt.failed = left.sorted().map { child in
            DrainReceipt.Failed(hub: hub, child: child, why: state.reasons[child] ?? "no member accepted it")
        }
        return receipt
    }
}
