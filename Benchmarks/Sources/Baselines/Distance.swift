// SPDX-License-Identifier: Apache-2.0

internal import NIOCore
internal import NIOPosix

/// A proxy in front of a local port, which makes each round trip a millisecond longer, as a network in one region does.
public final class Distance: Sendable {
    private let listener: any Channel

    public var port: Int { listener.localAddress?.port ?? 0 }

    public init(to port: Int) async throws {
        listener = try await ServerBootstrap(group: MultiThreadedEventLoopGroup.singleton)
            .childChannelOption(.tcpOption(.tcp_nodelay), value: 1)
            .childChannelInitializer { near in
                ClientBootstrap(group: near.eventLoop).channelOption(.tcpOption(.tcp_nodelay), value: 1)
                    .connect(host: "127.0.0.1", port: port).flatMapThrowing { far in
                        try near.pipeline.syncOperations.addHandler(Delay(to: far))
                        try far.pipeline.syncOperations.addHandler(Delay(to: near))
                    }
            }
            .bind(host: "127.0.0.1", port: 0).get()
    }

    deinit { listener.close(promise: nil) }

    private final class Delay: ChannelInboundHandler {
        typealias InboundIn = ByteBuffer

        private let other: any Channel

        init(to other: any Channel) { self.other = other }

        func channelRead(context: ChannelHandlerContext, data: NIOAny) {
            context.eventLoop.scheduleTask(in: .microseconds(500)) { [other, bytes = unwrapInboundIn(data)] in
                other.writeAndFlush(bytes, promise: nil)
            }
        }

        func channelInactive(context: ChannelHandlerContext) { other.close(promise: nil) }
    }
}
