// SPDX-License-Identifier: Apache-2.0

import ArgumentParser
import Foundation
import HubAdmin
import HubCommand
import ProcessHub
import TestSupport
import Testing
import phubSupport

@testable import phub

@Suite("Command line", .live)
struct CommandLineTests {
    private func settings(_ flags: [String] = [], _ environment: [String: String]) throws -> NodeConfiguration {
        try NodeOptions.parse(["--name", "flag"] + flags).settings(environment: environment)
    }

    @Test("each key of the file is a variable")
    func variables() throws {
        let file = """
            {"name": "a", "listen": "h:1", "advertise": "h:2", "seeds": ["h:3", "h:4"], "dns": ["h:5"], "cluster": "c",
             "certificate": "/a.pem", "key": "/a.key", "authority": "/ca.pem", "zone": "z", "weight": 2.5,
             "labels": {"k": "v", "l": "w=x"}, "status": "/s", "logLevel": "debug", "admin": "off", "adminHosts": ["x"],
             "store": "/d", "replicas": 2, "partition": "majority", "ownership": "nodes", "secret": "s",
             "formerSecret": "f", "shutdownTime": 5}
            """
        let variables = """
            NAME=a LISTEN=h:1 ADVERTISE=h:2 SEEDS=h:3,h:4, DNS=h:5 CLUSTER=c CERTIFICATE=/a.pem KEY=/a.key AUTHORITY=/ca.pem \
            ZONE=z WEIGHT=2.5 LABELS=k=v,l=w=x STATUS=/s LOG_LEVEL=debug ADMIN=off ADMIN_HOSTS=x STORE=/d REPLICAS=2 \
            PARTITION=majority OWNERSHIP=nodes SECRET=s FORMER_SECRET=f SHUTDOWN_TIME=5
            """
        let pairs = variables.split(separator: " ").map { $0.split(separator: "=", maxSplits: 1) }
        let environment = Dictionary(uniqueKeysWithValues: pairs.map { ("PHUB_\($0[0])", "\($0[1])\r") })
        #expect(try NodeConfiguration(environment: environment) == NodeConfiguration.parse(Data(file.utf8)))
        #expect(Mirror(reflecting: NodeConfiguration()).children.count == pairs.count)
    }

    @Test(
        "flags win over variables and those over the file, whose paths are relative to it",
        arguments: [String.Encoding.utf8, .utf16, .utf16BigEndian])
    func precedence(encoding: String.Encoding) throws {
        let town = Town()
        try town.directory.prepare()
        let file = "\(town.directory.path)/node.json"
        let text = """
            {"name": "file", "zone": "file", "cluster": "file", "seeds": ["file:1"], "store": "data",\r
             "certificate": "certs/a.pem", "key": "/a.key"}\r
            """
        try ((encoding == .utf8 ? "\u{FEFF}" : "") + text).data(using: encoding)?.write(to: URL(filePath: file))
        let environment = [
            "PHUB_CONFIG": file, "PHUB_NAME": "variable", "PHUB_ZONE": "variable", "PHUB_CLUSTER": "",
            "PHUB_SEEDS": "variable:1",
        ]
        let read = try settings(["--seed", "flag:1"], environment)
        #expect(read.name == "flag" && read.zone == "variable" && read.cluster == "file")
        #expect(read.seeds == ["variable:1", "flag:1"] && read.key == "/a.key")
        #expect(read.store == "\(town.directory.path)/data" && read.certificate == "\(town.directory.path)/certs/a.pem")
    }

