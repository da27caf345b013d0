// SPDX-License-Identifier: Apache-2.0

internal import DequeModule

/// The requests of this node that are still in flight, and so may be resent.
///
/// Each call tells its process which of them is the oldest. The replies to earlier requests will never be asked for
/// again, so the process's snapshots can leave them out.
package struct OpenRequests: Sendable {
    private struct Entry {
        let sequence: UInt64
        let process: UInt
    }

    /// In ascending order.
    private var all: Deque<Entry> = []

    package init() {}

    /// Records a request as in flight.
    ///
    /// - Parameters:
    ///   - sequence: higher than all earlier ones.
    ///   - process: a hash of the process's id.
    /// - Returns: a sequence below which all requests to the process have ended.
    package mutating func open(_ sequence: UInt64, to process: UInt) -> UInt64 {
        all.append(Entry(sequence: sequence, process: process))
        var index = 0
        while index < Limits.openRequestsSearched, all[index].process != process { index += 1 }
        return all[index].sequence
    }

    package mutating func close(_ sequence: UInt64) {
        let index = all.partitioningIndex { $0.sequence >= sequence }
        guard index < all.count, all[index].sequence == sequence else { return }
        if index == 0 { all.removeFirst() } else { all.remove(at: index) }
    }
}
