// SPDX-License-Identifier: Apache-2.0

public import Distributed
public import HubCore

/// A process whose state is replicated to other nodes, so it survives the failure of its own node.
///
/// ``HubConfiguration/redundancy`` sets the number of nodes.
public protocol Replicated: Handover {
    /// How soon changes reach the replicas; before each answer by default.
    static var replication: CopyPace { get }
    /// The read-only methods, which a replica may answer through ``read(_:)``. None by default.
    static var reads: Set<MethodName> { get }
}

extension Replicated {
    /// By default, a call is answered when the replicas have its changes.
    public static var replication: CopyPace { .unchosen }
    /// By default empty, so a replica answers no calls.
    public static var reads: Set<MethodName> { [] }
    /// By default, changes reach the store at the same pace as the replicas.
    public static var saving: CopyPace { replication }

    static var copyPlan: CopyPlan { CopyPlan(replication, reads: reads) }
}

extension CopyPlan {
    init(_ pace: CopyPace, reads: Set<MethodName>) {
        self.init(interval: pace.interval, isSynchronous: pace.isSynchronous, reads: reads)
        isDefault = pace.isDefault
    }
}
