// SPDX-License-Identifier: Apache-2.0

import Distributed
import HubSimulator
import ProcessHub
import Synchronization

/// The history of one test cluster, which its callers and its processes write.
final class LiveHistory: Sendable {
    /// Processes find it by the number in their arguments.
    static let all = Mutex<[LiveHistory]>([])

    let number: Int
    let history = Mutex(History())
    private let start = ContinuousClock.now

    private init(number: Int) { self.number = number }

    static func make() -> LiveHistory {
        all.withLock { all in
            all.append(LiveHistory(number: all.count))
            return all[all.count - 1]
        }
    }

    var now: Time { Time(ContinuousClock.now - start) }

    func sleep(until time: Time) async throws { try await Task.sleep(until: start + .nanoseconds(time)) }

    /// - Returns: the operation's place in the history.
    func asked(_ verb: History.Verb, _ id: String, on node: String, within deadline: Time) -> Int {
        history.withLock { history in
            history.operations.append(.init(verb, id, on: node, at: now, within: deadline))
            return history.operations.count - 1
        }
    }
}

/// What both kinds of modelled process do: they are slow or fail as their arguments say, and report their lives.
final class ModelledLife: Sendable {
    struct Arguments: Codable, Sendable {
        let history: Int
        let id: String
        /// The name of one of the simulator's kinds.
        let manner: String
        let number: Int
    }

    struct Failure: Error {}

    private let live: LiveHistory
    private let arguments: Arguments
    private let place: Int
    private let mustFail = Atomic(false)

    init(_ arguments: Arguments, kind: ProcessKind, on node: NodeName) async throws {
        let live = LiveHistory.all.withLock { $0[arguments.history] }
        self.live = live
        self.arguments = arguments
        place = live.history.withLock { history in
            history.instances.append(
                .init(arguments.id, kind: kind.rawValue, arguments: arguments.number, on: node.rawValue, at: live.now))
            return history.instances.count - 1
        }
        if arguments.manner == "slow" { try await Task.sleep(for: .milliseconds(300)) }
        if arguments.number == 0 { throw Failure() }
        live.history.withLock { $0.instances[place].made = live.now }
    }

    /// An initializer that throws is not followed by `terminate`.
    deinit { end() }

    var now: Time { live.now }

    func fail() { mustFail.store(true, ordering: .relaxed) }

    func run() async throws {
        live.history.withLock { $0.instances[place].ran = $0.instances[place].ran ?? now }
        while arguments.manner != "crash", !mustFail.load(ordering: .relaxed) {
            try await Task.sleep(for: .milliseconds(50))
        }
        live.history.withLock { $0.instances[place].hasFailed = true }
        throw Failure()
    }

    func terminate() async {
        live.history.withLock { $0.instances[place].terminated = now }
        if arguments.manner == "lazy" { try? await Task.sleep(for: .milliseconds(300)) }
        end()
    }

    private func end() { live.history.withLock { $0.instances[place].ended = min($0.instances[place].ended, now) } }

    func act(_ act: Act, in context: ProcessContext) {
        switch act {
        case .nothing: break
        case .fail: fail()
        case .deferMoves:
            live.history.withLock { $0.instances[place].hasDeferred = true }
            context.deferMoves(atMost: .seconds(2))
        case .quit:
            _ = live.asked(.stop, arguments.id, on: "itself", within: 0)
            context.stop()
        }
    }

    enum Act: Codable { case nothing, fail, quit, deferMoves }
}

distributed actor ModelledWorker: Handover {
    private var life: ModelledLife?
    private var firstCall: Time?

    static func configure(restarts: inout RestartSettings) { restarts.giveUpAfter = 3 }

    init(_ arguments: ModelledLife.Arguments, actorSystem: HubActorSystem) async throws {
        self.actorSystem = actorSystem
        life = try await ModelledLife(arguments, kind: Self.kind, on: context.hub.node.name)
    }

    func run() async throws { try await life?.run() }
    func terminate(_: TerminationReason) async { await life?.terminate() }
    func prepareHandoverState() -> [Time] { firstCall.map { [$0] } ?? [] }
    func alterHandoverState(_ received: [Time]) { firstCall = received.first }

    /// - Returns: the time of the oldest call in the state.
    distributed func act(_ act: ModelledLife.Act) -> Time? {
        life?.act(act, in: context)
        firstCall = firstCall ?? life?.now
        return firstCall
    }
}

/// The other kind, which has no state.
distributed actor ModelledHelper: HubProcess {
    private var life: ModelledLife?

    init(_ arguments: ModelledLife.Arguments, actorSystem: HubActorSystem) async throws {
        self.actorSystem = actorSystem
        life = try await ModelledLife(arguments, kind: Self.kind, on: context.hub.node.name)
    }

    func run() async throws { try await life?.run() }
    func terminate(_: TerminationReason) async { await life?.terminate() }
    distributed func act(_ act: ModelledLife.Act) { life?.act(act, in: context) }
}

/// Makes one watch, and notes in its operation when it fires.
distributed actor ModelledWatcher: HubProcess {
    struct Arguments: Codable, Sendable { let history, operation: Int }
    private let arguments: Arguments

    init(_ arguments: Arguments, actorSystem: HubActorSystem) {
        self.actorSystem = actorSystem
        self.arguments = arguments
    }

    distributed func begin(_ id: String) async throws {
        let hub = context.hub
        if hub.knownChild(ChildID(id))?.kind == ModelledHelper.kind {
            try await watch(hub.process(ChildID(id), as: ModelledHelper.self)) { try await $0.ended($1) }
        } else {
            try await watch(hub.process(ChildID(id), as: ModelledWorker.self)) { try await $0.ended($1) }
        }
    }

    distributed func ended(_ end: ProcessEnd) {
        let live = LiveHistory.all.withLock { $0[arguments.history] }
        live.history.withLock { $0.operations[arguments.operation].fired.append(live.now) }
    }
}
