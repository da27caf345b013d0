// SPDX-License-Identifier: Apache-2.0

import Synchronization

/// Counts how often a method or a hook has run, on whichever node.
final class Occurrences: Sendable {
    private let total = Atomic(0)

    var count: Int { total.load(ordering: .relaxed) }

    func add() { total.add(1, ordering: .relaxed) }
}
