// SPDX-License-Identifier: Apache-2.0

internal import HubCore
internal import Synchronization

/// Keeps later operations on a child behind a stop that takes several steps.
final class OperationOrder: Sendable {
    /// For each child, what opens once its last such operation lets the next one go.
    private let last = Mutex<[ChildID: Latch]>([:])

    func holdsBack(_ children: [ChildID]) -> Bool {
        last.withLock { last in !last.isEmpty && children.contains { last[$0] != nil } }
    }

    /// - Parameter leads: later operations wait for this one even if it waits for none.
    /// - Returns: what the operation must wait for, and what it must call afterwards.
    func enter(_ children: [ChildID], leads: Bool) -> (earlier: [Latch], leave: @Sendable () -> Void) {
        guard leads || holdsBack(children) else { return ([], {}) }
        let own = Latch()
        let earlier = last.withLock { last in children.compactMap { last.updateValue(own, forKey: $0) } }
        let leave: @Sendable () -> Void = {
            self.last.withLock { last in for child in children where last[child] === own { last[child] = nil } }
            own.open()
        }
        return (earlier.filter { $0 !== own }, leave)
    }
}
