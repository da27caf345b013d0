// SPDX-License-Identifier: Apache-2.0

import Distributed
import Logging
import TestSupport
import Testing

@testable import ProcessHub

@Suite("RuntimeAssumption", .live)
struct RuntimeAssumptionTests {
    distributed actor Doubler: HubProcess {
        init(_: NoArguments, actorSystem: HubActorSystem) { self.actorSystem = actorSystem }
        distributed func double(_ number: Int) -> Int { 2 * number }
    }

    private distributed actor Secret: HubProcess {
        init(_: NoArguments, actorSystem: HubActorSystem) { self.actorSystem = actorSystem }
    }

    @Test(
        "this toolchain keeps every assumption, and a node warns of one that it can run without",
        arguments: [nil, .signatures, .taskFlags, .actorHeader] as [RuntimeAssumption?])
    func warnings(broken: RuntimeAssumption?) async throws {
        let journal = Journal()
        let node = Node(name: "a", discovery: .none, cluster: testCluster, logger: journal.logger)
        try await RuntimeAssumption.$broken.withValue(broken) { try await running(node) {} }
        let warnings = journal.entries.filter { $0.contains("Swift runtime") }
        #expect(warnings.map { String($0.split(separator: "'")[1]) } == (broken.map { ["\($0)"] } ?? []))
    }

    @Test("a node that could not call refuses to run", arguments: [RuntimeAssumption.methodNames, .execution])
    func refusal(broken: RuntimeAssumption) async {
        let error = await RuntimeAssumption.$broken.withValue(broken) { await failure(testNode("a").run) }
        #expect(error?.code == .unsupportedKind)
        #expect(error?.description.contains("'\(broken)', so \(broken.rawValue); update ProcessHub") == true)
    }

    @Test("without signatures, local and remote calls use the public API, and a private kind is refused")
    func fallback() async throws {
        try await RuntimeAssumption.$broken.withValue(.signatures) {
            try await Pair.run(near: [Doubler.self], far: [Doubler.self]) { pair in
                try await pair.placeFar(Doubler.self, id: "d", NoArguments())
                let method = try #require(pair.far.node.calls.kinds.plan(of: Doubler.self)?.methods["double(_:)"])
                #expect(method.signature == nil)
                #expect(try await pair.near.process("d", as: Doubler.self).double(2) == 4)
                #expect(try await pair.far.process("d", as: Doubler.self).double(3) == 6)
            }
            let error = #expect(throws: HubError.self) { try MethodNames(of: Secret.self) }
            #expect(error?.description.contains("private kinds") == true)
        }
    }
}
