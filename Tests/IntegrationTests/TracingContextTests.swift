// SPDX-License-Identifier: Apache-2.0

import Distributed
import Foundation
import HubClient
import HubGateway
import HubTesting
import InMemoryTracing
import Instrumentation
import NIOHTTP1
import ProcessHub
import TestSupport
import Testing
import Tracing

#if canImport(FoundationNetworking)
    import FoundationNetworking
#endif

/// Says in which trace its turns run.
distributed actor Traced: HubProcess {
    private var noted: [String: String]?
    init(_: NoArguments, actorSystem: HubActorSystem) { self.actorSystem = actorSystem }
    distributed func seen() -> [String: String] { ServiceContext.current?[HeaderInstrument.self] ?? [:] }
    distributed func note() { noted = seen() }
    distributed func lastNoted() -> [String: String]? { noted }
}

private struct HeaderInstrument: Instrument, ServiceContextKey {
    typealias Value = [String: String]

    func inject<Carrier, Inject: Injector>(
        _ context: ServiceContext, into carrier: inout Carrier, using injector: Inject
    ) where Inject.Carrier == Carrier {
        for (name, value) in context[Self.self] ?? [:] { injector.inject(value, forKey: name, into: &carrier) }
    }

    func extract<Carrier, Extract: Extractor>(
        _ carrier: Carrier, into context: inout ServiceContext, using extractor: Extract
    ) where Extract.Carrier == Carrier {
        context[Self.self] = ["traceparent", "tracestate", "baggage"].reduce(into: [:]) {
            $0[$1] = extractor.extract(key: $1, from: carrier)
        }
    }
}

@Suite("Tracing context", .live)
struct TracingContextTests {
    /// An OS process can be bootstrapped only once.
    private static let tracer = {
        let tracer = InMemoryTracer(recordInjections: false, recordExtractions: false)
        InstrumentationSystem.bootstrap(MultiplexInstrument([HeaderInstrument(), tracer]))
        return tracer
    }()

    private func tracing<T>(_ headers: [String: String], _ body: () async throws -> T) async rethrows -> T {
        var context = ServiceContext.topLevel
        context[HeaderInstrument.self] = headers
        return try await ServiceContext.$current.withValue(context, operation: body)
    }

    private func expectOwnContexts(of process: Traced) async throws {
        try await withThrowingDiscardingTaskGroup { group in
            // Turns that wait for each other share a task.
            for number in 0..<20 {
                let headers = ["traceparent": "t-\(number)", "baggage": "b"]
                group.addTask {
                    let traced = try await tracing(headers) { try await process.seen() }
                    let plain = try await process.seen()
                    #expect(traced == headers && plain.isEmpty)
                }
            }
        }
        let headers = ["traceparent": "cast-\(Int.random(in: 0 ... .max))"]
        try await tracing(headers) { try await process.cast { try await $0.note() } }
        #expect(try await process.lastNoted() == headers)
    }

    @Test("each call and cast runs in its caller's tracing context on any node; oversized headers are dropped")
    func crosses() async throws {
        _ = Self.tracer
        let a = Node(name: "a", cluster: "tracing")
        let near = try Hub("traced", on: a) { $0.processes = [Traced.self] }
        try await a.run {
            try await expectOwnContexts(of: near.start(Traced.self, id: "t"))
            let seed = try await a.whenListening()
            let b = Node(name: "b", discovery: .seeds([seed]), cluster: "tracing", traits: NodeTraits(weight: 0))
            let far = try Hub("traced", on: b) { $0.processes = [Traced.self] }
            try await b.run {
                try await eventually("b knows the process") { far.knownChild("t")?.host?.node == "a" }
                let process = try far.process("t", as: Traced.self)
                try await expectOwnContexts(of: process)
                let long = ["traceparent": "t", "baggage": String(repeating: "b", count: 8_000)]
                let seen = try await tracing(long) { try await process.seen() }
                #expect(seen == ["traceparent": "t"])
            }
        }
    }

