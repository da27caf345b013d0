// SPDX-License-Identifier: Apache-2.0

import HubGateway
import Hummingbird
import Logging
import NIOCore
import NIOPosix
import ServiceLifecycle
import TestSupport
import Testing

@Suite("A server's shutdown", .live)
struct ShutdownTests {
    @Test("connections that arrive meanwhile are closed, and nothing traps", arguments: [false, true])
    func lateConnections(isCancelled: Bool) async throws {
        let logger = Logger(label: "site") { _ in SwiftLogNoOpLogHandler() }
        for _ in 0..<20 {
            let (port, connections) = (Shared(0), Shared(0))
            let application = Application(
                router: Router(), server: .http1WithSafeShutdown(),
                configuration: .init(address: .hostname("127.0.0.1", port: 0)),
                onServerRunning: { channel in port.change { $0 = channel.localAddress?.port ?? 0 } }, logger: logger)
            let group = ServiceGroup(services: [application], logger: logger)
            let server = Task { try await group.run() }
            try await eventually { port.value != 0 }
            try await withThrowingDiscardingTaskGroup { clients in
                for _ in 0..<4 {
                    clients.addTask {
                        let bootstrap = ClientBootstrap(group: .singletonMultiThreadedEventLoopGroup)
                        for _ in 0..<200 {
                            guard let channel = try? await bootstrap.connect(host: "127.0.0.1", port: port.value).get()
                            else { return }
                            try? await channel.close()
                            guard connections.change({ $0 += 1 }) == 8 else { continue }
                            if isCancelled { server.cancel() } else { await group.triggerGracefulShutdown() }
                        }
                    }
                }
            }
            _ = await server.result
            #expect(connections.value >= 8)
        }
    }
}
