// SPDX-License-Identifier: Apache-2.0

internal import Foundation
internal import HubEtcd
internal import HubPostgres
internal import Logging
internal import ProcessHub
internal import TestTools

/// What dev/nodes/etcd.sh runs: fault injection and timings for nodes that use etcd or PostgreSQL.
///
/// `etcd-program faults MINUTES [SEED] [FAULT…]` and `etcd-program costs [CHILDREN]` start the engine and the nodes. Each node
/// is a separate process, `etcd-program node …`.
@main
struct EtcdProgram {
    static func main() async throws {
        let arguments = CommandLine.arguments.dropFirst()
        switch arguments.first {
        case "node":
            guard let settings = NodeSettings(Array(arguments.dropFirst())) else { return say("wrong arguments") }
            try await run(settings)
        case "faults":
            guard Engine.isInstalled else { return say("the engine is not installed") }
            let numbers = arguments.dropFirst().compactMap { Double($0) }
            let names = arguments.dropFirst().filter { Double($0) == nil }
            let faults = Faults.Fault.allCases.filter { names.isEmpty || names.contains("\($0)") }
            guard faults.count >= Set(names).count else {
                say("the faults are: \(Faults.Fault.allCases.map { "\($0)" }.joined(separator: " "))")
                exit(2)
            }
            let trial = try await Faults(seed: UInt64(numbers.dropFirst().first ?? 1))
            exit(try await trial.run(faults, minutes: numbers.first ?? 5) ? 0 : 1)
        case "costs":
            guard Engine.isInstalled else { return say("the engine is not installed") }
            try await Costs(children: arguments.dropFirst().first.flatMap { Int($0) } ?? 10_000).run()
        #if Postgres
            case "rate": try await Rate.run()
            case "wakes": try await Wakes.run()
        #endif
        default: say("usage: etcd-program faults MINUTES [SEED] [FAULT…] | costs [CHILDREN] | rate | wakes")
        }
    }

    private static func run(_ settings: NodeSettings) async throws {
        let hub = try settings.hub(logger: logger(.info))
        try await hub.node.run {
            while true {
                try await Task.sleep(for: .milliseconds(100))
                // A node that is cut off has callers too.
                let own = Hub.writers.filter { hub.knownChild($0.id)?.host?.node == hub.node.name }
                if let child = own.randomElement() { _ = try? await hub.write(to: child.id) }
            }
        }
    }

    static func logger(_ level: Logger.Level) -> Logger {
        var logger = Logger(label: "etcd") { StreamLogHandler.standardError(label: $0) }
        logger.logLevel = level
        return logger
    }

    /// Prints a line with the time, for comparison with the nodes' logs.
    static func log(_ line: String) {
        say("\(Date.now.ISO8601Format(.init(includingFractionalSeconds: true))) \(line)")
    }

    static func say(_ line: String) { FileHandle.standardOutput.write(Data("\(line)\n".utf8)) }
}

/// A node's command-line arguments.
struct NodeSettings {
    var name: String
    var port: Int
    var ports: [Int]
    var store: String
    /// Empty for a hub without an authority.
    var endpoints: [String]
    var leaseSeconds: Int
    /// Whether the engine is also the store.
    var isStored: Bool

    var arguments: [String] {
        [
            "node", name, "\(port)", ports.map(String.init).joined(separator: ","), store,
            endpoints.joined(separator: ","), "\(leaseSeconds)", "\(isStored)",
        ]
    }

    init(
        name: String, port: Int, ports: [Int], store: String, endpoints: [String], leaseSeconds: Int, isStored: Bool
    ) {
        self.name = name
        self.port = port
        self.ports = ports
        self.store = store
        self.endpoints = endpoints
        self.leaseSeconds = leaseSeconds
        self.isStored = isStored
    }

    init?(_ words: [String]) {
        guard words.count == 7, let port = Int(words[1]), let seconds = Int(words[5]) else { return nil }
        self.init(
            name: words[0], port: port, ports: words[2].split(separator: ",").compactMap { Int($0) }, store: words[3],
            endpoints: words[4].split(separator: ",").map(String.init), leaseSeconds: seconds,
            isStored: words[6] == "true")
    }

    /// - Parameter hosts: whether it runs processes.
    func hub(hosts: Bool = true, logger: Logger) throws -> Hub {
        Writer.store = Store(folder: store)
        let node = Node(
            name: NodeName(name), listen: .loopback(port), discovery: .seeds(ports.map { "127.0.0.1:\($0)" }),
            traits: NodeTraits(weight: hosts ? 1 : 0), logger: logger)
        return try Hub("writers", on: node) {
            $0.processes = hosts ? [Writer.self, CountingWriter.self] : []
            $0.store = .memory
            #if Postgres
                if Engine.isPostgres, let address = endpoints.first {
                    $0.authority = .postgres(address, leaseTime: .seconds(leaseSeconds))
                    if isStored { $0.store = .postgres(address) }
                    return
                }
            #endif
            if !endpoints.isEmpty { $0.authority = .etcd(endpoints, leaseTime: .seconds(leaseSeconds)) }
            if isStored { $0.store = .etcd(endpoints) }
        }
    }

    /// Runs the node in a process of its own.
    func launch(log: URL, by launcher: [String] = []) async throws -> RunningProgram {
        try await RunningProgram(launcher + [CommandLine.arguments[0]] + arguments, printing: .log(log))
    }
}
