// SPDX-License-Identifier: Apache-2.0

internal import HubCore
internal import Synchronization

/// The callbacks of the searches in flight, by the number under which the hub's machine answers them.
final class OpenSearches: Sendable {
    private struct State {
        var waiting: [UInt64: @Sendable (SearchResult) -> Void] = [:]
        var last: UInt64 = 0
        var isOver = false
    }

    private let state = Mutex(State())

    /// Registers a callback, and returns its search's number; `nil` if the hub has ended.
    func add(_ done: @escaping @Sendable (SearchResult) -> Void) -> UInt64? {
        state.withLock { state in
            if state.isOver { return nil }
            state.last += 1
            state.waiting[state.last] = done
            return state.last
        }
    }

    func answer(_ number: UInt64, _ result: SearchResult) {
        state.withLock { $0.waiting.removeValue(forKey: number) }?(result)
    }

    func end() {
        let last = state.withLock { exchange(&$0, with: State(isOver: true)) }
        for done in last.waiting.values { done(.unsure(.leaving)) }
    }
}
