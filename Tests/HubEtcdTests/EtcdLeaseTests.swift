// SPDX-License-Identifier: Apache-2.0

import Foundation
import HubCore
import HubEtcd
import TestEtcd
import TestSupport
import Testing

func epoch(_ time: UInt64) -> Epoch { Epoch(Stamp(time: time, incarnation: Incarnation(rawValue: 7))) }

@Suite("Etcd lease", .needs(.etcd), .live)
struct EtcdLeaseTests {
    private func lease(
        _ node: NodeName = "a", at endpoints: [String], seconds: Int = 60
    ) async throws -> any OwnershipLease {
        try await EtcdAuthority(endpoints, leaseTime: .seconds(seconds)).lease(for: "h", in: "c", to: node)
    }

    private func claims(_ count: Int, _ time: UInt64, after: UInt64? = nil) -> [OwnershipClaim] {
        (0..<count).map { OwnershipClaim(child: "c-\($0)", epoch: epoch(time), predecessor: after.map(epoch)) }
    }

    @Test("only one of two leases owns a child until it releases it, and epochs only grow")
    func exclusive() async throws {
        let etcd = try await EtcdServer()
        let (a, b) = (try await lease("a", at: etcd.endpoints), try await lease("b", at: etcd.endpoints))
        // More than fit a transaction.
        #expect(try await a.claim(claims(300, 10)).allSatisfy { $0 == .granted })
        #expect(try await a.claim(claims(1, 10)) == [.granted])
        let answer = try await b.claim(claims(1, 20))[0]
        if case .taken(let time) = answer { #expect(time > .seconds(5)) } else { Issue.record("\(answer)") }
        #expect(try await b.claim(claims(1, 9)) == [.outdated(by: epoch(10))])
        // Given away, and released twice by who no longer has it.
        #expect(try await b.claim(claims(1, 20, after: 10)) == [.granted])
        try await a.release(claims(300, 10))
        try await a.release(claims(300, 10))
        #expect(try await a.claim(claims(1, 30))[0] != .granted)
        let (later, floor) = (OwnershipAnswer.outdated(by: epoch(20)), OwnershipAnswer.outdated(by: epoch(10)))
        #expect(try await b.claim(claims(3, 10)) == [later, floor, floor])
        #expect(try await b.claim(claims(300, 21)).allSatisfy { $0 == .granted })
        await b.end()
        #expect(try await b.renew() == nil)
        await #expect(throws: (any Error).self) { try await b.claim(claims(1, 40)) }
        #expect(try await a.claim(claims(300, 30)).allSatisfy { $0 == .granted })
    }

    @Test("a transfer is granted only from the epoch that owns the child")
    func transfer() async throws {
        let etcd = try await EtcdServer()
        let (a, b) = (try await lease("a", at: etcd.endpoints), try await lease("b", at: etcd.endpoints))
        #expect(try await a.claim(claims(100, 10)).allSatisfy { $0 == .granted })
        for other in [9, 11] as [UInt64] { #expect(try await b.claim(claims(1, 20, after: other)) != [.granted]) }
        #expect(try await b.claim(claims(101, 20, after: 10)).allSatisfy { $0 == .granted })
        #expect(try await a.claim(claims(1, 30, after: 10)) != [.granted])
    }

    @Test("a watch reports releases and ended leases, also after a compaction and a restart of etcd")
    func watch() async throws {
        let etcd = try await EtcdServer(fast: false)
        let (a, b) = (try await lease("a", at: etcd.endpoints), try await lease("b", at: etcd.endpoints))
        let (stream, sink) = AsyncStream.makeStream(of: OwnershipChange.self)
        let watch = Task { await b.watch { sink.yield($0) } }
        defer { watch.cancel() }
        var changes = stream.makeAsyncIterator()
        #expect(await changes.next() == .leaseEnded)
        #expect(await isGranted(2, under: 10, by: a))
        etcd.post("kv/compaction", #"{"revision": "4"}"#)
        etcd.send(SIGKILL, to: 0)
        try await etcd.start(0)
        #expect(await changes.next() == .leaseEnded)
        try await a.release(claims(2, 10))
        #expect(await changes.next() == .released(["c-0", "c-1"]))
        await a.end()
        #expect(await changes.next() == .leaseEnded)
    }

    @Test("a lease that is not renewed expires and frees its children")
    func expiry() async throws {
        let etcd = try await EtcdServer()
        let (b, a) = (try await lease("b", at: etcd.endpoints), try await lease("a", at: etcd.endpoints, seconds: 6))
        let time = try #require(try await a.renew())
        #expect(time > .seconds(3) && time < .seconds(6))
        #expect(try await a.claim(claims(2, 10)) == [.granted, .granted])
        let end = ContinuousClock.now + .seconds(60)
        while try await b.claim(claims(1, 20)) != [.granted], ContinuousClock.now < end {
            try await Task.sleep(for: .milliseconds(50))
        }
        #expect(try await a.renew() == nil)
        // A later lease of the node goes on with what nobody else was granted.
        let next = try await lease("a", at: etcd.endpoints)
        #expect(try await next.claim(claims(2, 10)) == [.outdated(by: epoch(20)), .granted])
    }

    @Test("a stalled or lost member is skipped")
    func members() async throws {
        let etcd = try await EtcdServer(members: 3)
        let a = try await lease(at: etcd.endpoints, seconds: 12)
        etcd.send(SIGSTOP, to: 0)
        #expect(await isGranted(5, under: 10, by: a))
        etcd.send(SIGCONT, to: 0)
        etcd.send(SIGKILL, to: 1)
        #expect(await isGranted(5, under: 11, by: a))
    }

    /// Asks until there is an answer: members that lose their leader need a moment.
    private func isGranted(_ count: Int, under time: UInt64, by lease: any OwnershipLease) async -> Bool {
        let end = ContinuousClock.now + .seconds(60)
        while ContinuousClock.now < end {
            _ = try? await lease.renew()
            guard let answers = try? await lease.claim(claims(count, time)) else { continue }
            return answers == Array(repeating: .granted, count: count)
        }
        return false
    }

    @Test("settings that cannot work are refused at once")
    func settings() throws {
        #expect(throws: HubError.self) { try EtcdAuthority([]).validate() }
        #expect(throws: HubError.self) { try EtcdAuthority(["127.0.0.1:2379"]).validate() }
        #expect(throws: HubError.self) { try EtcdAuthority(["http://a:1"], leaseTime: .seconds(1)).validate() }
        #expect(throws: HubError.self) {
            try EtcdAuthority(["https://a:1"], tls: EtcdTLS(authority: "/nowhere.pem")).validate()
        }
        try EtcdAuthority(["http://a:1", "https://b/"]).validate()
    }
}