    @Test("a call over HTTP goes on in the trace of its headers")
    func overHTTP() async throws {
        _ = Self.tracer
        try await AdminCluster.run(configure: { $0.processes = [Traced.self] }) { cluster in
            try await cluster.hubs[0].start(Traced.self, id: "t")
            let (path, call) = ("/v1/processes/t/call", #"{"method": "seen"}"#)
            let traced = try await cluster.send(.POST, path, call, headers: ["TraceParent": "t-1"])
            #expect(traced.text.contains(#"{"traceparent":"t-1"}"#))
            #expect(try await cluster.send(.POST, path, call).text.contains(#""result":{}"#))
        }
    }

    private struct Guest: Identifiable { let id = "ada" }

    @Test(
        "a request to a gateway goes on in its trace without its baggage, or in an outer one", arguments: [nil, "t-0"])
    func throughGateway(outer: String?) async throws {
        _ = Self.tracer
        try await withTestCluster(nodes: 1) {
            $0.processes = [Traced.self]
        } body: { cluster in
            let (ports, source) = AsyncStream.makeStream(of: Int.self)
            let server = try GatewayServer(cluster.hub, port: 0, onListening: { source.yield($0) }) { _ in Guest() }
            let process = try await cluster.hub.start(Traced.self, id: "t")
            let seen = Read<[String: String]>("seen")
            try server.gateway.processes { _ in process }.expose(seen, allow: { _, _ in true }) { try await $0.seen() }
            let serving = await tracing(outer.map { ["traceparent": $0] } ?? [:]) { Task { try await server.run() } }
            defer { serving.cancel() }
            let port = try #require(await ports.first { _ in true })
            let session = URLSessionConfiguration.ephemeral
            session.httpAdditionalHeaders = ["TraceParent": "t-1", "baggage": "b"]
            let url = try #require(URL(string: "http://127.0.0.1:\(port)/hub"))
            let client = GatewayClient(url, user: "ada", session: session) { nil }
            #expect(try await client.read(seen, "t", within: .seconds(600)) == ["traceparent": outer ?? "t-1"])
        }
    }

    @Test("an operator can opt in to the stable names alone, or to both", arguments: ["rpc", "http, rpc/dup,rpc"])
    func stableNames(optIn: String) async throws {
        let (tracer, id) = (Self.tracer, "absent-\(optIn.count)")
        try await withTestCluster(nodes: 1) {
            $0.processes = [Traced.self]
            $0.interceptors = [TracingInterceptor(optIn: optIn)]
        } body: { cluster in
            _ = try? await cluster.hub.process(ChildID(id), as: Traced.self).note()
        }
        let spans = tracer.finishedSpans.filter { $0.kind == .client }.map(\.attributes)
        let span = try #require(spans.first { $0.get("process_hub.child") == .string(id) })
        #expect(span.get("rpc.method") == .string("Traced/note()"))
        #expect(span.get("rpc.status_code") == .string("unknownProcess"))
        #expect((span.get("rpc.service") == nil) == (optIn == "rpc"))
    }

    distributed actor Till: Entity {
        var state = 0
        distributed func add(_ cents: Int) { state += cents }
    }

    @Test("a transaction has a span for its attempt, and in that trace one for the wait of each entity")
    func transactionSpans() async throws {
        let tracer = Self.tracer
        try await withTestCluster(nodes: 2, store: .shared, options: .init(callDeadline: .seconds(600))) {
            $0.processes = [Till.self]
            $0.interceptors = [.tracing]
            $0.allowsTransactions = true
        } body: { cluster in
            try await cluster.hub.transaction {
                try await cluster.hub[Till.self, "a"].add(-5)
                try await cluster.hub[Till.self, "b"].add(5)
            }
        }
        let spans = tracer.finishedSpans
        let attempt = try #require(spans.last { $0.operationName == "process_hub transaction attempt" })
        let waits = spans.filter { $0.operationName == "process_hub transaction wait" && $0.traceID == attempt.traceID }
        let children: [SpanAttribute] = waits.suffix(2).compactMap { $0.attributes.get("process_hub.child") }
        #expect(children == [.string("Till:b"), .string("Till:a")])
    }

    struct Stamping: Activity {
        func run(_: ActivityContext) -> [String: String] { ServiceContext.current?[HeaderInstrument.self] ?? [:] }
    }

    struct Step: Activity {
        struct Stumble: Error {}
        var fails: Bool
        func run(_ context: ActivityContext) throws { if fails, context.attempt == 1 { throw Stumble() } }
    }

    distributed actor Walker: Entity {
        var state = 0

        distributed func steps() -> Int { state }
        distributed func stepped(_: SendAnswer<Void>) async throws {
            try await send(to: context.hub[Walker.self, "\(state)"]) { [state] in try await $0.walk(state + 1) }
        }
        distributed func walk(_ steps: Int) async throws {
            state = steps
            if steps < 30 { try await perform(Step(fails: steps == 1)) { try await $0.stepped($1) } }
        }
    }

    @Test(
        "a chain of activities and sends begins a linked trace after 50 hops, and a failed attempt has its error's type",
        .needs(.fullRun)
    )
    func hops() async throws {
        let tracer = Self.tracer
        try await withTestCluster(nodes: 2, store: .shared) {
            $0.processes = [Walker.self]
            $0.activities = [Step.self]
            $0.interceptors = [.tracing]
        } body: { cluster in
            try await cluster.hub[Walker.self, "first"].walk(0)
            try await cluster.advance(by: .seconds(5))
            try await eventually { try await cluster.hub[Walker.self, "29"].steps() == 30 }
        }
        let spans = tracer.finishedSpans.filter { $0.operationName == "process_hub activity Step" }
        let failures: [SpanAttribute] = spans.compactMap { $0.attributes.get("error.type") }
        #expect(failures.count == 1 && "\(failures)".contains("Stumble"))
        let traces = spans.filter { $0.status == nil }.map(\.traceID)
        #expect(traces.count { $0 == traces.first } == 25 && traces.count { $0 == traces.last } == 5)
        let root = try #require(tracer.finishedSpans.first { $0.operationName == "process_hub continuation" })
        #expect(root.traceID == traces.last && root.links.first?.context.inMemorySpanContext?.traceID == traces.first)
    }

    @Test("a saved tracestate that is too long loses its long entries, and then its last ones")
    func traceState() async throws {
        _ = Self.tracer
        let entries = ["a", "b", "c", "d", "e", "f"].map {
            "\($0)=" + String(repeating: "x", count: $0 == "b" ? 130 : 58)
        }
        try await withTestCluster(nodes: 1, store: .shared) {
            $0.processes = [Parcel.self]
            $0.activities = [Stamping.self]
        } body: { cluster in
            let parcel = cluster.hub[Parcel.self, "state"]
            let headers = [
                "traceparent": String(repeating: "t", count: 55), "tracestate": entries.joined(separator: ","),
            ]
            try await tracing(headers) { try await parcel.order() }
            try await eventually { try await parcel.seen().count == 4 }
            #expect(try await parcel.seen()["activity"]?["tracestate"] == "\(entries[0]),\(entries[2])")
        }
    }

    distributed actor Parcel: Entity {
        var state: [String: [String: String]] = [:]

        distributed func seen() -> [String: [String: String]] { state }
        distributed func note(_ way: String) { state[way] = ServiceContext.current?[HeaderInstrument.self] ?? [:] }

        distributed func order() async throws {
            try await schedule("t", after: .zero) { try await $0.note("timer") }
            try await send(to: self) { try await $0.pack() }
        }

        distributed func pack() async throws {
            note("send")
            try await perform(Stamping()) { try await $0.stamped($1) }
        }

        distributed func stamped(_ answer: SendAnswer<[String: String]>) {
            if case .value(let headers) = answer { state["activity"] = headers }
            note("answer")
        }
    }

    @Test(
        "sends, activities and answers continue a trace without its baggage, and timers do not", arguments: [55, 300])
    func savedWork(length: Int) async throws {
        let (tracer, parent, key) = (Self.tracer, String(repeating: "t", count: length), "\(length)")
        try await withTestCluster(nodes: 2, store: .shared) {
            $0.processes = [Parcel.self]
            $0.activities = [Stamping.self]
            $0.interceptors = [.tracing]
        } body: { cluster in
            let parcel = cluster.hub[Parcel.self, key]
            try await tracing(["traceparent": parent, "baggage": "user=ada"]) { try await parcel.order() }
            try await eventually { try await parcel.seen().count == 4 }
            let kept = length < 256 ? ["traceparent": parent] : [:]
            #expect(try await parcel.seen() == ["send": kept, "activity": kept, "answer": kept, "timer": [:]])
        }
        let spans = tracer.finishedSpans.filter { $0.attributes.get("process_hub.child") == .string("Parcel:\(key)") }
        let order = try #require(spans.first { $0.operationName == "Parcel/order()" })
        #expect(
            Set(spans.filter { $0.traceID == order.traceID }.map(\.operationName)).subtracting(["process_hub wake"])
                == ["Parcel/order()", "Parcel/pack()", "process_hub activity Stamping", "Parcel/stamped(_:)"])
    }

