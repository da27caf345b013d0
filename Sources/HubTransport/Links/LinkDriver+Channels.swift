// SPDX-License-Identifier: Apache-2.0

internal import HubCore
internal import NIOCore
internal import NIOPosix
internal import NIOSSL
internal import Synchronization

/// The reason for rejecting an address before dialing it.
struct DialRefusal: Error {
    let loss: LinkLoss
}

// Opens sockets for `LinkDriver` by dialing, listening and accepting, and builds the NIO pipeline of each.

extension LinkDriver {
    /// Connects to an address; the connection's handler reports later events.
    func connect(
        _ id: LinkID, _ address: PeerAddress, _ remote: RemoteEnd, _ lane: LinkLane
    ) -> EventLoopFuture<Void> {
        let trust = trust.withLock { $0 }
        return connect(to: address, on: lane == .bulk ? settings.bulkLoops : settings.eventLoops) { channel in
            try channel.syncOptions?.setOption(.recvAllocator, value: Self.smallReads)
            try self.open(channel, id, remote, .dialer(lane, expecting: remote.node), trust)
        }.map { _ in }
    }

    /// Relays an accepted connection to another node's address.
    func splice(_ handle: LinkHandle, to address: PeerAddress) {
        connect(to: address, on: handle.loop) { _ in }.hop(to: handle.loop).whenComplete { result in
            switch result {
            case .success(let onward):
                // The dialer sees only this node's account, so check the destination's here.
                guard let refusal = handle.handler.value.refusal(ofPeerOn: onward, isDialed: true) else {
                    return handle.handler.value.splice(with: onward)
                }
                onward.close(promise: nil)
                handle.handler.value.end(refusal)
            case .failure(let error): handle.handler.value.end(LinkLoss(dialing: error))
            }
        }
    }

    private func connect(
        to address: PeerAddress, on loops: any EventLoopGroup, prepare: @escaping @Sendable (any Channel) throws -> Void
    ) -> EventLoopFuture<any Channel> {
        guard trust.withLock({ $0 != nil }) || address.isLoopback else {
            return loop.makeFailedFuture(DialRefusal(loss: .notLoopback))
        }
        guard settings.filter?.mayDial(address) != false else {
            return loop.makeFailedFuture(DialRefusal(loss: .unreachable("it is cut off")))
        }
        return ClientBootstrap(group: loops)
            .resolver(DialResolver(address, settings.names, on: loop))
            .connectTimeout(.init(settings.limits.handshakeTime))
            .channelOption(.tcpOption(.tcp_nodelay), value: 1)
            .channelInitializer { channel in channel.eventLoop.makeCompletedFuture { try prepare(channel) } }
            .connect(host: address.host, port: Int(address.port))
    }

    /// Starts listening; the handler of each accepted connection reports its events.
    func bind(_ address: ListenAddress) -> EventLoopFuture<any Channel> {
        settings.names.find(PeerAddress(host: address.host, port: address.port), on: loop).flatMap { places in
            guard let place = places.first else {
                return self.loop.makeFailedFuture(LookupFault(reason: "the name has no address"))
            }
            return self.bind(to: place)
        }
    }

    func bind(to place: SocketAddress) -> EventLoopFuture<any Channel> {
        ServerBootstrap(group: settings.eventLoops)
            .serverChannelOption(.backlog, value: 1_024)
            .serverChannelOption(.socketOption(.so_reuseaddr), value: 1)
            .serverChannelInitializer { channel in
                channel.eventLoop.makeCompletedFuture {
                    let limit = self.settings.limits.pendingHandshakes
                    let pause = AcceptPause(self.unfinished, limit: limit + limit / 4) { self.receiver.report($0) }
                    try channel.pipeline.syncOperations.addHandler(pause)
                }
            }
            .childChannelOption(.tcpOption(.tcp_nodelay), value: 1)
            .childChannelOption(.recvAllocator, value: Self.smallReads)
            .childChannelInitializer { channel in
                channel.eventLoop.makeCompletedFuture { try self.accept(channel) }
            }
            .bind(to: place)
    }

    private func accept(_ channel: any Channel) throws {
        let number = lastAccepted.add(1, ordering: .relaxed).newValue
        let id = LinkID(isDialed: false, number: number)
        let remote = RemoteEnd(isDialed: false, node: nil, address: channel.remoteAddress?.shown ?? "unknown")
        do {
            try open(channel, id, remote, .listener, trust.withLock { $0 })
        } catch {
            unfinished.finish()
            throw error
        }
        step { machine, _ in machine.accepted(id) }
    }

    private func open(
        _ channel: any Channel, _ id: LinkID, _ remote: RemoteEnd, _ side: Handshake.Side, _ trust: TrustContexts?
    ) throws {
        let pipeline = channel.pipeline.syncOperations
        try pipeline.addHandler(PreAdmissionGuard())
        // Through a relay there are two TLS layers, one to the relay and one to the destination. Port 0 tells the
        // destination not to dial back.
        var identity = identity.withLock { $0 }
        if remote.isRelayed {
            identity.port = 0
            if let trust { try pipeline.addHandler(Self.tlsHandler(trust, side)) }
            try pipeline.addHandler(RelayRequest(from: identity, to: remote.node))
        }
        let tls = try trust.map { try Self.tlsHandler($0, side) }
        if let tls { try pipeline.addHandler(tls) }
        let handler = LinkHandler(
            .init(
                id: id, handshake: Handshake(identity: identity, side: side), lane: side.lane,
                remote: remote, limits: settings.limits, tls: tls, ownCertificate: trust?.own,
                queue: OutboundQueue(limit: settings.limits.outboundBytes),
                unfinished: side == .listener ? unfinished : nil, host: self, account: settings.account))
        try pipeline.addHandler(handler)
        register(LinkHandle(loop: channel.eventLoop, handler: NIOLoopBound(handler, eventLoop: channel.eventLoop)), id)
    }

    private static func tlsHandler(_ trust: TrustContexts, _ side: Handshake.Side) throws -> NIOSSLHandler {
        switch side {
        case .listener: NIOSSLServerHandler(context: trust.listener)
        case .dialer: try NIOSSLClientHandler(context: trust.dialer, serverHostname: nil)
        }
    }

    /// Small read buffers limit the memory used by peers that are not admitted yet.
    private static var smallReads: any RecvByteBufferAllocator { FixedSizeRecvByteBufferAllocator(capacity: 4_096) }
}

extension Handshake.Side {
    fileprivate var lane: LinkLane {
        if case .dialer(let lane, _) = self { lane } else { .main }
    }
}
