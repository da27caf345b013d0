// SPDX-License-Identifier: Apache-2.0

internal import Instrumentation

/// Runs `body` in the distributed trace that a request's headers name, such as `traceparent`. The program's instrument
/// parses them. If a middleware has begun a span already, `body` runs in that.
///
/// - Parameters:
///   - header: returns the value of the header with a name.
///   - isTrusted: if not, only the headers that identify a trace count, so that a client cannot plant baggage.
///   - isolation: the caller's actor.
///   - body: serves the request.
package func withTrace<T>(
    in header: @escaping @Sendable (String) -> String?, isTrusted: Bool,
    isolation: isolated (any Actor)? = #isolation, _ body: () async throws -> T
) async rethrows -> T {
    let instrument = InstrumentationSystem.instrument
    var context = ServiceContext.current ?? .topLevel
    var isTraced = false
    if !context.isEmpty { instrument.inject(context, into: &isTraced, using: TraceFinder()) }
    if !isTraced { instrument.extract(header, into: &context, using: RequestHeaders(isTrusted: isTrusted)) }
    if context.isEmpty { return try await body() }
    return try await ServiceContext.$current.withValue(context, operation: body, isolation: isolation)
}

extension CallTrace {
    /// Whether a header's name, in lower case, is that of a trace's id, as in W3C's, Zipkin's, Jaeger's and X-Ray's
    /// formats.
    static func identifiesTrace(_ name: String) -> Bool {
        !name.contains("baggage") && !name.hasPrefix("uberctx")
            && ["trace", "span", "b3"].contains { name.contains($0) }
    }
}

private struct RequestHeaders: Extractor {
    let isTrusted: Bool

    func extract(key: String, from header: @Sendable (String) -> String?) -> String? {
        header(key).flatMap { isTrusted || CallTrace.identifiesTrace(key.lowercased()) ? $0 : nil }
    }
}

private struct TraceFinder: Injector {
    func inject(_ value: String, forKey key: String, into isTraced: inout Bool) {
        if CallTrace.identifiesTrace(key.lowercased()) { isTraced = true }
    }
}
