// SPDX-License-Identifier: Apache-2.0

internal import NIOCore
internal import NIOPosix
internal import Synchronization

/// Posts JSON over one connection of HTTP/1.1, with as little work as that takes. It has one request at a time.
public final class HTTPCaller: Sendable {
    private let channel: any Channel
    private let waiter: Waiter

    public init(port: Int) async throws {
        let waiter = Waiter()
        let loop = MultiThreadedEventLoopGroup.singleton.next()
        self.waiter = waiter
        channel = try await ClientBootstrap(group: loop).channelOption(.tcpOption(.tcp_nodelay), value: 1)
            .channelInitializer { channel in
                loop.makeCompletedFuture { try channel.pipeline.syncOperations.addHandler(Reader(waiter)) }
            }
            .connect(host: "127.0.0.1", port: port).get()
    }

    deinit { channel.close(promise: nil) }

    /// - Throws: ``WrongAnswer`` unless the status is 200.
    public func post(_ json: String, to path: String, token: String) async throws {
        let request = Self.request(json, to: path, token: token)
        let isGood = await withCheckedContinuation { continuation in
            waiter.continuation.withLock { $0 = continuation }
            channel.writeAndFlush(request).whenFailure { [waiter] _ in waiter.answer(false) }
        }
        guard isGood else { throw WrongAnswer() }
    }

    static func request(_ json: String, to path: String, token: String) -> ByteBuffer {
        let head =
            "POST \(path) HTTP/1.1\r\nHost: localhost\r\nAuthorization: \(token)\r\nContent-Type: application/json"
        return ByteBuffer(string: "\(head)\r\nContent-Length: \(json.utf8.count)\r\n\r\n\(json)")
    }

    private final class Waiter: Sendable {
        let continuation = Mutex<CheckedContinuation<Bool, Never>?>(nil)

        func answer(_ isGood: Bool) { continuation.withLock { $0.take() }?.resume(returning: isGood) }
    }

    /// Takes an answer to be over when its body, a JSON object without nested ones, ends.
    private final class Reader: ChannelInboundHandler {
        typealias InboundIn = ByteBuffer

        private let waiter: Waiter
        private var bytes: [UInt8] = []

        init(_ waiter: Waiter) { self.waiter = waiter }

        /// A request with several commands has a line for each.
        private var hasFailedCommand: Bool {
            bytes.split(separator: UInt8(ascii: "\n")).contains { $0.starts(with: #"{"error""#.utf8) }
        }

        func channelRead(context: ChannelHandlerContext, data: NIOAny) {
            bytes += unwrapInboundIn(data).readableBytesView
            guard bytes.last == UInt8(ascii: "}") else { return }
            let isGood = bytes.starts(with: "HTTP/1.1 200".utf8) && !hasFailedCommand
            bytes.removeAll(keepingCapacity: true)
            waiter.answer(isGood)
        }

        func channelInactive(context: ChannelHandlerContext) { waiter.answer(false) }
    }
}
