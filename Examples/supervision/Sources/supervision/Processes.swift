// SPDX-License-Identifier: Apache-2.0

import Distributed
import ProcessHub

/// Counts the jobs that it has done. It is what a `GenServer` is in Elixir: the initializer is `init`, and a
/// distributed method is a `handle_call`.
///
/// `Handover` keeps its count through a move or a failure. No other node has the count, so a crash loses it.
distributed actor Worker: Handover {
    struct Arguments: Codable, Sendable { var queue: String }
    struct ConnectionLost: Error {}

    private let queue: String
    private var jobs = 0
    private var isConnected = true

    init(_ arguments: Arguments, actorSystem: HubActorSystem) {
        self.actorSystem = actorSystem
        queue = arguments.queue
    }

    distributed func work() { jobs += 1 }
    distributed func done() -> Int { jobs }
    distributed func report() -> String { "\(queue) on node \(context.hub.node.name)" }
    distributed func disconnect() { isConnected = false }
    distributed func isOnline() -> Bool { isConnected }

    /// The worker's background task. If it throws, the hub restarts the worker with its count.
    func run() async throws {
        while isConnected { try await Task.sleep(for: .milliseconds(50)) }
        throw ConnectionLost()
    }

    func prepareHandoverState() -> Int { jobs }
    func alterHandoverState(_ received: Int) { jobs = received }
}

/// A balance that must outlive its node. `Replicated` uses the same two methods to copy it to a replica.
distributed actor Ledger: Replicated {
    /// A call is answered only once the replica has its change.
    static var replication: CopyPace { .synchronous }

    private var balance = 0

    init(_: NoArguments, actorSystem: HubActorSystem) { self.actorSystem = actorSystem }

    distributed func book(_ amount: Int) -> Int {
        balance += amount
        return balance
    }

    func prepareHandoverState() -> Int { balance }
    func alterHandoverState(_ received: Int) { balance = received }
}

/// The parent of its workers, which run on its node and are stopped with it. It also watches them, as a monitor does.
distributed actor Team: Handover {
    private var stopped: [ChildID] = []

    init(_: NoArguments, actorSystem: HubActorSystem) { self.actorSystem = actorSystem }

    distributed func hire(_ ids: [ChildID]) async throws {
        let children = ids.map { Child(Worker.self, id: $0, .init(queue: "mail"), parent: context.id.child) }
        let workers = try await context.hub.start(children).result.processes(as: Worker.self)
        try await watch(workers) { try await $0.ended($1) }
    }

    distributed func ended(_ end: ProcessEnd) { if end.reason == .stopped { stopped.append(end.id) } }
    distributed func leavers() -> [ChildID] { stopped }

    func prepareHandoverState() -> [ChildID] { stopped }
    func alterHandoverState(_ received: [ChildID]) { stopped = received }
}
