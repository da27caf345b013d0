// SPDX-License-Identifier: Apache-2.0

import HubCore
import Testing

@testable import ProcessHub

@Suite("Registry change events")
struct RegistryWatchTests {
    private let watch = RegistryWatch()

    init() { watch.see(["a", "b"]) }

    private func epoch(_ time: UInt64) -> Epoch { Epoch(Stamp(time: time, incarnation: Incarnation(rawValue: 1))) }
    private func at(_ node: NodeName, _ time: UInt64) -> Route { Route(node: node, epoch: epoch(time)) }
    private func child(_ node: NodeName, _ time: UInt64) -> RegisteredChild {
        RegisteredChild(child: "c", node: node, epoch: epoch(time))
    }

    private func row(_ hosts: Route..., isComing: Bool = false) -> [RegistryNews] {
        let content = ReadRow.Content.desired("ok", metadata: [:], tags: [], hosts: hosts)
        return watch.news(in: [ReadRow(child: "c", content: content, isComing: isComing)]) { _ in [] }
    }

    @Test("each change is reported once, and an unchanged row is not reported")
    func changes() {
        #expect(row().isEmpty)
        #expect(row(at("a", 1)) == [.inserted(child("a", 1))])
        #expect(row(at("a", 1)).isEmpty && row(at("a", 1)).isEmpty)
        // It is started again where it was.
        #expect(row().isEmpty)
        #expect(row(at("a", 2)) == [.updated(child("a", 2))])
        // It moves.
        #expect(row(at("b", 3), isComing: true).isEmpty)
        #expect(row(at("b", 3)) == [.removed(child("a", 2)), .inserted(child("b", 3))])
        // Rows may name it twice, before readers see either.
        let gone = ReadRow(child: "c", content: .gone)
        #expect(watch.news(in: [gone, gone]) { _ in [ChildHost(at("b", 3))] } == [.removed(child("b", 3))])
        #expect(watch.news(in: [ReadRow(child: "c", content: .gone)]) { _ in [] }.isEmpty)
    }

    @Test("a child whose node is lost is reported as removed")
    func lost() {
        #expect(row(at("b", 1)) == [.inserted(child("b", 1))])
        watch.see(["a"])
        #expect(row() == [.removed(child("b", 1))])
        #expect(row(at("a", 2)) == [.inserted(child("a", 2))])
    }

    @Test("a late listener receives only later changes")
    func late() {
        let content = ReadRow.Content.desired("ok", metadata: [:], tags: [], hosts: [at("a", 1)])
        let news = watch.news(in: [ReadRow(child: "c", content: content)]) { _ in [ChildHost(at("a", 1))] }
        #expect(news.isEmpty)
    }
}
