// SPDX-License-Identifier: Apache-2.0

internal import Foundation
internal import Logging
internal import ProcessHub
internal import TestEtcd
internal import TestTools

/// What it costs that the engine grants ownership, and keeps what is to run, beside a hub in which nobody does: two nodes, each in a
/// process of its own.
struct Costs {
    let children: Int

    func run() async throws {
        let engine = try await Engine(members: 1)
        defer { engine.end() }
        EtcdProgram.say("| | nobody grants ownership | the engine does | it is the store, too |")
        EtcdProgram.say("|---|---|---|---|")
        let without = try await measure([])
        let with = try await measure(engine.endpoints)
        let stored = try await measure(engine.endpoints, isStored: true)
        for ((one, other), last) in zip(zip(without, with), stored) {
            EtcdProgram.say("| \(one.what) | \(one.time) | \(other.time) | \(last.time) |")
        }
    }

    private func measure(_ endpoints: [String], isStored: Bool = false) async throws -> [(what: String, time: String)] {
        let folder = FileManager.default.temporaryDirectory.appending(path: "costs-\(UUID().uuidString)")
        try FileManager.default.createDirectory(at: folder, withIntermediateDirectories: true)
        defer { try? FileManager.default.removeItem(at: folder) }
        let ports = try EtcdServer.freePorts(3).map(Int.init)
        let all = ["a", "b", "caller"].enumerated().map { place, name in
            NodeSettings(
                name: name, port: ports[place], ports: ports, store: folder.path, endpoints: endpoints,
                leaseSeconds: 10, isStored: isStored)
        }
        var processes: [RunningProgram] = []
        defer { for process in processes { process.destroy() } }
        for node in all.prefix(2) {
            processes.append(try await node.launch(log: folder.appending(path: "\(node.name).log")))
        }
        let victim = processes[1]
        let caller = try all[2].hub(hosts: false, logger: EtcdProgram.logger(.error))
        let rows = Rows()
        try await caller.node.run {
            try await eventually { caller.members.count == 3 }
            try await Task.sleep(for: .seconds(1))
            try await measure(caller, victim, rows)
        }
        return await rows.all
    }

    private actor Rows {
        var all: [(what: String, time: String)] = []
        func add(_ what: String, _ time: Duration) {
            all.append((what, "\((time / .microseconds(100)).rounded() / 10) ms"))
        }
    }

    private func measure(_ hub: Hub, _ node: RunningProgram, _ rows: Rows) async throws {
        let clock = ContinuousClock()
        var times: [Duration] = []
        for number in 0..<200 {
            times.append(try await clock.measure { _ = try await hub.start(Writer.self, id: "one-\(number)") })
        }
        await rows.add("one start, median", times.sorted()[100])
        let writer = try hub.process("one-0", as: Writer.self)
        times = []
        for _ in 0..<1_000 { times.append(try await clock.measure { try await writer.nothing() }) }
        await rows.add("one call to another node, median", times.sorted()[500])
        let many = (0..<children).map { Child(Writer.self, id: "many-\($0)") }
        let all = try await clock.measure {
            _ = try await hub.start(many, options: .init(deadline: .seconds(120))).result.get()
        }
        await rows.add("\(children) starts on two nodes", all)
        node.send(SIGKILL)
        let lost = try await clock.measure {
            while !hub.knownChildren().allSatisfy({ $0.hosts.map(\.node) == ["a"] }) {
                try await Task.sleep(for: .milliseconds(10))
            }
        }
        await rows.add("a node with half of them killed, until all run again", lost)
    }
}
