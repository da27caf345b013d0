// SPDX-License-Identifier: Apache-2.0

import Distributed
import Foundation
import HubTesting
import ProcessHub
import Synchronization
import TestSupport
import Testing

private distributed actor Pantry: Entity { var state = 0 }

@Suite("Jobs", .live)
struct JobTests {
    private struct Away: Error {}
    private final class Runs: Sendable { let all = Mutex([String]()) }
    private let runs = Runs()

    private func job(_ release: String, hours: Int) -> Job {
        Job("tidy", every: .seconds(hours * 3_600)) { [runs] _ in runs.all.withLock { $0.append(release) } }
    }

    private func runs(inHours hours: Int, of cluster: TestCluster) async throws -> [String] {
        try await cluster.advance(by: .seconds(hours * 3_600 + 60))
        return runs.all.withLock { all in
            defer { all = [] }
            return all
        }
    }

    @Test(
        "a job runs once in the cluster, and a release changes and removes it", .needs(.fullRun),
        arguments: FullRun.cases([TestStore.shared, .none]))
    func releases(store: TestStore) async throws {
        try await withTestCluster(nodes: 2, store: store) {
            $0.jobs = [job("first", hours: 2)]
        } body: { cluster in
            #expect(try await runs(inHours: 5, of: cluster) == ["first", "first"])
            try await cluster.deploy { $0.jobs = [job("second", hours: 2)] }
            #expect(try await runs(inHours: 1, of: cluster) == ["second"], "a deploy does not put it off")
            try await cluster.deploy { $0.jobs = [job("third", hours: 1)] }
            #expect(try await runs(inHours: 3, of: cluster) == ["third", "third", "third"])
            try await cluster.deploy { $0.jobs = [Job("other", every: .seconds(86_400)) { _ in }] }
            #expect(try await runs(inHours: 3, of: cluster).isEmpty)
            try await cluster.deploy { $0.jobs = [] }
            #expect(try await runs(inHours: 30, of: cluster).isEmpty)
        }
    }

    /// Daily jobs that note their names.
    private func jobs(_ names: [String]) -> [Job] {
        names.map { name in Job(name, every: .seconds(86_400)) { [runs] _ in runs.all.withLock { $0.append(name) } } }
    }

    @Test(
        "a canary's jobs run beside the old ones, end with its rollback, and come back with it", .needs(.fullRun),
        arguments: FullRun.cases([["v", "w"], []] as [[String]]), FullRun.cases([TestStore.shared, .none]))
    func canary(old: [String], store: TestStore) async throws {
        let new = ["p", "q", "r", "s"]
        try await withTestCluster(nodes: 2, store: store) { hub, node in
            hub.processes = [Pantry.self]
            hub.jobs = jobs(node == "c" ? new : old)
        } body: { cluster in
            try await cluster.addNode()
            #expect(try await runs(inHours: 24, of: cluster).sorted() == new + old)
            try await cluster.restart("a")
            #expect(try await runs(inHours: 24, of: cluster).sorted() == new + old)
            try await cluster.crash("c")
            #expect(try await runs(inHours: 24, of: cluster).sorted() == old)
            try await cluster.restart("c")
            #expect(try await runs(inHours: 0, of: cluster).isEmpty)
            #expect(try await runs(inHours: 24, of: cluster).sorted() == new + old)
            try await cluster.deploy { $0.jobs = jobs(new) }
            #expect(try await runs(inHours: 24, of: cluster).sorted() == new)
        }
    }

    @Test(
        "a job that a release without any has left out waits for its next time", .needs(.fullRun),
        arguments: FullRun.cases([TestStore.shared, .perNode]), [false, true])
    func returns(store: TestStore, isAsleep: Bool) async throws {
        try await withTestCluster(nodes: 2, store: store) {
            $0.jobs = [job("first", hours: 2)]
        } body: { cluster in
            if isAsleep { try await cluster.advance(by: .seconds(60)) }
            try await cluster.deploy { $0.processes = [Pantry.self] }
            #expect(try await runs(inHours: 3, of: cluster).isEmpty)
            try await cluster.deploy { $0.jobs = [job("second", hours: 2)] }
            #expect(try await runs(inHours: 0, of: cluster).isEmpty)
            #expect(try await runs(inHours: 2, of: cluster) == ["second"])
        }
    }

    @Test("after an outage, a job catches up once, although a node that hosts nothing has stayed up", .needs(.fullRun))
    func outage() async throws {
        try await withTestCluster(nodes: 1, store: .shared) { hub, node in
            if node == "a" { hub.jobs = [job("first", hours: 2)] } else { hub.processes = [Pantry.self] }
        } body: { cluster in
            try await cluster.addNode(traits: NodeTraits(weight: 0))
            try await cluster.advance(by: .seconds(60))
            try await cluster.crash("a")
            #expect(try await runs(inHours: 2, of: cluster).isEmpty)
            try await cluster.restart("a")
            #expect(try await runs(inHours: 0, of: cluster) == ["first"])
        }
    }

    @Test("a job that is due on a member which lacks it moves, and still runs")
    func misplaced() async throws {
        try await withTestCluster(nodes: 2, store: .shared) { hub, node in
            hub.jobs = jobs(node == "a" ? ["p", "q"] : ["q"])
        } body: { cluster in
            try await cluster.hub.move("HubJob:p", to: "b")
            try await cluster.advance(by: .seconds(86_400))
            try await eventually {
                try await cluster.advance(by: .seconds(1))
                return runs.all.withLock { $0.sorted() } == ["p", "q"]
            }
        }
    }

    @Test("an attempt that hangs ends at the job's deadline, and later times are kept", .needs(.fullRun))
    func deadline() async throws {
        try await withTestCluster(nodes: 1, store: .shared) {
            $0.jobs = [
                Job("tidy", every: .seconds(7_200), deadline: .milliseconds(20)) { _ in
                    try await Task.sleep(for: .seconds(600))
                }
            ]
        } body: { cluster in
            try await cluster.advance(by: .seconds(5 * 3_600))
            let letters = try await cluster.hub.deadLetters()
            #expect(letters.map { $0.failed.send.lastError?.contains("deadline") } == [true, true])
        }
    }

    @Test("a run that fails is repeated, also after a crash")
    func failure() async throws {
        try await withTestCluster(nodes: 1, store: .shared) { [runs] in
            $0.jobs = [
                Job("tidy", every: .seconds(7_200)) { _ in
                    runs.all.withLock { $0.append("run") }
                    if runs.all.withLock({ $0.count }) < 3 { throw Away() }
                }
            ]
        } body: { cluster in
            try await cluster.advance(by: .milliseconds(7_200_100))
            try await cluster.restartAll(crashing: true)
            #expect(try await runs(inHours: 1, of: cluster).count == 3)
        }
    }

    @Test("a wrong job is refused by its name")
    func mistakes() {
        let cases = [
            [job("", hours: 1), job("", hours: 2)], [job("", hours: 0)],
            [Job("tidy", every: .seconds(1), deadline: .zero) { _ in }],
            [Job("tidy", every: DateComponents(hour: 25), in: .gmt) { _ in }],
        ]
        for jobs in cases {
            let error = #expect(throws: HubError.self) { try Hub("h", on: Node(name: "a")) { $0.jobs = jobs } }
            #expect(error?.message.hasPrefix(#"the job "tidy": "#) == true)
        }
    }
}
