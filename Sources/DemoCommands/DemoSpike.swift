// SPDX-License-Identifier: Apache-2.0

internal import Distributed
internal import ProcessHub

/// The demo's process with a method that keeps a core busy.
distributed actor Renderer: HubProcess {
    init(_: NoArguments, actorSystem: HubActorSystem) { self.actorSystem = actorSystem }

    distributed func render() {
        let end = ContinuousClock.now + .milliseconds(10)
        while .now < end {}
    }
}

/// The demo's overload test, and its results: the nodes get three times as many calls as they can serve.
struct DemoSpike: Codable, Hashable, Sendable {
    /// Answers per second: `capacity` with callers that each wait for their answer, and `rate` during the spike.
    var capacity = 0
    var rate = 0
    var calls = 0
    var answered = 0
    var refused = 0

    /// Measures the capacity for half of `time`, and then overloads the nodes for all of `time`.
    static func run(on hub: Hub, for time: Duration) async throws -> DemoSpike {
        let ids = (0..<300).map { ChildID("renderer-\($0)") }
        let children = ids.map { Child(Renderer.self, id: $0) }
        _ = try await hub.start(children, options: .init(deadline: .seconds(30))).result.get()
        let renderers = try ids.map { try hub.process($0, as: Renderer.self) }
        var spike = DemoSpike(capacity: await capacity(of: renderers, for: time / 2))
        try await spike.offer(to: renderers, for: time)
        _ = try await hub.stop(ids, options: .init(deadline: .seconds(30))).result.get()
        return spike
    }

    private static func capacity(of renderers: [Renderer], for time: Duration) async -> Int {
        let begun = ContinuousClock.now
        let answers = await (0..<32).concurrentMap { _ in
            var answers = 0
            while .now < begun + time { if await call(oneOf: renderers) == nil { answers += 1 } }
            return answers
        }.reduce(0, +)
        return Int(Double(answers) / (begun.duration(to: .now) / .seconds(1)))
    }

    /// Makes calls at a fixed rate, without waiting for earlier ones (an open loop).
    private mutating func offer(to renderers: [Renderer], for time: Duration) async throws {
        let begun = ContinuousClock.now
        let count = Int(3 * Double(capacity) * (time / .seconds(1)))
        let ends = try await withThrowingTaskGroup(of: HubError.Code?.self) { group in
            for number in 0..<count {
                let due = begun + time * number / count
                if .now < due { try await Task.sleep(until: due) }
                group.addTask { await Self.call(oneOf: renderers) }
            }
            return try await group.reduce(into: [HubError.Code?]()) { $0.append($1) }
        }
        calls = count
        answered = ends.count { $0 == nil }
        refused = ends.count { $0 == .overloaded }
        rate = Int(Double(answered) / (begun.duration(to: .now) / .seconds(1)))
    }

    /// Calls a random renderer, and returns the code of the error, if any.
    private static func call(oneOf renderers: [Renderer]) async -> HubError.Code? {
        do {
            try await withCallDeadline(.seconds(2)) { try await renderers.randomElement()?.render() }
            return nil
        } catch {
            return (error as? HubError)?.code ?? .internalFault
        }
    }
}
