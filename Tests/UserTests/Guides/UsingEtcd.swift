// SPDX-License-Identifier: Apache-2.0

import Distributed
import HubEtcd
import ProcessHub
import TestEtcd
import TestSupport
import Testing

enum UsingEtcdGuide {
    typealias Invoice = KeepingStateGuide.Invoice

    static func etcdHub(on node: Node) throws -> Hub {
        let hub = try Hub("invoices", on: node) {
            $0.processes = [Invoice.self]
            $0.store = .etcd(["http://10.0.0.1:2379", "http://10.0.0.2:2379", "http://10.0.0.3:2379"])
        }
        return hub
    }

    static func authority(_ password: String) -> EtcdAuthority {
        let authority = EtcdAuthority(
            ["https://etcd-1:2379", "https://etcd-2:2379", "https://etcd-3:2379"],
            tls: EtcdTLS(authority: "/etc/etcd/ca.pem"), user: EtcdUser(name: "hub", password: password))
        return authority
    }
}

private typealias Invoice = KeepingStateGuide.Invoice

@Suite("Guide to etcd", .live)
struct UsingEtcdTests {
    @Test(
        "after all nodes restart, desired children return with their state, with owners and records in etcd",
        .needs(.etcd))
    func etcd() async throws {
        let etcd = try await EtcdServer()
        let make: @Sendable (Node) throws -> Hub = {
            try Hub("invoices", on: $0) {
                $0.processes = [Invoice.self]
                $0.authority = .etcd(etcd.endpoints)
                $0.store = .etcd(etcd.endpoints)
            }
        }
        let ids = (0..<10).map { ChildID("i-\($0)") }
        try await GuideCluster.run(["a", "b"], hub: make) { hubs in
            _ = try await hubs[0].start(ids.map { Child(Invoice.self, id: $0) }).result.get()
            for id in ids { #expect(try await hubs[1].process(id, as: Invoice.self).add("a line") == 1) }
            try await hubs[1].stop(ids[0])
        }
        try await GuideCluster.run(["a", "b"], hub: make) { hubs in
            for id in ids.dropFirst() {
                try await eventually { hubs[1].knownChild(id)?.host != nil }
                #expect(try await hubs[1].process(id, as: Invoice.self).add("another") == 2)
            }
            #expect(hubs[1].knownChild(ids[0]) == nil)
        }
    }

    @Test("etcd settings are validated when the hub is created")
    func settings() throws {
        _ = try UsingEtcdGuide.etcdHub(on: Node(name: "a"))
        #expect(throws: HubError.self) { try Hub("h", on: Node(name: "a")) { $0.store = .etcd(["10.0.0.1:2379"]) } }
    }
}
