// SPDX-License-Identifier: Apache-2.0

import CoreMetrics
import Distributed
import HubMetrics
import HubTesting
import ProcessHub
import TestSupport
import Testing

private struct Intercepting: CallInterceptor {
    let body: @Sendable (InterceptedCall, () async throws -> Void) async throws -> Void

    func intercept(_ call: InterceptedCall, next: () async throws -> Void) async throws { try await body(call, next) }
}

/// Misbehaves on one side of a call to `write`, in the way that the process's id names.
private struct Unruly: CallInterceptor {
    struct No: Error {}
    let side: InterceptedCall.Side

    func intercept(_ call: InterceptedCall, next: () async throws -> Void) async throws {
        guard call.side == side, call.method != "read()" else { return try await next() }
        switch call.id.child {
        case "throws": throw No()
        case "throws listed": throw Notebook.Full()
        case "throws overloaded": throw HubError(.overloaded, "slow down", outcome: .executed)
        case "skips": return
        case "swallows": try? await next()
        case "repeats": for _ in 1...2 { try? await next() }
        default:
            try await next()
            throw No()
        }
    }
}

@Suite("Interceptors", .live)
struct InterceptorTests {
    @Test("local and remote calls and casts pass the interceptors of both sides in order")
    func order() async throws {
        let log = Logbook()
        let interceptors = ["outer", "inner"].map { name in
            Intercepting { call, next in
                log.add("\(name) \(call.side) \(call.node) \(call.id) \(call.kind).\(call.method) \(call.isCast)")
                try await next()
            }
        }
        try await withTestCluster(nodes: 1) {
            $0.processes = [Notebook.self]
            $0.interceptors = interceptors
        } body: { cluster in
            try await cluster.hub.start(Notebook.self, id: "n")
            for node in [TestCluster.caller, "a"] {
                let notebook = try cluster.hub(on: node).process("n", as: Notebook.self)
                for isCast in [false, true] {
                    if isCast {
                        try await notebook.cast { try await $0.write("x") }
                    } else {
                        try await notebook.write("x")
                    }
                    try await eventually { log.lines.count == 4 }
                    let places = ["outer caller \(node)", "inner caller \(node)", "outer process a", "inner process a"]
                    #expect(log.take() == places.map { "\($0) test/n Notebook.write(_:) \(isCast)" })
                }
            }
            #expect(try await cluster.hub.process("n", as: Notebook.self).read().count == 4)
        }
    }

    @Test("a deadline that the caller's side sets reaches the process's side")
    func deadline() async throws {
        let log = Logbook()
        let hour = Intercepting { call, next in
            let minutes = call.deadline.map {
                Int((ContinuousClock.now.duration(to: $0) / .seconds(600)).rounded()) * 10
            }
            log.add("\(call.side) \(minutes ?? -1)")
            try await withCallDeadline(.seconds(3_600)) { try await next() }
        }
        try await withTestCluster(nodes: 1) {
            $0.processes = [Notebook.self]
            $0.interceptors = [hour]
        } body: { cluster in
            try await cluster.hub.start(Notebook.self, id: "n").write("x")
            #expect(log.lines == ["caller 0", "process 60"])
        }
    }

    @Test(
        "whatever an interceptor does, a method runs at most once and its caller learns whether it did",
        arguments: [InterceptedCall.Side.caller, .process], [TestCluster.caller, "a"])
    func unruly(side: InterceptedCall.Side, node: NodeName) async throws {
        try await withTestCluster(nodes: 1) {
            $0.processes = [Notebook.self]
            $0.interceptors = [Unruly(side: side)]
        } body: { cluster in
            let hub = try cluster.hub(on: node)
            func write(_ id: ChildID) async throws -> (error: (any Error)?, runs: Int) {
                let notebook = try await hub.start(Notebook.self, id: id)
                var failure: (any Error)?
                do { try await notebook.write("x") } catch { failure = error }
                return (failure, try await notebook.read().count)
            }
            func isRefused(_ result: (error: (any Error)?, runs: Int), _ code: HubError.Code) -> Bool {
                let error = result.error as? HubError
                return error?.code == code && error?.outcome == .notExecuted && result.runs == 0
            }
            let thrown = try await write("throws")
            #expect(side == .caller ? thrown.error is Unruly.No && thrown.runs == 0 : isRefused(thrown, .refused))
            let listed = try await write("throws listed")
            #expect(listed.error is Notebook.Full && listed.runs == 0)
            if side == .process { #expect(isRefused(try await write("throws overloaded"), .overloaded)) }
            #expect(isRefused(try await write("skips"), .refused))
            let repeated = try await write("repeats")
            #expect(repeated.error == nil && repeated.runs == 1)
            let late = try await write("throws afterwards")
            #expect((side == .caller ? late.error is Unruly.No : late.error is RemoteError) && late.runs == 1)
            let swallowing = try await hub.start(Notebook.self, id: "swallows")
            await #expect(throws: Notebook.Full.self) { try await swallowing.refuse() }
        }
    }

    @Test("the caller's side can retry a call that the process's side refused")
    func retry() async throws {
        let log = Logbook()
        let retrying = Intercepting { call, next in
            guard call.side == .caller else {
                log.add("attempt")
                if log.lines.count == 1 { throw Unruly.No() }
                return try await next()
            }
            do { try await next() } catch let error as HubError where error.outcome == .notExecuted { try await next() }
        }
        try await withTestCluster(nodes: 1) {
            $0.processes = [Notebook.self]
            $0.interceptors = [retrying]
        } body: { cluster in
            let notebook = try await cluster.hub.start(Notebook.self, id: "n")
            try await notebook.write("x")
            #expect(log.lines.count == 2)
            #expect(try await notebook.read() == ["x"])
        }
    }

    @Test("a replica that answers a read has its node's interceptors, and shows the hub's own id")
    func replica() async throws {
        let log = Logbook()
        let noting = Intercepting { call, next in
            if call.side == .process { log.add("\(call.node) \(call.id)") }
            try await next()
        }
        try await withTestCluster(nodes: 2) {
            $0.processes = [Notebook.self]
            $0.redundancy = .replicated(2)
            $0.interceptors = [noting]
        } body: { cluster in
            try await cluster.hub.start(Notebook.self, id: "n")
            try await cluster.settle()
            for replica in try cluster.hub.replicas("n", as: Notebook.self) {
                _ = try await replica.call { try await $0.read() }
            }
            #expect(log.lines.sorted() == ["a test/n", "b test/n"])
        }
    }

    @Test("metrics count calls, errors and durations by method and side")
    func metrics() async throws {
        let backend = PrometheusMetrics()
        let interceptor: MetricsInterceptor = withMetricsFactory(backend) { .metrics }
        try await withTestCluster(nodes: 1) {
            $0.processes = [Notebook.self]
            $0.interceptors = [interceptor]
        } body: { cluster in
            let notebook = try await cluster.hub.start(Notebook.self, id: "n")
            for _ in 1...3 { try await notebook.write("x") }
            try? await notebook.refuse()
        }
        let lines = backend.text().split(separator: "\n").map(String.init)
        for side in ["caller", "process"] {
            for (name, method, value) in [
                ("calls_total", "write(_:)", 3), ("call_errors_total", "write(_:)", 0),
                ("call_errors_total", "refuse()", 1), ("call_duration_seconds_count", "write(_:)", 3),
            ] {
                let labels = #"hub="test",kind="Notebook",method="\#(method)",side="\#(side)""#
                #expect(lines.contains("process_hub_\(name){\(labels)} \(value)"), "\(name) \(labels)")
            }
        }
    }
}
