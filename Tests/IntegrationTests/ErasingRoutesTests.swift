// SPDX-License-Identifier: Apache-2.0

import ArgumentParser
import Distributed
import Foundation
import HubAdmin
import NIOHTTP1
import ProcessHub
import TestSupport
import Testing
import phubSupport

@testable import phub

@Suite("Erasing and stopping with phub and over HTTP", .live)
struct ErasingRoutesTests {
    private typealias Desk = FailedSendsTests.Desk

    private func run(_ body: @Sendable (AdminCluster, Hub) async throws -> Void) async throws {
        try await AdminCluster.run(["a", "b"]) { [store = MemoryStore()] in
            $0.processes.append(Desk.self)
            $0.store = store
        } _: {
            try await body($0, $0.hubs[0])
        }
    }

    @Test(
        "only the full-access token erases, and an erased dead letter shows nothing and is not retried",
        .needs(.fullRun))
    func erases() async throws {
        try await run { cluster, hub in
            try await hub.start(Desk.self, id: "ann").post(["secret"], to: hub.process("bob", as: Desk.self))
            let letter = try await ask(until: { $0.count == 1 }) { try await hub.deadLetters() }[0].id
            let reader = try AdminToken(file: AdminToken.path(in: cluster.directory, for: .read)).text
            let caller = try await cluster.phub("token", "app", "--call", "desk").output
            for (path, body, token, status) in [
                ("ann/erase", nil, reader, 403), ("ann/erase", nil, caller.trimmingCharacters(in: .newlines), 403),
                ("ann/erase", #"{"force": true}"#, nil, 400), ("ann/erase?hub=other", nil, nil, 404),
                ("%24hub.heir:ann/erase", nil, nil, 403), ("never/erase", nil, nil, 200),
            ] as [(String, String?, String?, Int)] {
                let answer = try await cluster.send(.POST, "/v1/processes/\(path)", body, token: token)
                #expect(answer.status == status, "\(path): \(answer)")
            }
            #expect(hub.knownChild("ann") != nil)

            #expect(try await cluster.phub("erase", "ann").output == "ann is erased\n")
            #expect(try await cluster.phub("erase", "ann", "--yes").status == 0)
            #expect(hub.knownChild("ann") == nil)
            let shown = try await cluster.send(.GET, "/v1/set-aside/\(letter)").text
            #expect(shown.contains("isErased") && !shown.contains("secret"), "\(shown)")
            #expect(try await cluster.phub("set-aside").output.contains("erased"))
            let retried = try await cluster.phub("set-aside", "retry", letter, "--force")
            #expect(retried.status == 1 && retried.output.contains("was erased"), "\(retried)")
        }
    }

    @Test("phub stop says that it deletes, knows whether there is a state, and treats a script as before")
    func stops() async throws {
        try await run { cluster, hub in
            try await hub.start(Desk.self, id: "ann")
            for (id, hasState) in [("ann", true), ("never", false)] {
                let command = try StopCommand.parse([id, "--status", cluster.directory.path])
                #expect(await command.mayHaveState() == hasState)
            }
            #expect(try await cluster.phub("stop", "--help").output.contains("deletes its state"))
            #expect(try await cluster.phub("stop", "ann").output == "ann is stopped\n")
        }
    }

    @Test("only a yes confirms", arguments: [("y", true), (" YES ", true), ("", false), ("no", false), (nil, false)])
    func confirms(answer: String?, isYes: Bool) throws {
        let confirmation = try Confirmation.parse([])
        #expect(((try? confirmation.ask("Erase?") { answer }) != nil) == isYes)
        #expect(try !Confirmation.parse(["--yes"]).asks)
    }
}
