// SPDX-License-Identifier: Apache-2.0

import ArgumentParser
import Foundation
import HubCommand
import Testing

@testable import phub

/// The command lines of scripts and service files that people have written since the last release.
@Suite("Released commands")
struct ReleasedCommandsTests {
    @Test(
        "each released command takes each of its released options",
        arguments: [
            "node --name a --listen 127.0.0.1:7946 --seed 127.0.0.1:7947 --seed 127.0.0.1:7948 --dns nodes.example:7946 "
                + "--cluster c --cert a.pem --key a.key --ca ca.pem --zone z --weight 2.5 --label k=v --label l=w "
                + "--status /tmp/x --log-level info",
            "node --name=a --seed=127.0.0.1:7947", "nodes", "nodes --status /tmp/x --watch --json", "idle",
            "idle --nodes 50 --seconds 1.5", "demo", "demo --seconds 2.5 --processes 100 --clients 2", "storm",
            "storm --nodes 3 --children 100 --kills 5 --within 1.5 --seed 7",
            "demo-node --name a --cluster c --processes 9 --clients 2 --tally /tmp/x --status /tmp/y --seed 127.0.0.1:1",
            "storm-node --name a --cluster c --seed 127.0.0.1:1 --seed 127.0.0.1:2", "help", "help node", "node --help",
            "dev idle --nodes 50", "dev storm --kills 5",
        ])
    func parses(line: String) throws {
        do {
            _ = try Phub.parseAsRoot(line.split(separator: " ").map(String.init))
        } catch {
            // Help is told in this way.
            guard Phub.exitCode(for: error).isSuccess else { throw error }
        }
    }

    @Test(
        "two values for a single option are refused, and lists, flags and equal values are not",
        arguments: [
            ("restore f --hub a --hub b", true), ("ps --status=a --json --status b --status a", true),
            ("set-aside --limit 1 --limit 2", true), ("dev storm --kills 1 --kills 2", true),
            ("erase x --via a --via b", true), ("restore f --id a --id b", false), ("ps --hub a --hub a", false),
            ("stop --yes a --yes", false), ("restore --id a --id b --help", false),
            ("call a m -- --hub a --hub b", false),
        ])
    func repeated(line: String, isRefused: Bool) {
        let words = line.split(separator: " ").map(String.init)
        #expect(((try? Phub.refuseRepeatedOptions(in: words)) == nil) == isRefused)
    }

    @Test("a released configuration file is read")
    func file() throws {
        let file = FileManager.default.temporaryDirectory.appending(path: UUID().uuidString)
        defer { try? FileManager.default.removeItem(at: file) }
        try Data(
            #"""
            {"name": "a", "listen": "127.0.0.1:7946", "seeds": ["127.0.0.1:7947"], "dns": ["nodes.example:7946"],
             "cluster": "c", "certificate": "a.pem", "key": "a.key", "authority": "ca.pem", "zone": "z", "weight": 2,
             "labels": {"k": "v"}, "status": "/tmp/x", "logLevel": "debug"}
            """#.utf8
        ).write(to: file)
        _ = try Phub.parseAsRoot(["node", "--config", file.path])
    }
}
