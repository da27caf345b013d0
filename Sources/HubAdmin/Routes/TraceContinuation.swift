// SPDX-License-Identifier: Apache-2.0

internal import HTTPTypes
internal import Hummingbird
internal import HummingbirdCore
internal import ProcessHub

/// Middleware that continues the distributed trace named in a request's headers, such as `traceparent`.
struct TraceContinuation: RouterMiddleware {
    func handle(
        _ request: Request, context: AdminContext, next: (Request, AdminContext) async throws -> Response
    ) async throws -> Response {
        try await withTrace(in: { HTTPField.Name($0).flatMap { request.headers[$0] } }, isTrusted: true) {
            try await next(request, context)
        }
    }
}
