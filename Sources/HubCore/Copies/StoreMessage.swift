// SPDX-License-Identifier: Apache-2.0

/// A message about the stored states of sleeping children. Where each node has its own directory, members use these to
/// repair missing copies: one offers versions, hears which are missing, and sends those states.
package enum StoreMessage: Equatable, Sendable {
    /// Some child of this hub is configured to sleep when idle, so an unknown id may be asleep in a store.
    case hasSleepers
    /// Asks which of these states the receiver's store lacks. Their values are left out.
    case offer(request: UInt64, [StoredState])
    /// The states that the receiver has asked for, encoded.
    case states(request: UInt64, [UInt8])
    /// The reply to both requests: the children whose states the sender's store still lacks.
    case missing(request: UInt64, [ChildID])
    /// An operator's question about states, or its answer. The runtime handles it, outside the machine.
    case inquiry(request: UInt64, [UInt8])
}

/// The record of a child's state, as it goes from one store to another.
package struct StoredState: Equatable, Sendable {
    package let child: ChildID
    package let version: [UInt8]
    package let value: [UInt8]

    package init(child: ChildID, version: [UInt8], value: [UInt8] = []) {
        self.child = child
        self.version = version
        self.value = value
    }
}

extension [StoredState] {
    /// Splits states into batches of at most `limit` bytes and one page. A larger state gets a batch of its own.
    package func batches(bytes limit: Int) -> [[StoredState]] {
        var batches = [[StoredState]]()
        var bytes = 0
        for state in self {
            bytes += state.value.count
            if batches.isEmpty || bytes > limit || batches[batches.count - 1].count == Limits.storePage {
                batches.append([])
                bytes = state.value.count
            }
            batches[batches.count - 1].append(state)
        }
        return batches
    }
}
