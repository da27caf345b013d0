// SPDX-License-Identifier: Apache-2.0

internal import NIOCore
internal import NIOHTTPTypes
internal import Synchronization

/// Tracks idle connections, and closes the oldest when there are too many.
///
/// A full server cannot accept even a liveness probe, so idle clients could otherwise get the node killed.
final class IdleConnections: Sendable {
    private let limit: Int
    private let channels = Mutex<[any Channel]>([])

    init(limit: Int) { self.limit = limit }

    func note(_ channel: any Channel, isIdle: Bool) {
        let oldest = channels.withLock { channels in
            channels.removeAll { $0 === channel }
            if isIdle { channels.append(channel) }
            return channels.count > limit ? channels.removeFirst() : nil
        }
        oldest?.close(promise: nil)
    }
}

/// Reports its connection as idle unless a complete request is awaiting a response.
final class IdleWatch: ChannelDuplexHandler, RemovableChannelHandler {
    typealias InboundIn = HTTPRequestPart
    typealias OutboundIn = HTTPResponsePart

    private let connections: IdleConnections
    /// Negative while an already rejected request is still arriving.
    private var unanswered = 0

    init(_ connections: IdleConnections) { self.connections = connections }

    func handlerAdded(context: ChannelHandlerContext) { connections.note(context.channel, isIdle: true) }
    func handlerRemoved(context: ChannelHandlerContext) { connections.note(context.channel, isIdle: false) }

    func channelRead(context: ChannelHandlerContext, data: NIOAny) {
        if case .end = unwrapInboundIn(data) { count(1, on: context.channel) }
        context.fireChannelRead(data)
    }

    func write(context: ChannelHandlerContext, data: NIOAny, promise: EventLoopPromise<Void>?) {
        if case .end = unwrapOutboundIn(data) { count(-1, on: context.channel) }
        context.write(data, promise: promise)
    }

    private func count(_ change: Int, on channel: any Channel) {
        unanswered += change
        connections.note(channel, isIdle: unanswered <= 0)
    }
}
