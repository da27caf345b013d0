// SPDX-License-Identifier: Apache-2.0

internal import HTTPTypes
internal import Hummingbird
internal import HummingbirdCore
internal import Instrumentation

/// Answers a request in the trace that its headers name, such as `traceparent`. The program's instrument reads them.
struct TraceContinuation: RouterMiddleware, Extractor {
    func handle(
        _ request: Request, context: AdminContext, next: (Request, AdminContext) async throws -> Response
    ) async throws -> Response {
        var trace = ServiceContext.topLevel
        InstrumentationSystem.instrument.extract(request.headers, into: &trace, using: self)
        return try await ServiceContext.$current.withValue(trace.isEmpty ? nil : trace) {
            try await next(request, context)
        }
    }

    func extract(key: String, from headers: HTTPFields) -> String? { HTTPField.Name(key).flatMap { headers[$0] } }
}
