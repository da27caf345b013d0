// SPDX-License-Identifier: Apache-2.0

internal import HubCore
internal import HubWire
internal import NIOCore

extension LinkHandler {
    /// The machine of inquiries, as 1.0 numbers it.
    private static let inquiries = MachineEnvelope(.other(2))

    func needsReleaseCheck(_ greeting: Greeting) -> Bool {
        greeting.lane == .main && handshake.ownFeatures.subtracting(greeting.features).contains(.systemProcesses)
            && !host.checkedPeers.contains(greeting)
    }

    func beginReleaseCheck(_ greeting: Greeting) {
        phase = .checking
        releaseCheck = ReleaseCheck(greeting: greeting)
        deadline = context?.eventLoop.assumeIsolated().scheduleTask(in: .init(limits.handshakeTime)) {
            self.end(.unsupportedRelease)
        }
        inquire()
    }

    /// Sends an empty inquiry, which 1.0 answers with a refusal. It is repeated, because a node that is still starting
    /// loses its answer.
    private func inquire() {
        nextBeat = context?.eventLoop.assumeIsolated().scheduleTask(in: .init(limits.pingInterval / 8)) {
            if self.phase == .checking { self.inquire() }
        }
        _ = queue.send(control: true) { writer, _ in
            let written: Void? = try? writer.frame(.machine, stream: 0) { writer throws(WireFault) in
                try Self.inquiries.encode(into: &writer)
                writer.u8(0)  // A question.
                writer.varint(1 << 62)  // Its number, which none of the node's own questions reaches.
            }
            return written != nil
        }
        drain()
    }

    /// Keeps a frame for the node. If it is the answer, opens the connection and delivers all that was kept.
    func holdForReleaseCheck(_ frame: Frame) {
        try? releaseCheck?.held.frame(frame.type, stream: frame.stream) { writer in writer.raw(frame.payload) }
        guard let check = releaseCheck, check.held.count <= limits.outboundBytes else {
            return end(.unsupportedRelease)
        }
        var reader = frame.reader
        guard frame.type == .machine, (try? MachineEnvelope(from: &reader)) == Self.inquiries else { return }
        releaseCheck = nil
        deadline?.cancel()
        nextBeat?.cancel()
        host.checkedPeers.insert(check.greeting)
        phase = .up
        openMain(check.greeting)
        _ = check.held.bytes.withUnsafeBytes(frames)
    }
}