    @Test(
        "a wrong variable is named",
        arguments: [
            ("PHUB_WEIGHT", "much", "PHUB_WEIGHT"), ("PHUB_REPLICAS", "1.5", "PHUB_REPLICAS"),
            ("PHUB_REPLICAS", "0", "at least 1"), ("PHUB_LABELS", "k", "PHUB_LABELS"),
            ("PHUB_PARTITION", "static", "static:NODES"), ("PHUB_PARTITION", "majority:0", "majority:NODES"),
            ("PHUB_STORE", "mysql://db", "directory"), ("PHUB_STORE", #filePath, "is a file"),
            ("PHUB_CONFIG", "/nowhere.json", "/nowhere.json"), ("PHUB_OWNERSHIP", "store", "postgresql://"),
        ])
    func wrong(name: String, value: String, word: String) {
        let fault = #expect(throws: NodeConfiguration.Fault.self) { try settings([], [name: value]).hubSettings() }
        #expect(fault?.description.contains(word) == true)
    }

    @Test("a partition strategy from the command line is in force")
    func partition() async throws {
        let town = Town()
        let node = try await RunningNode("a", in: town, ["--partition", "static:2"])
        let b = try await RunningNode("b", in: town, seeds: [try await node.address()], ["--partition", "static:2"])
        try await town.agrees(on: "a", "b")
        #expect(try await Program.run(["start", "slow", "s", "--status", town.directory.path]).status == 0)
        b.send(SIGKILL)
        try await ask(until: { $0.output.contains("a has no quorum") }) {
            try await Program.run(["top", "--via", "a", "--status", town.directory.path])
        }
        withExtendedLifetime(node) {}
    }

    @Test("--version prints the build, and with --json every error is JSON")
    func json() async throws {
        #expect(try await Program.run(["--version"]).output.contains(#/^ProcessHub .*build [0-9a-f]+\n$/#))
        try await AdminCluster.run { cluster in
            for (words, code, status) in [
                (["lookup", "none"], "unknownProcess", 1), (["lookup"], "usage", 64),
                (["ps", "--via", "z"], "failed", 1),
            ] as [([String], String, Int32)] {
                let answer = try await Program.run(words + ["--json", "--status", cluster.directory.path])
                let fault = try JSONLine.value(answer.output, as: FaultAnswer.self).error
                #expect(answer.status == status && fault.code == code && fault.outcome == "notExecuted")
            }
        }
    }

    @Test("a cluster port given as --url, and an admin port given as --seed, are explained once", .needs(.fullRun))
    func wrongPorts() async throws {
        let (town, other) = (Town(), Town())
        let a = try await RunningNode("a", in: town)
        let address = try await a.address()
        try await eventually("the API listens") { !AdminAddress.all(in: town.directory).isEmpty }
        let api = try #require(AdminAddress.all(in: town.directory).first)
        let flags = [
            "ps", "--url", "http://\(address)", "--token-file", AdminToken.path(in: town.directory), "--status",
        ]
        #expect(try await Program.run(flags + [town.directory.path]).output.contains("its admin API is at \(api.url)"))
        for _ in 0..<2 {
            #expect(try await Program.run(flags + [other.directory.path]).output.contains("cluster port"))
        }
        let b = try await RunningNode("b", in: other, seeds: ["127.0.0.1:\(api.port)"])
        try await eventually("b explains it") { b.log.contains("admin port") && b.text.contains("serving") }
        #expect(b.log.ranges(of: "admin port").count == 1 && a.log.ranges(of: "an HTTP client").count == 1)
        #expect(!(a.log + b.log).contains("invalid frame"))
        let nodes = try await Program.run(["nodes", "--cluster", "zz", "--status", town.directory.path]).output
        #expect(nodes == "no node of the cluster zz runs on this machine; there are nodes of \(town.cluster)\n")
        #expect(try await Program.run(["drain", "a", "--status", town.directory.path]).status == 0)
        let drained = try await ask(until: { $0.contains("serving, draining") }) {
            try await Program.run(["nodes", "--status", town.directory.path]).output
        }
        #expect(!drained.contains("cordoned"))
    }

    @Test("the alert rules in deploy are those of the guide")
    func alerts() throws {
        let guide = try Repository.text(of: "Sources/ProcessHub/ProcessHub.docc/OperatingACluster.md")
        let table = guide.components(separatedBy: "## Recommended alerts")[1].components(separatedBy: "\n## ")[0]
        let described = table.matches(of: #/\n\| `([^`]+)`/#).map(\.output.1)
        #expect(described.count >= 4)
        #expect(try Repository.text(of: "deploy/alerts.yaml").matches(of: #/expr: (.*)/#).map(\.output.1) == described)
    }
}
