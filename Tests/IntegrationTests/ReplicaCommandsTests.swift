// SPDX-License-Identifier: Apache-2.0

import Foundation
import HubAdmin
import ProcessHub
import TestSupport
import Testing

@testable import phub

/// Follows the guide to the letter, but on free ports and in a folder of its own.
@Suite("Commands in the guide to replicas", .live)
struct ReplicaCommandsTests {
    @Test("each command of the guide succeeds, the move moves, and the crash loses nothing", .needs(.fullRun))
    func guide() async throws {
        let text = try Repository.text(of: "Sources/ProcessHub/ProcessHub.docc/ReplicatingProcesses.md")
        let commands = text.components(separatedBy: "```sh\n")
            .dropFirst().flatMap { $0.components(separatedBy: "```")[0].split(separator: "\n") }
        let town = Town()
        var (nodes, seed, said) = ([String: RunningNode](), "127.0.0.1:0", [String: [String]]())
        for command in commands {
            let words = command.replacing("127.0.0.1:7946", with: seed).replacing(":8080", with: ":0")
                .replacing("/tmp/replicas", with: town.directory.path).split(separator: " ").map(String.init)
            switch (words[0], words[1]) {
            case ("phub", "node"):
                let node = try await RunningNode(words[3], in: town, Array(words.dropFirst(4)))
                if nodes.isEmpty { seed = try await node.address() }
                nodes[node.name] = node
                guard nodes.count == 3 else { continue }
                try await town.agrees(on: "a", "b", "c")
                try await eventually("the APIs listen") { AdminAddress.all(in: town.directory).count == 3 }
            case ("kill", "-9"):
                let name = String(words[2].suffix(1)).lowercased()
                #expect(said["phub lookup visits"]?.last?.firstMatch(of: #/counter +(\w)/#)?.output.1 == name[...])
                nodes[name]?.send(SIGKILL)
                // No reader is quicker than this.
                try await town.agrees(on: "a", "c")
            default:
                let answer = try await Program.run(words.dropFirst() + ["--status", town.directory.path])
                #expect(words[0] == "phub" && answer.status == 0, "\(command): \(answer.output)")
                said[String(command), default: []].append(answer.output)
            }
        }
        #expect(said["phub start counter visits"] == ["visits runs on b\n"])
        #expect(said["phub move visits c"] == ["visits runs on c\n"])
        #expect(said["phub call visits value"] == ["1\n", "1\n", "1\n"])
        #expect(said["phub top"]?.last?.contains("b is DEAD") == true)
    }
}
