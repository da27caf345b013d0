// SPDX-License-Identifier: Apache-2.0

/// The processes of a restore that never sleep, with their parents.
package struct RestoredTrees: Sendable {
    private var all: Set<ChildID> = []
    private var parents: [ChildID: ChildID] = [:]

    package init() {}

    package mutating func add(_ child: Child) {
        all.insert(child.id)
        parents[child.id] = child.parent
    }

    package func contains(_ child: ChildID) -> Bool { all.contains(child) }

    package var ids: [ChildID] { all.sorted() }

    /// The parents that are not restored themselves.
    package var otherParents: [ChildID] { Set(parents.values).subtracting(all).sorted() }

    /// The greatest depth of any process.
    package var depth: Int { parents.keys.compactMap(depth(of:)).max() ?? 0 }

    /// How many of the process's ancestors are restored too; `nil` if it is not one of these processes.
    package func depth(of child: ChildID) -> Int? {
        guard all.contains(child) else { return nil }
        return sequence(first: child) { parents[$0] }.dropFirst().prefix(Limits.treeDepth).count(where: all.contains)
    }
}
