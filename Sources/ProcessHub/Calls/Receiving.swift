// SPDX-License-Identifier: Apache-2.0

internal import HubCore
internal import HubTransport
internal import HubWire
internal import Logging

/// Handles connection events, and dispatches the incoming frames of calls: requests to the ``CallServer``, replies to
/// the ``CallSender``, and deadlock probes. A *stream* is the id that ties a call's frames together.
extension CallDriver {
    func linkUp(_ connection: PeerConnection) {
        links.linkUp(connection)
        sender.linked(connection.peer)
    }

    func received(
        _ type: FrameType, stream: UInt64, payload: UnsafeRawBufferPointer, on connection: PeerConnection
    ) {
        guard let session = connection.attachment as? PeerSession else { return }
        do {
            try handle(type, stream, payload, session)
        } catch {
            meters.count(.refusedFrame)
            logger.warning(
                "a peer broke the protocol", metadata: ["peer": "\(connection.peer)", "fault": "\(error)"])
            connection.close(.garbage("\(error)"))
        }
    }

    private func handle(
        _ type: FrameType, _ stream: UInt64, _ payload: UnsafeRawBufferPointer, _ session: PeerSession
    ) throws(WireFault) {
        switch type {
        case .call: try server.serve(stream: stream, payload: payload, wantsAnswer: true, of: session)
        case .cast: try server.serve(stream: stream, payload: payload, wantsAnswer: false, of: session)
        case .reply: try handleReply(stream, payload, session)
        case .replyPart: try session.add(part: payload, of: stream)
        case .error: try handleError(stream, payload, session)
        case .cancel: if let call = session.call(stream) { server.cancel(call) }
        case .waitProbe:
            var reader = ByteReader(payload)
            let probe = try WaitProbe(from: &reader)
            if let call = session.call(stream) { probed(call, by: probe) } else { probedTransitions(by: probe) }
        case .defineMethod: try session.define(payload, among: kinds)
        default: meters.count(.refusedFrame)  // Not supported here; a newer peer may send them.
        }
    }

    private func handleReply(
        _ stream: UInt64, _ payload: UnsafeRawBufferPointer, _ session: PeerSession
    ) throws(WireFault) {
        var reader = ByteReader(payload)
        let envelope = try ReplyEnvelope(from: &reader)
        let result = session.result(endingWith: reader.rest(), of: stream)
        sender.answered(stream, .result(result), envelope.epoch, from: session.connection, times: envelope.times)
    }

    private func handleError(
        _ stream: UInt64, _ payload: UnsafeRawBufferPointer, _ session: PeerSession
    ) throws(WireFault) {
        var reader = ByteReader(payload)
        let envelope = try ErrorEnvelope(from: &reader)
        let answer = Answer.failure(envelope.failure, payload: Array(reader.rest()))
        sender.answered(stream, answer, envelope.epoch, from: session.connection, times: envelope.times)
    }

    func linkDown(_ connection: PeerConnection, _ reason: LinkLoss) {
        logger.info("disconnected", metadata: ["peer": "\(connection.peer)", "reason": "\(reason)"])
        sender.lost(connection)
        if let session = connection.attachment as? PeerSession, server.pause.hasBegun { server.dropHeld(from: session) }
        connection.attachment = nil  // The session holds the connection.
    }

}
