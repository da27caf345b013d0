// SPDX-License-Identifier: Apache-2.0

public import HubCore

/// The choice to store nothing, which `.memory` returns. States are then only in the memory of the nodes.
///
/// A hub takes this value as a setting, and never calls it.
public struct NodeMemory: HubStore {
    /// Keeps nothing.
    public func write(_ records: [StoredRecord]) -> Set<StoredRecord.Key> { [] }
    /// Has nothing to delete.
    public func delete(_ records: [StoredRecord]) -> Bool { true }
    /// Finds nothing.
    public func read(_ keys: [StoredRecord.Key]) -> [StoredRecord] { [] }
    /// Lists nothing.
    public func children(of hub: HubID, after last: ChildID?, limit: Int) -> [StoredRecord] { [] }
    /// Lists nothing.
    public func states(of hub: HubID, after last: ChildID?, limit: Int) -> [StoredRecord] { [] }
}

extension HubStore where Self == NodeMemory {
    /// Keeps states only in memory. They move with their processes, so they survive a rolling deploy. A crash loses
    /// those that have no replica, and a restart of all nodes loses all.
    public static var memory: NodeMemory { NodeMemory() }
}
