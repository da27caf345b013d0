// SPDX-License-Identifier: Apache-2.0

internal import HTTPTypes
internal import Hummingbird
internal import ProcessHub

/// Lets the pages of some other origins use a ``GatewayServer`` (CORS). They may send cookies, so there is no wildcard.
///
/// A page of any other origin cannot post JSON, because its browser first sends a preflight request, which is refused.
/// A request itself is never refused for its `Origin`, which a page behind the same proxy sends too.
struct AllowedOrigins: RouterMiddleware {
    private let origins: Set<String>

    /// Refuses any text that a browser would never send as its origin.
    init(_ origins: [String]) throws(HubError) {
        if let wrong = origins.first(where: { !Self.isOrigin($0) }) {
            throw HubError(
                .invalidConfiguration,
                "\"\(wrong.escaped)\" is not an origin: write it like https://example.com or http://localhost:5173, "
                    + "in lower case, and without a path, a wildcard or a default port", outcome: .notExecuted)
        }
        self.origins = Set(origins)
    }

    private static func isOrigin(_ text: String) -> Bool {
        let parts = text.split(separator: "://", omittingEmptySubsequences: false)
        guard parts.count == 2, !parts.contains(""), text.isWord(atMost: .max), text == text.lowercased() else {
            return false
        }
        let defaultPort = ["http": ":80", "https": ":443"][parts[0]]
        return !parts.joined().contains(where: "/*?#@,".contains) && defaultPort.map(text.hasSuffix) != true
    }

    func handle(
        _ request: Request, context: BasicRequestContext, next: (Request, BasicRequestContext) async throws -> Response
    ) async throws -> Response {
        guard let origin = request.headers[.origin] else { return try await next(request, context) }
        let isAllowed = origins.contains(origin)
        var response: Response
        if request.method == .options {
            guard isAllowed else { return GatewayFault.forbidden.response }
            // `GET` and `POST` need no permission. The page's own `fetch` may add headers, such as those of a trace.
            response = Response(status: .noContent)
            response.headers[.accessControlAllowHeaders] = request.headers[.accessControlRequestHeaders]
            response.headers[.accessControlMaxAge] = "\(GatewayLimits.preflightSeconds)"
        } else {
            response = try await next(request, context)
        }
        response.headers[.vary] = "Origin"
        if isAllowed {
            response.headers[.accessControlAllowOrigin] = origin
            response.headers[.accessControlAllowCredentials] = "true"
        }
        return response
    }
}
