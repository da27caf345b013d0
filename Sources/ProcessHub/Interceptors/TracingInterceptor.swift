// SPDX-License-Identifier: Apache-2.0

internal import HubCore
internal import Tracing

/// Records spans for calls, wakes and moves with the tracer that you passed to `InstrumentationSystem.bootstrap`.
///
/// A call has a client span and a server span, named like `Cart/add(_:)`, with OpenTelemetry's `rpc.*` attributes. See
/// <doc:OperatingACluster>.
public struct TracingInterceptor: CallInterceptor {
    /// Creates the interceptor that `.tracing` returns.
    public init() {}

    /// Runs the call in a span, and records and rethrows its error. A cast has a producer and a consumer span.
    public func intercept(_ call: InterceptedCall, next: () async throws -> Void) async throws {
        let kind: SpanKind =
            switch call.side {
            case .caller: call.isCast ? .producer : .client
            case .process: call.isCast ? .consumer : .server
            }
        let span = startSpan("\(call.kind)/\(call.method)", ofKind: kind)
        defer { span.end() }
        span.describe(call.id, on: call.node) {
            $0["rpc.system"] = "process_hub"
            $0["rpc.service"] = call.kind.rawValue
            $0["rpc.method"] = call.method.rawValue
        }
        do {
            try await ServiceContext.$current.withValue(span.context) { try await next() }
        } catch {
            span.fail(error)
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
