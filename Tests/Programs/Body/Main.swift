// SPDX-License-Identifier: Apache-2.0

internal import Distributed
internal import Foundation
internal import HubCommand
internal import Logging
internal import NIOCore
internal import NIOPosix
internal import ProcessHub
internal import ServiceLifecycle

/// A user's program in its simplest form, for the tests that send it signals: its node runs while its body does.
@main
struct BodyProgram {
    struct Mishap: Error {}

    static func main() async throws {
        let commands = ["schema", "check-release", "typescript"]
        guard let role = CommandLine.arguments.dropFirst().first, !commands.contains(role) else {
            return await runFromVariables()
        }
        let logger = Logger(label: "body") { StreamLogHandler.standardError(label: $0) }
        let node = Node(name: "body", logger: logger)
        let hub = try Hub("h", on: node) { $0.processes = [Idler.self] }
        try await node.run {
            if role == "throws" { throw Mishap() }
            let idler = try await hub.start(Idler.self, id: "idler")
            print("ready")
            fflush(nil)
            switch role {
            case "calls": try await withCallDeadline(.seconds(3_600)) { try await idler.wait() }
            case "fails late":
                try? await Task.sleep(for: .seconds(3_600))
                throw Mishap()
            default: try await Task.sleep(for: .seconds(3_600))
            }
        }
        print("returned")
    }

    private static func runFromVariables() async {
        await HubNodeCommand.main("h") {
            $0.processes = [Idler.self]
        } services: { _ in
            [ServerOnTakenPort()]
        }
    }
}

struct ServerOnTakenPort: Service {
    func run() async throws {
        let server = ServerBootstrap(group: MultiThreadedEventLoopGroup.singleton)
        let first = try await server.bind(host: "127.0.0.1", port: 0).get()
        _ = try await server.bind(host: "127.0.0.1", port: first.localAddress?.port ?? 0).get()
    }
}

distributed actor Idler: HubProcess {
    init(_: NoArguments, actorSystem: HubActorSystem) { self.actorSystem = actorSystem }
    distributed func wait() async throws { try await Task.sleep(for: .seconds(3_600)) }
}
