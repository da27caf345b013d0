// SPDX-License-Identifier: Apache-2.0

internal import HubCore

/// A start of one or more processes that is in progress. It proceeds whether or not you await it.
///
/// ```swift
/// let many = hub.start(children)
/// let ids = try await many.result.ids
/// ```
public struct StartOperation: Sendable {
    let tracker: OperationTracker
    let hub: Hub

    /// The result, available once every child has an outcome or the deadline has passed. Any task may await it any
    /// number of times. Cancelling that task cancels neither the wait nor the operation. This node's registry already
    /// reflects the result.
    ///
    /// - Throws: ``HubError`` if no child was tried at all (not executed): ``HubError/Code/nodeNotRunning`` if the node
    ///   was not running by the deadline, or ``HubError/Code/nodeStopped``.
    public var result: StartResult {
        get async throws(HubError) {
            try await hub.outcome(of: tracker).started(hub.resolver, replicas: hub.runtime.activeReplicas)
        }
    }
}

/// A stop in progress. It proceeds whether or not you await it.
public struct StopOperation: Sendable {
    let tracker: OperationTracker
    let hub: Hub
    /// The nodes of the children's active replicas when the stop was requested.
    let replicas: [ChildID: [NodeName]]

    /// The result, available once every child has an outcome or the deadline has passed. Any task may await it any
    /// number of times. Cancelling that task cancels neither the wait nor the operation.
    ///
    /// - Throws: ``HubError`` if no child was tried at all (not executed): ``HubError/Code/nodeNotRunning`` if the node
    ///   was not running by the deadline, or ``HubError/Code/nodeStopped``.
    public var result: StopResult {
        get async throws(HubError) {
            try await hub.outcome(of: tracker).stopped(replicas: replicas, hasState: hub.runtime.mayHaveState)
        }
    }
}
