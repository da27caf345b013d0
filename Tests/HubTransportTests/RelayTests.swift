// SPDX-License-Identifier: Apache-2.0

internal import HubCore
internal import HubTransport
internal import HubWire
internal import Synchronization
import TestSupport
internal import Testing

@Suite("Relay", .live)
struct RelayTests {
    private final class Firewall: LinkFilter {
        let blocked = Mutex<PeerAddress?>(nil)
        func mayDial(_ address: PeerAddress) -> Bool { blocked.withLock { $0 != address } }
        func mayReach(_ node: NodeName) -> Bool { true }
    }

    private let firewall = Firewall()

    /// `a` wants `b` and cannot dial it. Both are connected to `c`.
    private func nodes(hasTLS: Bool) async throws -> (a: TestNode, b: TestNode, c: TestNode) {
        func start(_ name: NodeName) async throws -> TestNode {
            try await TestNode.start(name) {
                if hasTLS { $0.tls = Certificates.files(name.rawValue) }
                if name == "a" { $0.filter = firewall }
                $0.limits.dialBackoffMaximum = .milliseconds(100)
            }
        }
        let (a, b, c) = (try await start("a"), try await start("b"), try await start("c"))
        firewall.blocked.withLock { $0 = b.address }
        a.switchboard.want("b", at: b.address)
        for node in [a, b] {
            node.switchboard.want("c", at: c.address)
            _ = try await (node.connection(to: "c"), c.connection(to: node.name))
        }
        return (a, b, c)
    }

    @Test("two nodes connect through a third while their link is broken, and then directly", arguments: [false, true])
    func relays(hasTLS: Bool) async throws {
        let (a, b, c) = try await nodes(hasTLS: hasTLS)
        a.switchboard.reach("b", through: "c")
        let (there, back) = (try await a.connection(to: "b"), try await b.connection(to: "a"))
        #expect(there.remote.isRelayed && there.listening == nil && back.listening == nil)
        let piece = [UInt8](repeating: 7, count: 200_000)
        for lane in [Lane.control, .calls, .bulk] {
            for _ in 0..<10 {
                #expect(there.send(lane, .call, piece) == .queued && back.send(lane, .call, piece) == .queued)
            }
        }
        try await eventually("frames are missing") {
            [a, b].allSatisfy { $0.recorder.now.frameBytes == 30 * piece.count }
        }
        #expect(c.recorder.now.frameCount == 0 && there.isOpen)

        firewall.blocked.withLock { $0 = nil }
        try await eventually("still relayed") { a.switchboard.connection(to: "b")?.remote.isRelayed == false }
        #expect(c.recorder.now.downs.isEmpty)
        for node in [a, b, c] { await node.stop() }
    }

    @Test("a relayed connection ends with the node that relays it", arguments: [false, true])
    func relayLeaves(hasTLS: Bool) async throws {
        let (a, b, c) = try await nodes(hasTLS: hasTLS)
        a.switchboard.reach("b", through: "c")
        let (there, back) = (try await a.connection(to: "b"), try await b.connection(to: "a"))
        await c.stop()
        try await eventually("it stays open") { !there.isOpen && !back.isOpen }
        for node in [a, b] { await node.stop() }
    }

    @Test("a node relays only to a node that it is connected to")
    func stranger() async throws {
        let (a, b, c) = try await nodes(hasTLS: false)
        a.switchboard.reach("d", through: "c")
        try await eventually("not refused") { c.recorder.losses.contains(.refused(.wrongDestination)) }
        try await eventually("no failure") { a.switchboard.lastFailure(of: "d") != nil }
        for node in [a, b, c] { await node.stop() }
    }
}
