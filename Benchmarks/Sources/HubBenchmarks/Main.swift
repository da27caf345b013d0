// SPDX-License-Identifier: Apache-2.0

internal import Baselines
internal import Foundation
internal import Harness
internal import ProcessHub

@main
struct Main {
    static func main() async throws {
        let arguments = Array(CommandLine.arguments.dropFirst())
        if arguments.first == "--role" { return try await play(Array(arguments.dropFirst())) }
        do {
            try await measure(Options(arguments))
        } catch let error as UsageError {
            print("not understood: \(error.argument)\n\(Options.usage)")
            exit(2)
        }
    }

    private static func measure(_ options: Options) async throws {
        let local = Node(name: "local", logger: .quiet)
        let hub = try Hub("bench", on: local) { $0.processes = [Adder.self] }
        let full = try Hub("full", on: local) { $0.processes = [Adder.self] }
        try await local.run {
            let baselines =
                try BaselineCases.actors() + (try await BaselineCases.echoes(certificates: options.certificates))
            var ours = try await LocalCases.cases(hub) + CodecCases.cases
            if options.wants("skeleton start lookup list tag metadata") {
                ours += try await ChildCases.cases(hub, full: full)
            }
            ours += ClusterCases.cases() + MoveCases.cases + Databases.cases(options) + StateCases.cases
            let entities = EntityCases(options)
            let transactions = TransactionCases(options)
            ours += SystemStateCases.cases + entities.cases + transactions.cases
            if options.wants("wire") { ours += try BulkCases().cases() }
            if options.wants("probe 512 KiB") { ours += try ProbeCases().cases() }
            if options.only?.contains("on three nodes") == true { ours += ClusterCases.large }
            let goals =
                LocalCases.goals + RemoteCases.goals + BulkCases.goals + ProbeCases.goals + CodecCases.goals
                + ChildCases.goals + ClusterCases.goals + MoveCases.goals + StateCases.goals(options)
                + SystemStateCases.goals
                + entities.goals + transactions.goals
            guard options.wants("remote") else { return try await conclude(baselines + ours, goals, options) }
            let plain = try RemoteCases(certificates: nil)
            let tls = try RemoteCases(certificates: options.certificates)
            let others = ours
            try await plain.node.run {
                try await tls.node.run {
                    let remote = try await plain.cases() + tls.cases()
                    try await conclude(baselines + others + remote, goals, options)
                }
            }
        }
    }

    private static func conclude(_ cases: [Case], _ goals: [Goal], _ options: Options) async throws {
        do {
            let hasRegressed = try await Runner(cases, goals: goals, options: options).run()
            exit(hasRegressed ? 1 : 0)
        } catch let error as RecordError {
            print("Correct the tables of results:\n\(error)")
            exit(2)
        }
    }

    /// The other end of a connection: this program again, started by ``OtherProcess``.
    private static func play(_ role: [String]) async throws {
        let directory = role.last.flatMap { role.count > 1 && $0.contains("/") ? $0 : nil }
        switch role.first {
        case "echo":
            let flushing = role.dropFirst().first.flatMap(Flushing.init(rawValue:)) ?? .coalesced
            try await EchoServer.serve(flushing, certificates: directory)
        case "broadcast": try await BroadcastServer.serve()
        case "host": try await RemoteCases.host(certificates: directory)
        case "bulk": try await BulkCases.serve()
        case "member": try await Member.run(Array(role.dropFirst()))
        case "state-node": try await StateNode.run(Array(role.dropFirst()))
        default: throw UsageError(argument: role.joined(separator: " "))
        }
    }
}
