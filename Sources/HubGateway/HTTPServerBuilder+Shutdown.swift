// SPDX-License-Identifier: Apache-2.0

internal import HubHTTP
public import HummingbirdCore

extension HTTPServerBuilder {
    /// Like `http1(configuration:)`, but closes a connection that arrives just as the server shuts down.
    ///
    /// Hummingbird's own server traps on such a connection, which would end the node before it has moved its processes.
    public static func http1WithSafeShutdown(configuration: HTTP1Channel.Configuration = .init()) -> HTTPServerBuilder {
        HTTPServerBuilder { ClosingChannel(HTTP1Channel(responder: $0, configuration: configuration)) }
    }
}
