// SPDX-License-Identifier: Apache-2.0

/// Runs each child on the first available node of a list that you specify.
///
/// The list comes from ``StartOptions/nodes`` or the child, and is recorded. While no listed node is available, the
/// child waits, or runs elsewhere if the list ends with ``NodeName/anywhere``. It moves back when one returns.
public struct GuidedDistribution: DistributionStrategy, Hashable {
    /// Creates the strategy that `.guided` returns.
    public init() {}

    /// Checks that each child has nodes, in the options or of its own.
    ///
    /// - Throws: ``HubError`` with ``HubError/Code/missingNodes`` if a child has no nodes.
    public func validate(_ children: [Child], _ options: StartOptions) throws(HubError) {
        for child in children where options.nodes[child.id] == nil && child.nodes.isEmpty {
            throw HubError(.missingNodes, "no node is specified for \(child.id)", outcome: .notExecuted)
        }
    }

    /// Chooses by hashing, for a child that may run anywhere while its listed nodes are absent.
    public func owners(of children: [ChildID], copies: Int, in view: PlacementView) -> [[NodeName]] {
        RendezvousHashing().owners(of: children, copies: copies, in: view)
    }

    /// Returns each child's nodes from the options, or else its own.
    public func place(
        _ children: [Child], _ options: StartOptions?, copies: Int, in view: PlacementView
    ) -> [[NodeName]]? {
        children.map { options?.nodes[$0.id] ?? $0.nodes }
    }
}

extension DistributionStrategy where Self == GuidedDistribution {
    /// Runs each child on the nodes that you specify when you start it.
    public static var guided: Self { GuidedDistribution() }
}
