// SPDX-License-Identifier: Apache-2.0

internal import HubCore
internal import HubWire
internal import NIOCore
internal import NIOSSL
internal import NIOTLS

/// The NIO handler of one connection between two nodes, confined to its event loop.
///
/// It reports events to `host`, which runs the link state machine that decides which connections to admit, and executes
/// that machine's commands. It delivers inbound frames without copying them, and writes queued frames, control frames
/// first. ``PeerConnection`` explains the main and the bulk connection.
final class LinkHandler: ChannelInboundHandler {
    typealias InboundIn = ByteBuffer
    typealias OutboundOut = ByteBuffer

    enum Phase: Equatable {
        /// Being connected, or TLS under way. → `greeting`, `ended`
        case opening
        /// Waits for a hello. → `offered`, `ended`
        case greeting
        /// Waits for the link state machine; reading is paused. → `answered`, `up`, `ended`
        case offered
        /// The listener has sent its hello. → `confirming`, `ended`
        case answered
        /// The dialer confirmed; reading is paused until the link state machine admits it. → `up`, `ended`
        case confirming
        /// Admitted. → `ended`
        case up
        /// Closed; no more frames are delivered.
        case ended
    }

    struct Parts {
        var id: LinkID
        var handshake: Handshake
        var lane: LinkLane
        var remote: RemoteEnd
        var limits: LinkLimits
        var tls: NIOSSLHandler?
        var ownCertificate: NIOSSLCertificate?
        /// The outbound queue of a main connection; a bulk connection uses its peer's bulk queue instead.
        var queue: OutboundQueue
        /// Counts an accepted connection until it is admitted or closed.
        var unfinished: UnfinishedCount?
        var host: any LinkHost
        /// The user id that a peer without TLS must have.
        var account = SocketOwner.ownAccount
    }

    let id: LinkID
    let limits: LinkLimits
    let host: any LinkHost
    let tls: NIOSSLHandler?
    let ownCertificate: NIOSSLCertificate?
    var remote: RemoteEnd
    var handshake: Handshake
    private let account: UInt32
    private var isConnected = false

    // Properties used for every frame skip runtime exclusivity checks, whose memory accesses add call latency. This is
    // safe: they are used only on the event loop, and every access is a load, a store, or a method of the value itself
    // that neither runs outside code nor re-enters the handler.
    /// Whether this is a main or a bulk connection.
    @exclusivity(unchecked) var lane: LinkLane
    @exclusivity(unchecked) var decoder = FrameDecoder()
    @exclusivity(unchecked) var phase = Phase.opening
    @exclusivity(unchecked) var context: ChannelHandlerContext?
    /// An incomplete frame, or the bytes buffered while reading is paused.
    @exclusivity(unchecked) var inbox = ByteBuffer()
    @exclusivity(unchecked) var connection: PeerConnection?
    /// Whether a frame was delivered since the last `readFinished`.
    @exclusivity(unchecked) var hasDelivered = false
    @exclusivity(unchecked) var isReading = false
    @exclusivity(unchecked) var queue: OutboundQueue
    /// The frames that were taken from `queue` and not yet passed to the channel.
    @exclusivity(unchecked) var writes = WriteQueue()
    /// The bytes that were passed to the channel and are not written yet.
    @exclusivity(unchecked) var outstanding = 0
    /// Bytes written since the last write with a promise.
    @exclusivity(unchecked) var uncounted = 0
    /// When a write last began or completed, to detect a peer that does not read.
    @exclusivity(unchecked) var lastProgress = Instant.zero
    /// Whether this node has queued its goodbye.
    var isDraining = false

    @exclusivity(unchecked) var heartbeat: Heartbeat
    var pings: UInt64 = 0
    /// The number of the ping whose answer proves to the link state machine that the peer is alive.
    var challenge: UInt64?
    /// The handshake's timeout.
    var deadline: Scheduled<Void>?
    private var unfinished: UnfinishedCount?
    var nextBeat: Scheduled<Void>?

    init(_ parts: Parts) {
        id = parts.id
        heartbeat = Heartbeat(at: .zero, isDialer: parts.id.isDialed)
        handshake = parts.handshake
        lane = parts.lane
        remote = parts.remote
        limits = parts.limits
        tls = parts.tls
        ownCertificate = parts.ownCertificate
        queue = parts.queue
        unfinished = parts.unfinished
        host = parts.host
        account = parts.account
    }

    func handlerAdded(context: ChannelHandlerContext) { self.context = context }
    func handlerRemoved(context: ChannelHandlerContext) {
        // The dialer reports a failed connection attempt itself, with the real reason.
        if isConnected || !id.isDialed { end(.closedByPeer) } else { phase = .ended }
        self.context = nil
    }

    func channelActive(context: ChannelHandlerContext) {
        isConnected = true
        if let address = context.channel.remoteAddress { remote.address = address.shown }
        deadline = context.eventLoop.assumeIsolated().scheduleTask(in: .init(limits.handshakeTime)) {
            self.end(.late, telling: .late)
        }
        if let refusal = refusal(ofPeerOn: context.channel, isDialed: id.isDialed) { return end(refusal) }
        if tls == nil { established(certificateNames: nil) }
        context.fireChannelActive()
    }

