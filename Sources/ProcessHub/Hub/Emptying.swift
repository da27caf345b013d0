// SPDX-License-Identifier: Apache-2.0

internal import HubCore
internal import Synchronization

/// One attempt to drain a hub from a node that keeps running.
final class Emptying: Sendable {
    private struct State {
        var moved: [DrainReceipt.Moved] = []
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
        default: break
        }
    }

    /// - Parameter left: the children that still run on the node.
    func receipt(of hub: HubID, left: [ChildID]) -> DrainReceipt {
        let state = state.withLock { $0 }
        var receipt = DrainReceipt()
        receipt.moved = state.moved
        receipt.failed = left.sorted().map { child in
            DrainReceipt.Failed(hub: hub, child: child, why: state.reasons[child] ?? "no member accepted it")
        }
        return receipt
    }
}
