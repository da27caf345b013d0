// SPDX-License-Identifier: Apache-2.0

internal import HubCore
internal import HubTransport
internal import HubWire
internal import Synchronization
import TestSupport
internal import Testing

/// Which releases a node admits. Nodes of 1.0 and older ones name no features in their hellos.
@Suite("ReleaseCheck", .serialized, .live)
struct ReleaseCheckTests {
    /// How the payload of an inquiry, or of its answer, begins.
    private static let inquiry: [UInt8] = {
        var writer = ByteWriter()
        try? MachineEnvelope(.other(2)).encode(into: &writer)
        return writer.bytes
    }()

    /// Starts a node of this release and a peer, of which one dials the other.
    private func pair(
        dials: Bool, peer recorder: Recorder, features: Features = [], patience: Duration = .seconds(60)
    ) async throws -> (node: TestNode, peer: TestNode) {
        let node = try await TestNode.start("new") {
            $0.identity.features = [.systemProcesses]
            $0.limits.handshakeTime = patience
        }
        let peer = try await TestNode.start("old", recorder: recorder) { $0.identity.features = features }
        if dials { node.switchboard.add(seed: peer.address) } else { peer.switchboard.add(seed: node.address) }
        return (node, peer)
    }

    @Test("a node before 1.0 is refused by name, and none of its frames is delivered", arguments: [true, false])
    func tooOld(dials: Bool) async throws {
        let talker = Recorder { _, _, _, connection in connection.send(.calls, .call, [7]) }
        let (node, peer) = try await pair(dials: dials, peer: talker, patience: .seconds(1))
        func refusal() -> TransportEvent? { node.recorder.now.events.first { $0.loss == .unsupportedRelease } }
        try await eventually("the peer is refused") { refusal() != nil }
        let event = try #require(refusal())
        #expect(event.description.contains("node old") && event.description.contains("upgrade it to 1.0 or 1.1 first"))
        let record = node.recorder.now
        #expect(record.ups.isEmpty && record.downs.isEmpty && record.frameCount == 0)
        #expect(node.switchboard.connection(to: "old") == nil)
        #expect(talker.now.frames.allSatisfy { $0.0 == .machine && $0.2.starts(with: Self.inquiry) })
        for one in [node, peer] { await one.stop() }
    }

    @Test("a node of 1.0 is admitted by its answer, with the frames that it sent before", arguments: [true, false])
    func answers(dials: Bool) async throws {
        let questions = Atomic(0)
        let answerer = Recorder { type, _, payload, connection in
            guard type == .machine, payload.starts(with: Self.inquiry) else { return }
            // The first answer is lost, and no question after the second is answered.
            guard questions.add(1, ordering: .relaxed).newValue == 2 else { return }
            connection.send(.calls, .call, stream: 5, [7])
            connection.send(.calls, .machine, stream: 0, Self.inquiry + [2, 1])
            connection.send(.calls, .call, stream: 6, [8])
        }
        let (node, peer) = try await pair(dials: dials, peer: answerer)
        let first = try await node.connection(to: "old")
        try await eventually("all frames are delivered") { node.recorder.now.frameCount == 3 }
        #expect(node.recorder.now.frames.map(\.1) == [5, 0, 6])
        #expect(!node.recorder.now.frameOfAClosedConnection)

        first.close(.silent)
        try await eventually("the same incarnation is admitted without an answer") { node.recorder.now.ups.count == 2 }
        for one in [node, peer] { await one.stop() }
    }

    @Test("a node of 1.1 is admitted by its hello", arguments: [true, false])
    func hasFeatures(dials: Bool) async throws {
        let (node, peer) = try await pair(dials: dials, peer: Recorder(), features: [.systemProcesses, .batchedCopies])
        _ = try await node.connection(to: "old")
        #expect(peer.recorder.now.frameCount == 0)
        for one in [node, peer] { await one.stop() }
    }
}
