// SPDX-License-Identifier: Apache-2.0

internal import Foundation
internal import NIOCore
internal import NIOFoundationCompat
internal import NIOHTTP1
internal import NIOPosix
internal import NIOSSL
internal import Synchronization

/// One request over a connection of its own.
final class AdminExchange: Sendable {
    struct Request: Sendable {
        var method: HTTPMethod
        var path: String
        var body: Data?
    }

    struct Answer: Sendable {
        var status: Int
        var body: Data
    }

    /// There was no answer.
    struct Failure: Error {
        let why: String
        /// Whether the node may have read the request.
        let wasSent: Bool
    }

    private typealias Connection = NIOAsyncChannel<HTTPClientResponsePart, HTTPClientRequestPart>

    private let target: AdminTarget
    private let wasSent = Atomic(false)

    init(_ target: AdminTarget) { self.target = target }

    /// - Parameter onLine: receives each line of a successful response as it arrives, instead of the body.
    func perform(
        _ request: Request, onLine: (@Sendable (String) async throws -> Void)? = nil
    ) async throws -> Answer {
        try await exchange(request) { parts in
            var answer = Answer(status: 0, body: Data())
            for try await part in parts {
                switch part {
                case .head(let head): answer.status = Int(head.status.code)
                case .body(let bytes):
                    answer.body.append(Data(buffer: bytes))
                    guard let onLine, answer.status < 300 else { continue }
                    while let end = answer.body.firstIndex(of: UInt8(ascii: "\n")) {
                        try await onLine(String(decoding: answer.body[..<end], as: UTF8.self))
                        answer.body = Data(answer.body[answer.body.index(after: end)...])
                    }
                case .end: return answer
                }
            }
            // A streamed response ends only when the node closes the connection.
            guard onLine != nil, answer.status > 0 else { throw self.failure("it closed the connection") }
            return answer
        }
    }

    private func exchange<Result: Sendable>(
        _ request: Request,
        _ read: @escaping @Sendable (NIOAsyncChannelInboundStream<HTTPClientResponsePart>) async throws -> Result
    ) async throws -> Result {
        do {
            return try await connect().executeThenClose { parts, writer in
                self.wasSent.store(true, ordering: .relaxed)
                var message: [HTTPClientRequestPart] = [.head(self.head(of: request))]
                if let body = request.body { message.append(.body(.byteBuffer(ByteBuffer(data: body)))) }
                // The node may respond and close as soon as it has the head. Reading tells whether it responded.
                try? await writer.write(contentsOf: message + [.end(nil)])
                return try await read(parts)
            }
        } catch let failure as Failure {
            throw failure
        } catch let fault as AdminTarget.Fault {
            throw fault
        } catch is CancellationError {
            throw failure("timed out")
        } catch {
            throw failure(Self.words(for: error))
        }
    }

    private func head(of request: Request) -> HTTPRequestHead {
        var headers = HTTPHeaders([
            ("Host", target.host.contains(":") ? "[\(target.host)]:\(target.port)" : "\(target.host):\(target.port)"),
            ("Authorization", "Bearer \(target.token)"), ("Connection", "close"),
        ])
        if let body = request.body {
            headers.add(name: "Content-Type", value: "application/json")
            headers.add(name: "Content-Length", value: "\(body.count)")
        } else if request.method == .POST {
            headers.add(name: "Content-Length", value: "0")
        }
        return HTTPRequestHead(version: .http1_1, method: request.method, uri: request.path, headers: headers)
    }

    private func connect() async throws -> Connection {
        let tls = try target.authority.map(Self.tls)
        let name = target.name
        let bootstrap = ClientBootstrap(group: MultiThreadedEventLoopGroup.singleton)
            .connectTimeout(.seconds(5))
            .channelInitializer { channel in
                channel.eventLoop.makeCompletedFuture {
                    let pipeline = channel.pipeline.syncOperations
                    if let tls { try pipeline.addHandler(NIOSSLClientHandler(context: tls, serverHostname: name)) }
                    try pipeline.addHTTPClientHandlers()
                }
            }
        let channel = try await open(bootstrap)
        // Wrap only after connecting: a connection that races with the timeout would leave its writer unfinished.
        return try await channel.eventLoop.submit {
            guard channel.isActive else { throw ChannelError.ioOnClosedChannel }
            return try Connection(wrappingChannelSynchronously: channel)
        }.get()
    }

    /// Connects to an IP address directly, because a name lookup needs a thread that a busy program may lack.
    private func open(_ bootstrap: ClientBootstrap) async throws -> any Channel {
        guard let address = try? SocketAddress(ipAddress: target.host, port: target.port) else {
            return try await bootstrap.connect(host: target.host, port: target.port).get()
        }
        return try await bootstrap.connect(to: address).get()
    }

    /// Requires a certificate for the node's name, signed by this authority.
    private static func tls(_ authority: String) throws -> NIOSSLContext {
        var settings = TLSConfiguration.makeClientConfiguration()
        do {
            settings.trustRoots = .certificates(try NIOSSLCertificate.fromPEMFile(authority))
        } catch {
            throw AdminTarget.Fault(description: "\(authority): not a CA certificate")
        }
        settings.minimumTLSVersion = .tlsv12
        return try NIOSSLContext(configuration: settings)
    }

    private static func words(for error: any Error) -> String {
        let cause = (error as? NIOConnectionError)?.connectionErrors.first?.error ?? error
        if let failure = cause as? NIOSSLExtraError, failure == .failedToValidateHostname {
            return "its certificate is for another name; pass that name with --via"
        }
        if cause as? HTTPParserError == .invalidEOFState { return "it closed the connection" }
        guard let failure = cause as? IOError else { return "\(cause)" }
        return String(cString: strerror(failure.errnoCode)).lowercased()
    }

    private func failure(_ why: String) -> Failure { Failure(why: why, wasSent: wasSent.load(ordering: .relaxed)) }
}
