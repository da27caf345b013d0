// SPDX-License-Identifier: Apache-2.0

internal import Foundation
internal import HubCore
internal import Tracing

/// Records spans for calls, wakes and moves with the tracer that you passed to `InstrumentationSystem.bootstrap`.
///
/// A call has a client span and a server span, named like `Cart/add(_:)`, with OpenTelemetry's `rpc.*` attributes. See
/// <doc:OperatingACluster>.
///
/// A cast has a producer span and a consumer span instead. The other spans are internal:
///
/// - `process_hub activity NAME` is one attempt of an activity. It continues the trace of the call that performed it.
/// - `process_hub continuation` begins a new trace after 50 sends or activities in a row, and links to the old one.
/// - `process_hub transaction attempt` is one attempt of a transaction, on the caller's node.
/// - `process_hub transaction wait` is an entity's wait for the later entities of that attempt, and for the commit.
/// - `process_hub wake` finds and starts a process, inside the call that caused it.
/// - `process_hub move` is one attempt to move a process, on the node that it leaves.
///
/// All have the attributes `process_hub.hub`, `process_hub.child` and `process_hub.node`, and a move has
/// `process_hub.target`. A failed call, wake or activity has `error.type`. A call or wake also has
/// `process_hub.outcome` if the error is a ``HubError``.
///
/// The variable `OTEL_SEMCONV_STABILITY_OPT_IN` chooses the form of the RPC attributes:
///
/// | Attribute | Unset | `rpc/dup` | `rpc` |
/// |---|---|---|---|
/// | `rpc.system.name` | `process_hub` | The same | The same |
/// | `rpc.status_code` | The code of a ``HubError`` | The same | The same |
/// | `rpc.method` | `add(_:)` | `Cart/add(_:)` | `Cart/add(_:)` |
/// | `rpc.system`, `rpc.service` | `process_hub`, `Cart` | The same | Absent |
///
/// Only the headers that the instrument injects are sent. If they exceed 2 KiB, the longest are dropped. Sends,
/// activities and their answer methods continue the trace too. They save up to 256 bytes of the headers whose names
/// contain `trace`, `span` or `b3`, and no baggage. A `tracestate` that does not fit loses entries from its end. A timer
/// begins a new trace, or a repeating one would never end it.
///
/// After 50 sends or activities in a row, a new trace begins too, with a link to the old one.
///
/// A request to the admin API or a gateway continues its `traceparent`. A gateway takes no baggage from its clients.
/// Initializers and `run()` get no context.
public struct TracingInterceptor: CallInterceptor {
    /// Which attribute names to use: those from before version 1.37 of OpenTelemetry's conventions, those from after
    /// it, or both. The versions give `rpc.method` different values, so the earlier value stays until the operator opts
    /// in.
    private let hasEarlierNames: Bool
    private let qualifiesMethod: Bool

    /// Creates the interceptor that `.tracing` returns. It reads `OTEL_SEMCONV_STABILITY_OPT_IN`.
    public init() { self.init(optIn: ProcessInfo.processInfo.environment["OTEL_SEMCONV_STABILITY_OPT_IN"] ?? "") }

    package init(optIn: String) {
        let choices = optIn.split { $0 == "," || $0.isWhitespace }
        hasEarlierNames = choices.contains("rpc/dup") || !choices.contains("rpc")
        qualifiesMethod = choices.contains("rpc/dup") || choices.contains("rpc")
    }

    /// Runs the call in a span, and records and rethrows its error. A cast has a producer and a consumer span.
    public func intercept(_ call: InterceptedCall, next: () async throws -> Void) async throws {
        let kind: SpanKind =
            switch call.side {
            case .caller: call.isCast ? .producer : .client
            case .process: call.isCast ? .consumer : .server
            }
        let name = "\(call.kind)/\(call.method)"
        let span = startSpan(name, ofKind: kind)
        defer { span.end() }
        span.describe(call.id, on: call.node) {
            $0["rpc.system.name"] = "process_hub"
            $0["rpc.method"] = qualifiesMethod ? name : call.method.rawValue
            guard hasEarlierNames else { return }
            $0["rpc.system"] = "process_hub"
            $0["rpc.service"] = call.kind.rawValue
        }
        do {
            try await ServiceContext.$current.withValue(span.context) { try await next() }
        } catch {
            span.fail(error)
            if let error = error as? HubError { span.attributes["rpc.status_code"] = error.code.description }
            throw error
        }
    }
}

extension CallInterceptor where Self == TracingInterceptor {
    /// Records spans for calls, wakes and moves.
    public static var tracing: TracingInterceptor { TracingInterceptor() }
}

extension Tracing.Span {
    func describe(_ id: ProcessID, on node: NodeName, _ more: (inout SpanAttributes) -> Void = { _ in }) {
        guard isRecording else { return }
        updateAttributes {
            $0["process_hub.hub"] = id.hub.rawValue
            $0["process_hub.child"] = id.child.rawValue
            $0["process_hub.node"] = node.rawValue
            more(&$0)
        }
    }

    func fail(_ error: any Error) {
        guard isRecording else { return }
        recordError(error)
        setStatus(SpanStatus(code: .error))
        updateAttributes {
            $0["error.type"] = errorType(of: error)
            if let error = error as? HubError { $0["process_hub.outcome"] = "\(error.outcome)" }
        }
    }
}
