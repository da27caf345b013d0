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
    public static var replication: CopyPace { .every(.milliseconds(100)) }
    public static var reads: Set<MethodName> { [] }
    public static var saving: CopyPace { replication }

    static var copyPlan: CopyPlan {
        CopyPlan(interval: replication.interval, isSynchronous: replication.isSynchronous, reads: reads)
    }
}