    @Test("a call has a span on each node, a wake one inside the call's, and a move one on its source")
    func spans() async throws {
        let tracer = Self.tracer
        func spans(_ name: String, of child: String = "t") -> [FinishedInMemorySpan] {
            tracer.finishedSpans.filter {
                $0.operationName == name && $0.attributes.get("process_hub.hub") == .string("spans")
                    && $0.attributes.get("process_hub.child") == .string(child)
            }
        }
        try await withTestCluster(nodes: 2, options: .init(hub: "spans")) {
            $0.processes = [Traced.self]
            $0.interceptors = [.tracing]
        } body: { cluster in
            try await cluster.hub.process("t", as: Traced.self, orStart: .init()).note()
            let client = try #require(spans("Traced/note()").first { $0.kind == .client })
            let server = try #require(spans("Traced/note()").first { $0.kind == .server })
            #expect(server.traceID == client.traceID && server.parentSpanID == client.spanID)
            let names = ["rpc.system", "rpc.service", "rpc.method"].map(server.attributes.get)
            #expect(names == [.string("process_hub"), .string("Traced"), .string("note()")])
            #expect(server.attributes.get("rpc.system.name") == .string("process_hub"))
            try await eventually("the wake has ended") { !spans("process_hub wake").isEmpty }
            #expect(spans("process_hub wake").map(\.parentSpanID) == [client.spanID])

            let host = try cluster.host(of: "t")
            try await cluster.leave(host)
            let move = try #require(spans("process_hub move").last)
            #expect(move.attributes.get("process_hub.node") == .string(host.rawValue) && move.status == nil)

            try? await cluster.hub.process("nobody", as: Traced.self).note()
            let failed = try #require(spans("Traced/note()", of: "nobody").first)
            #expect(failed.status?.code == .error && failed.attributes.get("error.type") == .string("unknownProcess"))
        }
    }
}
