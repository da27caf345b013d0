// SPDX-License-Identifier: Apache-2.0

/// The sum of the children's costs on each node, kept up to date as the registry changes. A child counts on its recorded
/// node, and a tree on its root's. Entries may arrive in any order.
///
/// A child that this node has just placed counts from then on, although its entry has yet to arrive. Otherwise all
/// starts in the meantime would choose the same node.
package struct NodeCosts: Equatable, Sendable {
    package enum Place: Equatable, Sendable {
        case node(NodeName)
        case parent(ChildID)
    }

    private var entries: [ChildID: Entry] = [:]
    private var nodes: [NodeName: Int] = [:]
    /// The cost of each parent's descendants, also of a parent that has no entry.
    private var below: [ChildID: Int] = [:]

    private struct Entry: Equatable, Sendable {
        let cost: Int
        let place: Place
    }

    package init() {}

    package func cost(on node: NodeName) -> Int { nodes[node] ?? 0 }

    package func cost(below parent: ChildID) -> Int { below[parent] ?? 0 }

    /// Counts a child at this place instead of its last one, or with `nil` nowhere.
    package mutating func set(_ child: ChildID, cost: Int, at place: Place?) {
        remove(child)
        // Starts on two sides of a split may have made a circle of parents.
        guard let place, !path(from: place).contains(.parent(child)) else { return }
        entries[child] = Entry(cost: cost, place: place)
        add(cost + self.cost(below: child), at: place)
    }

    package mutating func remove(_ child: ChildID) {
        guard let entry = entries.removeValue(forKey: child) else { return }
        add(-entry.cost - cost(below: child), at: entry.place)
    }

    private mutating func add(_ cost: Int, at place: Place) {
        func changed(_ sum: Int) -> Int? { sum + cost == 0 ? nil : sum + cost }
        for step in path(from: place) {
            switch step {
            case .node(let node): nodes[node] = changed(self.cost(on: node))
            case .parent(let parent): below[parent] = changed(self.cost(below: parent))
            }
        }
    }

    /// A place, the ancestors above it, and the node of their root, as far as they are known.
    private func path(from place: Place) -> [Place] {
        var path = [place]
        while case .parent(let parent)? = path.last, let next = entries[parent]?.place { path.append(next) }
        return path
    }
}
