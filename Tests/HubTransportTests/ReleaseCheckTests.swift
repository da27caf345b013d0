// SPDX-License-Identifier: Apache-2.0

internal import HubCore
internal import HubTransport
internal import HubWire
import TestSupport
internal import Testing

/// Which releases a node admits. Nodes of 1.0 and older ones name no features in their hellos.
@Suite("ReleaseCheck", .serialized, .live)
struct ReleaseCheckTests {
    /// Starts a node of this release and a peer, of which one dials the other.
    private func pair(dials: Bool, features: Features) async throws -> (node: TestNode, peer: TestNode) {
        let node = try await TestNode.start("new") { $0.identity.features = .required }
        let peer = try await TestNode.start("old") { $0.identity.features = features }
        if dials { node.switchboard.add(seed: peer.address) } else { peer.switchboard.add(seed: node.address) }
        return (node, peer)
    }

    @Test(
        "a node of 1.0 to 1.4 is refused by name, and neither end opens the connection",
        arguments: [true, false], [0, 0x30, 0x4F0, 0xCF0, 0x1CF0].map(Features.init(rawValue:)))
    func tooOld(dials: Bool, features: Features) async throws {
        let (node, peer) = try await pair(dials: dials, features: features)
        func refusal() -> TransportEvent? { node.recorder.now.events.first { $0.loss == .unsupportedRelease } }
        try await eventually("the peer is refused") { refusal() != nil }
        let event = try #require(refusal())
        #expect(event.description.contains("node old") && event.description.contains("upgrade it to 1.6 first"))
        try await eventually("the peer is told") {
            peer.recorder.now.events.contains { $0.description.contains("no common version of the protocol") }
        }
        for one in [node, peer] { #expect(one.recorder.now.ups.isEmpty && one.recorder.now.frameCount == 0) }
        #expect(node.switchboard.connection(to: "old") == nil)
        for one in [node, peer] { await one.stop() }
    }

    @Test("a node of 1.6 is admitted by its hello", arguments: [true, false])
    func hasFeatures(dials: Bool) async throws {
        let (node, peer) = try await pair(dials: dials, features: Features(rawValue: 0x3CF0))
        _ = try await node.connection(to: "old")
        #expect(peer.recorder.now.frameCount == 0)
        for one in [node, peer] { await one.stop() }
    }
}
