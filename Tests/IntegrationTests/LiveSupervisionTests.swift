// SPDX-License-Identifier: Apache-2.0

import Foundation
import HubSimulator
import HubTesting
import ProcessHub
import Synchronization
import TestSupport
import Testing

/// Plays the simulator's profile `supervision` on real nodes, through the public API, and has its model judge them.
/// `PHUB_SEED` chooses other requests and faults.
@Suite("LiveSupervision", .live)
struct LiveSupervisionTests {
    private static let seed = ProcessInfo.processInfo.environment["PHUB_SEED"].flatMap { UInt64($0) } ?? 1

    @Test("a few seconds of overlapping operations are as the reference model allows")
    func briefly() async throws { try await judge(seed: Self.seed, for: .seconds(30), pace: 10, store: .none) }

    @Test(
        "a minute of overlapping operations and faults is as the reference model allows", .needs(.fullRun),
        arguments: [TestStore.none, .perNode, .shared].enumerated().map { ($1, UInt64($0)) })
    func minute(store: TestStore, offset: UInt64) async throws {
        try await judge(seed: Self.seed + offset, for: .seconds(60), pace: 1, store: store)
    }

    /// - Parameter pace: by how much the plan is sped up. Only a plan at its own pace has faults.
    private func judge(seed: UInt64, for duration: Time, pace: Time, store: TestStore) async throws {
        let plan = PlanMaker.plan(seed: seed, nodes: 3, duration: duration, profile: .supervision)
        let live = LiveHistory.make()
        let history = try await withTestCluster(nodes: 2, store: store, options: .init(callDeadline: .seconds(2))) {
            $0.processes = [ModelledWorker.self, ModelledHelper.self, ModelledWatcher.self]
        } body: { cluster in
            let labelled = try await cluster.addNode(traits: NodeTraits(labels: Player.label))
            live.history.withLock { $0.labelled = [labelled.rawValue] }
            try await Player(cluster: cluster, nodes: cluster.nodes, live: live).play(plan, pace: pace)
            return live.history.withLock { $0 }
        }
        #expect(history.operations.contains { $0.answer == .done } && history.instances.contains { $0.ran != nil })
        if let finding = SupervisionModel(history).finding { Issue.record("seed \(seed): \(finding)") }
    }
}

/// Performs the requests and faults of a plan on a test cluster, and writes its history.
private struct Player {
    static let label = ["region": "eu"]

    let cluster: TestCluster
    let nodes: [NodeName]
    let live: LiveHistory

    func play(_ plan: Plan, pace: Time) async throws {
        let start = live.now
        try await withThrowingDiscardingTaskGroup { group in
            for request in plan.requests {
                group.addTask {
                    try await live.sleep(until: start + request.time / pace)
                    await perform(request)
                }
            }
            for second in stride(from: 0, to: plan.duration / pace, by: Int(Time.seconds(1))) {
                group.addTask {
                    try await live.sleep(until: start + second)
                    await look()
                }
            }
            for planned in plan.faults where pace == 1 {
                try await live.sleep(until: start + planned.time)
                try await strike(planned.fault)
            }
        }
        // The model lets nodes be behind for some seconds, so only a later look can show a wrong outcome.
        try await Task.sleep(for: .seconds(pace == 1 ? 8 : 3.1))
        await look()
    }

    // MARK: - Faults

    private func strike(_ fault: Fault) async throws {
        let began = live.now
        switch fault {
        case .pause(let seat, let span?):
            try await cluster.pause(nodes[seat])
            try await live.sleep(until: began + span)
            try await cluster.resume(nodes[seat])
        case .split(let seats, let span?):
            try await cluster.partition(seats.map { nodes[$0] })
            try await live.sleep(until: began + span)
            try await cluster.heal()
        case .crash(let seat, let span?), .vanish(let seat, let span?):
            try await cluster.crash(nodes[seat])
            endInstances(on: nodes[seat])
            try await live.sleep(until: began + span)
            try await cluster.restart(nodes[seat])
        case .leave(let seat, _), .empty(let seat, _), .sever(let seat, _): try await cluster.restart(nodes[seat])
        default: Issue.record("a test cluster cannot \(fault.words)")
        }
        live.history.withLock { history in
            history.addUnrest(began...live.now + .seconds(1))
            // A watcher saves no state, so its watch may be lost, or be left on both sides.
            for index in history.operations.indices where history.operations[index].verb == .watch {
                if history.operations[index].fired.first ?? .max >= began {
                    history.operations[index].answer = .unknown
                }
            }
        }
    }

