// SPDX-License-Identifier: Apache-2.0

internal import HTTPTypes
internal import Hummingbird
internal import HummingbirdCore
internal import Logging
internal import ProcessHub
internal import Synchronization

/// An endpoint of the API.
struct AdminRoute: Sendable {
    let method: HTTPRequest.Method
    /// As `openapi.yaml` writes it: `/v1/processes/{id}`.
    let path: String
    /// The allowed query parameters; any other is a client error.
    let query: [String]
    /// Whether the route needs no token.
    let isOpen: Bool
    let answer: @Sendable (AdminRequest) async throws -> Response
    /// Whether *scoped* tokens, which are limited to certain kinds and methods, reach `answer`. It must then check
    /// their rights itself.
    var takesScopedTokens = false
    /// Whether the query is for a script in the browser, and not checked.
    var isPage = false

    /// What the log calls a request, which it names with its token. Only a route that reads has none.
    private(set) var deed: String?

    /// This route, logged under another name than "a change".
    func logged(as deed: String) -> AdminRoute {
        var route = self
        route.deed = deed
        return route
    }

    /// This route, opened to scoped tokens.
    var scoped: AdminRoute {
        var route = self
        route.takesScopedTokens = true
        return route
    }

    static func get(
        _ path: String, query: [String] = [], isOpen: Bool = false,
        _ answer: @escaping @Sendable (AdminRequest) async throws -> Response
    ) -> AdminRoute {
        AdminRoute(method: .get, path: path, query: query, isOpen: isOpen, answer: answer)
    }

    static func post(
        _ path: String, query: [String] = [], _ answer: @escaping @Sendable (AdminRequest) async throws -> Response
    ) -> AdminRoute {
        AdminRoute(method: .post, path: path, query: query, isOpen: false, answer: answer, deed: "a change")
    }

    static func delete(
        _ path: String, query: [String] = [], _ answer: @escaping @Sendable (AdminRequest) async throws -> Response
    ) -> AdminRoute {
        AdminRoute(method: .delete, path: path, query: query, isOpen: false, answer: answer, deed: "a deletion")
    }

    /// Answers a request, and writes an audit log of it. A line is logged before the answer, in case the node crashes.
    /// It has no values and no conditions, which may be personal data.
    fileprivate func answer(_ request: AdminRequest, loggingTo logger: Logger) async throws -> Response {
        guard let deed, request["preview"] != "true" else { return try await answer(request) }
        var log = logger
        // A backend's token may make thousands of calls a second.
        let level: Logger.Level = request.grant != nil && deed == Self.call ? .debug : .notice
        log.logLevel = min(log.logLevel, .notice)
        log[metadataKey: "token"] = "\(request.tokenLabel)"
        log[metadataKey: "route"] = "\(method) \(path)"
        for (name, value) in request.subject { log[metadataKey: name] = "\(value.capped(bytes: 512).escaped)" }
        log.log(level: level, "\(deed) begins")
        do {
            let response = try await answer(request)
            log.log(level: level, "\(deed) is done", metadata: request.notes.metadata.withLock(\.self))
            return response
        } catch {
            let fault = AdminFault(error)
            log.log(
                level: level, "\(deed) has failed", metadata: ["code": "\(fault.code)", "outcome": "\(fault.outcome)"])
            throw error
        }
    }

    static let call = "a call"
}

extension [AdminRoute] {
    /// Builds a responder that serves these routes behind the guard middleware.
    func responder(names: HostNames, tokens: AdminTokens, log: Logger) -> RouterResponder<AdminContext> {
        let router = Router(context: AdminContext.self, options: .autoGenerateHeadEndpoints)
        router.add(middleware: FaultGuard())
        router.add(middleware: HostGuard(names: names))
        let inner = router.group().add(middleware: TokenGuard(tokens)).add(middleware: TraceContinuation())
        for route in self {
            let answer: @Sendable (Request, AdminContext) async throws -> Response = { request, context in
                if let grant = context.grant, !route.takesScopedTokens {
                    let needed =
                        route.method == .get ? "the read-only or the full-access token" : "the full-access token"
                    throw AdminFault(
                        .forbidden, "missingRight",
                        "\(route.method) \(route.path) needs \(needed); this one has only `\(grant.options)`")
                }
                let request = try AdminRequest(request, context, of: route)
                if route.method == .get {
                    return try await ErrorText.$isHidden.withValue(request.access != .all) {
                        try await route.answer(request, loggingTo: log)
                    }
                }
                // A request that may change a state names its token in the entity's history.
                return try await withHistoryOperator(request.tokenLabel) {
                    try await route.answer(request, loggingTo: log)
                }
            }
            if route.isOpen {
                router.on(RouterPath(route.path), method: route.method, use: answer)
            } else {
                inner.on(RouterPath(route.path), method: route.method, use: answer)
            }
        }
        refuseOtherMethods(in: router)
        return router.buildResponder()
    }

    /// Answers other methods on a known path with status 405 and the allowed methods.
    private func refuseOtherMethods(in router: Router<AdminContext>) {
        let common =
            [.get, .head, .post, .put, .patch, .delete, .options, .trace]
            + [HTTPRequest.Method("QUERY")].compactMap(\.self)
        for (path, routes) in Dictionary(grouping: self, by: \.path) {
            var known = routes.map(\.method)
            if known.contains(.get) { known.append(.head) }
            let allowed = known.map(\.rawValue).sorted().joined(separator: ", ")
            for method in common where !known.contains(method) {
                router.on(RouterPath(path), method: method) { _, _ -> Response in
                    var fault = AdminFault(.methodNotAllowed, "methodNotAllowed", "allowed methods: \(allowed)")
                    fault.headers[.allow] = allowed
                    throw fault
                }
            }
        }
    }
}
