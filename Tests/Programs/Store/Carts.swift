// SPDX-License-Identifier: Apache-2.0

internal import Distributed
internal import Foundation
internal import HubStores
internal import ProcessHub

distributed actor Cart: Handover {
    private var items: [String] = []
    init(_: NoArguments, actorSystem: HubActorSystem) { self.actorSystem = actorSystem }
    func prepareHandoverState() -> [String] { items }
    func alterHandoverState(_ received: [String]) { items = received }

    distributed func add(_ item: String) -> Int {
        items.append(item)
        return items.count
    }
}

/// Shows that memory follows the carts that are called, and not those that sleep.
struct Carts {
    let store: DirectoryStore
    let count: Int
    private static let called = 10_000

    /// All of one length.
    private func id(_ number: Int) -> String { "cart-\(100_000_000 + number)" }

    func run() async throws {
        let hub = try Hub("shop", on: Node(name: "a")) {
            $0.processes = [Cart.self]
            $0.store = store
        }
        try await hub.node.run {
            say("nothing is stored")
            try await fill(hub)
            say("\(count) carts sleep")
            let step = max(1, count / Self.called)
            for round in 0..<min(5, step) {
                let time = try await ContinuousClock().measure {
                    for number in stride(from: round, to: count, by: step) {
                        let items = try await hub.process(ChildID(id(number)), as: Cart.self).add("pen")
                        if items != 2 { fatalError("\(id(number)) has \(items) items") }
                    }
                }
                say("\(hub.knownChildren().count) more were woken, in \(time)")
                try await untilAsleep(hub)
            }
        }
    }

    /// One cart is put to sleep, and its record is copied under the names of all others.
    private func fill(_ hub: Hub) async throws {
        let first = try hub.process(ChildID(id(0)), as: Cart.self, orStart: .init(), idle: .seconds(40))
        _ = try await first.add("book")
        try await untilAsleep(hub)
        let key = { (number: Int) in StoredRecord.Key(hub: "shop", part: .state, child: ChildID(id(number))) }
        let model = try await store.read([key(0)])[0]
        guard let name = model.value.firstRange(of: Array(id(0).utf8)) else { fatalError("a record names its child") }
        for start in stride(from: 1, to: count, by: 1_000) {
            let records = (start..<min(count, start + 1_000)).map { number in
                var value = model.value
                value.replaceSubrange(name, with: id(number).utf8)
                return StoredRecord(key: key(number), version: model.version, value: value)
            }
            _ = try await store.write(records)
        }
    }

    private func untilAsleep(_ hub: Hub) async throws {
        while !hub.knownChildren().isEmpty { try await Task.sleep(for: .seconds(1)) }
    }

    private func say(_ what: String) { StoreProgram.say("\(what): \(StoreProgram.memory / 1_024) MiB in memory") }
}
