// SPDX-License-Identifier: Apache-2.0

import ArgumentParser
import func CoreMetrics.withMetricsFactory
import DemoProcesses
import Foundation
import HubAdmin
import HubMetrics
import NIOHTTP1
import ProcessHub
import TestSupport
import Testing

@testable import phub

/// What a browser and Prometheus get of a node. `dev/browser/dashboard.mjs` uses the page as people do.
@Suite("Dashboard", .live)
struct DashboardTests {
    private static let folder = "Sources/HubAdmin/Dashboard"

    @Test("the page is public, but its data requires the token")
    func served() async throws {
        let directory = StatusDirectory(FileManager.default.temporaryDirectory.appending(path: UUID().uuidString).path)
        defer { try? FileManager.default.removeItem(atPath: directory.path) }
        let metrics = PrometheusMetrics()
        try await withMetricsFactory(metrics) {
            let node = Node(name: "a", cluster: "dashboard")
            let hub = try Hub("demo", on: node) { $0.processes = DemoKinds.all }
            try node.serveAdmin(AdminConfiguration(directory: directory) { metrics.text() })
            try await node.run {
                try await hub.start(Counter.self, id: "c-1", .init())
                try await eventually("the API listens") { !AdminAddress.all(in: directory).isEmpty }
                let known = try AdminOptions.parse(["--status", directory.path]).client().target
                #expect(known.dashboard == "http://127.0.0.1:\(known.port)/#\(known.token)")
                var stranger = known
                stranger.token = "none"
                for (path, name) in [
                    ("/?process=c-1", "index.html"), ("/graphs.js", "graphs.js"), ("/dashboard.css", "dashboard.css"),
                ] {
                    #expect(try await Self.get(path, stranger) == Repository.text(of: "\(Self.folder)/\(name)"))
                }
                #expect(try await Self.get("/metrics", stranger).contains("unauthorized"))
                let text = try await Self.get("/metrics", known)
                #expect(text.contains("process_hub_processes{kind=\"\(Counter.kind.rawValue)\"} 1\n"))
                #expect(text.contains("process_hub_members 1\n") && text.contains("process_hub_failing_processes 0\n"))
            }
        }
    }

    private static func get(_ path: String, _ target: AdminTarget) async throws -> String {
        let answer = try await AdminExchange(target).perform(AdminExchange.Request(method: .GET, path: path))
        return String(decoding: answer.body, as: UTF8.self)
    }

    @Test("the page has each element that its script looks for, and never takes text for HTML")
    func page() throws {
        let page = try Repository.text(of: "\(Self.folder)/index.html")
        let script = try ["dashboard", "elements", "graphs", "aside", "entities"].map {
            try Repository.text(of: "\(Self.folder)/\($0).js")
        }
        .joined()
        let names = Set(script.matches(of: #/\$\("([\w-]+)"\)/#).map { String($0.output.1) })
        #expect(names.count > 20)
        for name in names { #expect(page.contains("id=\"\(name)\""), "\(name)") }
        for word in ["innerHTML", "outerHTML", "insertAdjacentHTML", "document.write", "eval("] {
            #expect(!script.contains(word), "\(word)")
        }
    }
}
