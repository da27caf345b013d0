// SPDX-License-Identifier: Apache-2.0

#if os(Linux)
    internal import HubCore
    import TestSupport
    internal import Testing

    @testable internal import HubTransport

    @Suite("Accounts", .live)
    struct AccountTests {
        @Test("without TLS, a node neither accepts nor dials another account", arguments: [false, true])
        func otherAccount(dials: Bool) async throws {
            let own = SocketOwner.ownAccount
            let a = try await TestNode.start("a") { $0.account = dials ? own : own + 1 }
            let b = try await TestNode.start("b") {
                $0.account = dials ? own + 1 : own
                $0.seeds = [a.address]
            }
            try await eventually("refused") { (dials ? b : a).recorder.losses.contains(.otherAccount(own)) }
            #expect(a.switchboard.connections.isEmpty && b.switchboard.connections.isEmpty)
            await b.stop()
            await a.stop()
        }
    }
#endif