    /// Why a node without TLS does not trust the other end of a connection; `nil` if it does, or has TLS.
    func refusal(ofPeerOn channel: any Channel, isDialed: Bool) -> LinkLoss? {
        guard tls == nil else { return nil }
        guard channel.remoteAddress?.isLoopback == true else { return .notLoopback }
        return SocketOwner.refusal(of: channel, isDialed: isDialed, trusting: account)
    }

    func channelInactive(context: ChannelHandlerContext) {
        end(.closedByPeer)
        context.fireChannelInactive()
    }

    func userInboundEventTriggered(context: ChannelHandlerContext, event: Any) {
        if case TLSUserEvent.handshakeCompleted? = event as? TLSUserEvent {
            established(certificateNames: TrustDiagnosis.names(of: tls?.peerCertificate))
        }
        context.fireUserInboundEventTriggered(event)
    }

    func errorCaught(context: ChannelHandlerContext, error: any Error) {
        if error is TooMuchBeforeAdmission { return end(.garbage("\(error)")) }
        end(
            TrustDiagnosis.loss(
                error, peer: tls?.peerCertificate, own: ownCertificate, isEstablished: phase != .opening))
    }

    var now: Instant { Instant(nanoseconds: Int64(clamping: NIODeadline.now().uptimeNanoseconds)) }
}

// MARK: - Closing

extension LinkHandler {
    /// Closes the connection; later calls have no effect.
    ///
    /// - Parameter reason: the refusal to send to the peer first, if any.
    func end(_ loss: LinkLoss, telling reason: HandshakeRefusal.Reason? = nil) {
        guard phase != .ended else { return }
        // After a goodbye, any close counts as the requested shutdown.
        let loss = isDraining ? .shutdown : loss
        let wasUp = phase == .up
        // A refusal cannot be sent before TLS is established; the write would only be buffered.
        let reasonToSend = wasUp || phase == .opening ? nil : reason
        phase = .ended
        handshake.stop()
        finishHandshake()
        nextBeat?.cancel()
        inbox = ByteBuffer()
        writes = WriteQueue()
        giveUpQueue(loss, wasUp: wasUp)
        host.closed(id, remote, loss, wasUp: wasUp)
        disconnect(telling: reasonToSend)
    }

    /// Cleans up after the handshake, whether it succeeded or failed.
    func finishHandshake() {
        deadline?.cancel()
        unfinished?.finish()
        unfinished = nil
    }

    /// Discards the queued frames, and reports a main connection as down if it was up.
    private func giveUpQueue(_ loss: LinkLoss, wasUp: Bool) {
        guard lane == .main else { return giveUpBulk(loss) }
        queue.close()
        guard let connection else { return }
        self.connection = nil
        connection.bulk.close()
        if wasUp { host.down(connection, loss) }
    }

    /// Detaches a bulk connection from its queue, and reports the loss if this connection was writing that queue.
    private func giveUpBulk(_ loss: LinkLoss) {
        guard let connection else { return }
        self.connection = nil
        let node = connection.peer
        let isLost = connection.detachBulk(id) { [host] in host.needsBulk(node) }
        if isLost { host.receiver.bulkLost(on: connection, loss) }
    }

    /// Closes the socket, after sending a refusal if there is a `reason`.
    private func disconnect(telling reason: HandshakeRefusal.Reason?) {
        guard let context, context.channel.isActive else { return abort() }
        guard let reason, let frame = refusalFrame(reason) else { return abort() }
        let written = context.eventLoop.makePromise(of: Void.self)
        written.futureResult.assumeIsolated().whenComplete { _ in self.abort() }
        context.writeAndFlush(wrapOutboundOut(frame), promise: written)
        // A peer that does not read must not keep the descriptor.
        context.eventLoop.assumeIsolated().scheduleTask(in: .seconds(1)) { self.abort() }
    }

    /// Closes the socket immediately, because a TLS shutdown would wait for the peer.
    func abort() {
        guard let context else { return }
        let outermost = try? context.pipeline.syncOperations.context(handlerType: NIOSSLHandler.self)
        (outermost ?? context).close(promise: nil)
    }

    private func refusalFrame(_ reason: HandshakeRefusal.Reason) -> ByteBuffer? {
        // Reveal this node's name only to nodes of the same cluster.
        let isKnown = remote.node != nil || reason == .wrongDestination
        var writer = ByteWriter()
        let refusal = RefusalEnvelope(HandshakeRefusal(reason, by: isKnown ? handshake.ownName : nil))
        guard (try? writer.frame(.refusal, refusal)) != nil else { return nil }
        return ByteBuffer(bytes: writer.bytes)
    }
}

extension TimeAmount {
    init(_ duration: Duration) { self = .nanoseconds(duration.wholeNanoseconds) }
}

extension SocketAddress {
    /// Host and port, without the name that was resolved.
    var place: PeerAddress? {
        guard let ipAddress, let port else { return nil }
        return PeerAddress(host: ipAddress, port: UInt16(clamping: port))
    }

    var shown: String { place?.description ?? "unknown" }

    /// The IP address, with an IPv4-mapped address converted to plain IPv4.
    var plainHost: String? {
        guard let ipAddress else { return nil }
        return ipAddress.hasPrefix("::ffff:") ? String(ipAddress.dropFirst(7)) : ipAddress
    }

    var isLoopback: Bool { plainHost.map { PeerAddress(host: $0, port: 1).isLoopback } ?? false }
}
