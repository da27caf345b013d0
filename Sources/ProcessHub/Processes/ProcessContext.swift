// SPDX-License-Identifier: Apache-2.0

internal import Distributed
public import HubCore
internal import Logging

/// Information about a running process, available only inside that process.
public struct ProcessContext: Sendable {
    /// The process's hub and child id, which stay the same through restarts and moves.
    public let id: ProcessID
    private let info: InstanceInfo
    let actorSystem: HubActorSystem

    init(id: ProcessID, info: InstanceInfo, actorSystem: HubActorSystem) {
        self.id = id
        self.info = info
        self.actorSystem = actorSystem
    }

    /// The epoch of this instance, which is higher for each later instance. Pass it to your database as a fencing token
    /// against older writers. It is ``Epoch/none`` for an actor that you initialized directly.
    public var epoch: Epoch { info.epoch }
    /// Where this instance's initial state came from.
    public var activation: Activation { info.facts.activation }
    /// The node from which the process has moved here; `nil` unless a move has made this instance.
    public var formerNode: NodeName? { info.facts.formerNode }
    /// The clock to read and sleep on, so that a test can advance it. See <doc:TestingYourProcesses>.
    public var clock: HubClock { actorSystem.clock }

    /// Whether this instance is active or on standby now; always active without replicas.
    public var role: Role { info.facts.role }
    /// The process's current metadata. It includes changes by `alter` hooks, until the metadata or tags are updated.
    public var metadata: [String: MetadataValue] { info.facts.metadata }
    /// The process's current tags. They include changes by `alter` hooks, until the metadata or tags are updated.
    public var tags: Set<String> { info.facts.tags }

    /// Asks the hub to stop this process, like ``Hub/stop(_:options:)->()``. Regardless of its restart policy, it stays
    /// stopped until it is started explicitly, or a member that declares it starts.
    ///
    /// Returns immediately, and no new call starts. ``HubProcess/run()`` is cancelled at once. Running calls, including
    /// the current one, are cancelled only after the process's `shutdown` time. During a move or node shutdown, a call
    /// can still request a stop, but a `run()` cancelled for that reason cannot: its request is logged and ignored. Use
    /// ``finish()`` once the work is done. Does nothing for an actor that you initialized directly.
    ///
    /// If the process has calls in its outbox, it ends once they are delivered or given up, even if its node leaves or
    /// crashes first. A parent ends after its children, and serves calls until then.
    public func stop() {
        // In an entity's call, the stop takes effect only if the call succeeds.
        if info.inOpenCall({ $0.stops = true }) != nil { return }
        if actorSystem.calls.server.requestStop(of: info, always: CallFrame.current.turn?.isCall == true) { return }
        guard actorSystem.calls.table[id] != nil else { return }  // The child is stopped anyway.
        actorSystem.calls.logger.notice(
            "ignored context.stop(): the instance is moving, suspended or ending; context.finish() would hold",
            metadata: ["process": "\(Escaped("\(id)"))"])
    }

    /// Stops this process because its work is done, even if ``HubProcess/run()`` was cancelled meanwhile.
    ///
    /// Like ``stop()``, but it also holds during a move, a restart, a suspension or a node's shutdown, so no later
    /// instance repeats the work. Do not call it merely because `run()` was cancelled: every move would stop the
    /// process.
    public func finish() {
        if info.inOpenCall({ $0.stops = true }) == nil { actorSystem.calls.server.requestStop(of: info, always: true) }
    }

    /// Keeps this instance on its node until ``allowMoves()``, as a game may want until its round is over.
    ///
    /// It holds the whole tree that the process belongs to, and an update of its own arguments. It does not stop a move
    /// that has begun, and is not undone if the method throws. It ends with the instance.
    ///
    /// - Parameter limit: how long a move waits once it is due. A drain or a shutdown waits less, if it must.
    public func deferMoves(atMost limit: Duration) { tellHub(deferring: max(.zero, limit)) }

    /// Ends ``deferMoves(atMost:)``. A move that waits begins at once.
    public func allowMoves() {
        info.instance?.noteMove(within: nil)
        tellHub(deferring: nil)
    }

    /// How long a move or an update goes on waiting for this instance's deferral; `nil` if none waits for it.
    public var timeUntilMove: Duration? { info.instance?.timeUntilMove }

    /// Waits until a move or an update waits for this instance's deferral, and returns ``timeUntilMove``.
    ///
    /// Await it in ``HubProcess/run()``, to warn users or to end the work early.
    ///
    /// - Throws: `CancellationError` if the task is cancelled, or the instance has ended.
    public func moveIsDue() async throws(CancellationError) -> Duration {
        guard let time = await info.instance?.untilMoveIsDue() else { throw CancellationError() }
        return time
    }

    private func tellHub(deferring limit: Duration?) {
        if let instance = info.instance { instance.owner.report(.defersMoves(instance.activation, atMost: limit)) }
    }
}

extension HubProcess {
    /// Information about this process.
    public var context: ProcessContext {
        ProcessContext(id: id, info: id.info ?? InstanceInfo(), actorSystem: actorSystem)
    }
}
