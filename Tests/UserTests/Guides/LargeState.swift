// SPDX-License-Identifier: Apache-2.0

import Distributed
import HubTesting
import ProcessHub
import TestSupport
import Testing

enum LargeStateGuide {
    struct Entry: Codable, Sendable { var amount: Int }

    static func configure(_ configuration: inout HubConfiguration) {
        // Doc: LargeState.md
        configuration.savesDifferences = false
        // Doc: end
    }

    // Doc: LargeState.md
    distributed actor Ledger: Journaled {
        enum Change: Codable, Sendable { case booked(Entry) }
        private var entries: [Entry] = []
        init(_: NoArguments, actorSystem: HubActorSystem) { self.actorSystem = actorSystem }

        distributed var count: Int { entries.count }
        distributed func book(_ entry: Entry) throws { try record(.booked(entry)) }

        func apply(_ change: Change) {
            switch change {
            case .booked(let entry): entries.append(entry)
            }
        }

        func prepareHandoverState() -> [Entry] { entries }
        func alterHandoverState(_ received: [Entry]) { entries = received }
    }
    // Doc: end
}

@Suite("Guide to large state", .live)
struct LargeStateGuideTests {
    @Test("a ledger is rebuilt from its journal after every call")
    func runs() async throws {
        try await withTestCluster(store: .shared, options: .movingAfterEveryCall) {
            $0.processes = [LargeStateGuide.Ledger.self]
        } body: { cluster in
            let ledger = try await cluster.hub.start(LargeStateGuide.Ledger.self, id: "l")
            for amount in 1...3 { try await ledger.book(.init(amount: amount)) }
            #expect(try await ledger.count == 3)
        }
    }
}