    private func endInstances(on node: NodeName) {
        live.history.withLock { history in
            for index in history.instances.indices where history.instances[index].node == node.rawValue {
                history.instances[index].ended = min(history.instances[index].ended, live.now)
            }
        }
    }

    // MARK: - Requests

    private func perform(_ request: Request) async {
        guard let hub = try? cluster.hub(on: nodes[request.seat]) else { return }
        let (id, deadline) = (ChildID(request.children[0]), Duration.nanoseconds(request.deadline))
        switch request.asks {
        case .launch(let manner): await start(manner, request, on: hub)
        case .end: await record(.stop, request) { _ in try await hub.stop(id, options: .init(deadline: deadline)) }
        case .pin(let seat):
            await record(.move(to: nodes[seat].rawValue), request) { _ in
                try await hub.move(id, to: nodes[seat], deadline: deadline)
            }
        case .restart: await record(.restart, request) { _ in try await hub.restart(id, deadline: deadline) }
        case .change(let value):
            await record(.change(Int(value)), request) { _ in
                try await hub.update(
                    id, metadata: ["of": .integer(Int64(value))], tags: ["\(value)"], deadline: deadline)
            }
        case .watch:
            await record(.watch, request) { place in
                let arguments = ModelledWatcher.Arguments(history: live.number, operation: place)
                try await hub.start(ModelledWatcher.self, id: "watcher-\(place)", arguments).begin(id.rawValue)
            }
        case .fail: await act(.fail, id, on: hub)
        case .quit: await act(.quit, id, on: hub)
        case .deferMoves: await act(.deferMoves, id, on: hub)
        case .retag, .update, .rebalance: Issue.record("the workload has no \(request.words)")
        }
    }

    private func start(_ manner: String, _ request: Request, on hub: Hub) async {
        let (id, isHelper) = (ChildID(request.children[0]), ["slow", "rare"].contains(manner))
        let number = Int(request.arguments ?? 1)
        let arguments = ModelledLife.Arguments(history: live.number, id: id.rawValue, manner: manner, number: number)
        var child =
            isHelper ? Child(ModelledHelper.self, id: id, arguments) : Child(ModelledWorker.self, id: id, arguments)
        var spec = History.Spec(kind: child.kind.rawValue, arguments: number, existing: request.existing)
        (spec.parent, spec.tag, spec.needsLabel) = (request.parent, request.tag.map(Int.init), request.requiresLabel)
        child.parent = spec.parent.map { ChildID($0) }
        child.tags = spec.tag.map { ["\($0)"] } ?? []
        child.requires = spec.needsLabel ? Self.label : [:]
        let options = StartOptions(
            deadline: .nanoseconds(request.deadline),
            existing: spec.existing == .refuse ? .refuse : spec.existing == .keep ? .keep : .update)
        await record(.start(spec), request) { _ in try await hub.start([child], options: options).result.get() }
    }

    private func record(_ verb: History.Verb, _ request: Request, _ body: (Int) async throws -> Void) async {
        let place = live.asked(verb, request.children[0], on: nodes[request.seat].rawValue, within: request.deadline)
        var answer = History.Answer.done
        do { try await body(place) } catch { answer = Self.answer(for: error) }
        live.history.withLock { ($0.operations[place].answer, $0.operations[place].answered) = (answer, live.now) }
    }

    private static func answer(for error: any Error) -> History.Answer {
        guard let error = error as? HubError, error.outcome != .unknown else { return .unknown }
        return switch error.code {
        case .alreadyStarted: .alreadyStarted
        case .unknownProcess: .unknownProcess
        case .startFailed: .startFailed
        case .gaveUp: .gaveUp
        case .deferred: .deferred
        default: .refused
        }
    }

    /// - Returns: the time of the oldest call in the state of the process.
    @discardableResult
    private func act(_ act: ModelledLife.Act, _ id: ChildID, on hub: Hub) async -> Time? {
        if let worker = try? hub.process(id, as: ModelledWorker.self) { return try? await worker.act(act) }
        try? await hub.process(id, as: ModelledHelper.self).act(act)
        return nil
    }

    private func look() async {
        let hub = cluster.hub
        let ids = live.history.withLock { Set($0.operations.map(\.id)) }
        for id in ids.sorted() {
            var look = History.Look(id, at: live.now)
            if let entry = hub.knownChild(ChildID(id)) {
                (look.kind, look.tag) = (entry.kind.rawValue, entry.tags.first.flatMap { Int($0) })
                if case .integer(let value)? = entry.metadata["of"] { look.metadata = Int(value) }
                if entry.host != nil { look.oldestCall = await act(.nothing, entry.id, on: hub) }
            }
            live.history.withLock { $0.looks.append(look) }
        }
    }
}
