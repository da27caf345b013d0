// SPDX-License-Identifier: Apache-2.0

internal import Distributed
public import HubCore
internal import Synchronization

/// One instance of a replicated child.
public struct Replica<Process: HubProcess>: Sendable {
    /// The node that the instance is assigned to; it may not exist there yet.
    public let node: NodeName
    /// Whether the instance was active or on standby when the replicas were listed.
    public let role: Role
    private let process: Process
    /// Whether ordinary calls are routed to this instance.
    private let isCalled: Bool
    private let hub: Hub

    init(_ process: Process, of hub: Hub, on node: NodeName, _ role: Role, isCalled: Bool) {
        self.hub = hub
        self.process = process
        self.node = node
        self.role = role
        self.isCalled = isCalled
    }

    /// Calls this specific instance.
    ///
    /// A passive replica answers only the methods listed in ``Replicated/reads``. A call to a replica that is still
    /// being made waits for it, up to the call's deadline.
    ///
    /// - Throws: the method's error, or ``HubError``: ``HubError/Code/notActive`` for a method that is not read-only,
    ///   ``HubError/Code/unknownProcess`` if the instance no longer exists on the node, or was not made in time.
    public func call<Value: Sendable>(_ body: @Sendable (Process) async throws -> Value) async throws -> Value {
        if isCalled { return try await body(process) }
        var frame = CallFrame.current
        frame.copyTarget = CopyTarget(process.id, on: node) {
            hub.runtime.replicas(of: process.id.child).dropFirst().contains { $0.node == node }
        }
        return try await CallFrame.$current.withValue(frame) { try await body(process) }
    }
}

extension Hub {
    /// Returns a child's instances, starting with the one that receives calls; empty if the child is not running. The
    /// other locations are computed from the membership, so a newly assigned replica may not exist yet.
    ///
    /// - Throws: ``HubError``: the id is invalid, the child is known and of another kind, or the type cannot be a kind.
    public func replicas<P: HubProcess>(_ id: ChildID, as type: P.Type) throws(HubError) -> [Replica<P>] {
        let process = try process(id, as: type)
        return runtime.replicas(of: id).enumerated().map { index, replica in
            Replica(process, of: self, on: replica.node, replica.role, isCalled: index == 0)
        }
    }
}

/// The result of reading from a process or one of its replicas.
public struct CopiedValue<Value: Sendable>: Sendable {
    /// What the closure returned.
    public let value: Value
    /// The age of the state that was read; zero if the process itself answered.
    public let age: Duration
    /// The number of finished calls that the state reflects; `nil` if the answer came from another node.
    public let version: Int?
}

extension Replicated {
    /// Reads from the nearest replica, which is fast but may be slightly stale.
    ///
    /// If this node has a replica, that replica answers the methods listed in ``reads``. All other calls go to the
    /// process itself.
    public nonisolated func read<Value: Sendable>(
        _ call: @Sendable (Self) async throws -> Value
    ) async throws -> CopiedValue<Value> {
        let target = CopyTarget(id)
        var frame = CallFrame.current
        frame.copyTarget = target
        let process = try Self.resolve(id: id, using: actorSystem)
        let value = try await CallFrame.$current.withValue(frame) { try await call(process) }
        let (version, age) = target.answered.withLock(\.self)
        return CopiedValue(value: value, age: age, version: version.map(Int.init(clamping:)))
    }
}
