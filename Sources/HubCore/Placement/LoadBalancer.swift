// SPDX-License-Identifier: Apache-2.0

/// Starts each child on the least loaded node: the one whose children have the lowest ``Child/cost`` for its weight and
/// its spare capacity. That is measured by CPU use, memory use, queued calls and the number of children.
///
/// By default, each child is placed once and stays until its node is lost, or the hub is rebalanced. A node that
/// has not reported its load yet is assumed to have the average load.
public struct LoadBalancer: DistributionStrategy, Hashable {
    /// How often nodes measure their load, and how they average it.
    public var measurement: LoadMeasurement
    /// Whether the hub is rebalanced when a node joins; `false` by default.
    public var movesOnJoin: Bool

    /// Creates the strategy; by default, it averages 30 measurements that are 10 seconds apart.
    public init(measurement: LoadMeasurement = LoadMeasurement(), movesOnJoin: Bool = false) {
        self.measurement = measurement
        self.movesOnJoin = movesOnJoin
    }

    /// The same as `measurement`; never `nil`.
    public var loadMeasurement: LoadMeasurement? { measurement }

    /// Chooses by hashing with the view's weights, without regard to load.
    public func owners(of children: [ChildID], copies: Int, in view: PlacementView) -> [[NodeName]] {
        RendezvousHashing().owners(of: children, copies: copies, in: view)
    }

    /// Places each child on the member that is least loaded once the earlier children are counted. Further copies go by
    /// hashing.
    public func place(
        _ children: [Child], _ options: StartOptions?, copies: Int, in view: PlacementView
    ) -> [[NodeName]]? {
        var balance = Balance(view.members)
        return zip(children, owners(of: children.map(\.id), copies: copies, in: view)).map { child, hashed in
            guard let node = balance.leastLoaded(for: child.cost, hash: SlotTable.hash(child.id.rawValue)) else {
                return []
            }
            balance.add(child.cost, to: node)
            return [node] + hashed.filter { $0 != node }.prefix(max(0, copies - 1))
        }
    }
}

extension DistributionStrategy where Self == LoadBalancer {
    /// Starts each child on the least loaded node.
    ///
    /// - Parameters:
    ///   - history: the number of measurements to average per node.
    ///   - decay: the weight of each measurement relative to the next newer one, from 0 to 1.
    ///   - interval: the time between measurements.
    ///   - movesOnJoin: whether the hub is rebalanced when a node joins.
    public static func loadBalancer(
        history: Int = 30, decay: Double = 0.9, interval: Duration = .seconds(10), movesOnJoin: Bool = false
    ) -> Self {
        Self(
            measurement: LoadMeasurement(interval: interval, history: history, decay: decay), movesOnJoin: movesOnJoin)
    }
}
