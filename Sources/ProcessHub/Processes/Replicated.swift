// SPDX-License-Identifier: Apache-2.0

public import Distributed
public import HubCore

/// A process whose state is replicated to other nodes, so it survives the failure of its own node.
///
/// ``HubConfiguration/redundancy`` sets the number of nodes.
public protocol Replicated: Handover {
    /// How soon changes reach the replicas; within 100 ms by default.
    static var replication: CopyPace { get }
    /// The read-only methods, which a replica may answer through ``read(_:)``. None by default.
    static var reads: Set<MethodName> { get }
}

extension Replicated {
    /// By default, a change reaches the replicas within about 100 ms.
    public static var replication: CopyPace { .every(.milliseconds(100)) }
    /// By default empty, so a replica answers no calls.
    public static var reads: Set<MethodName> { [] }
    /// By default, changes reach the store at the same pace as the replicas.
    public static var saving: CopyPace { replication }

    static var copyPlan: CopyPlan {
        CopyPlan(interval: replication.interval, isSynchronous: replication.isSynchronous, reads: reads)
    }
}
