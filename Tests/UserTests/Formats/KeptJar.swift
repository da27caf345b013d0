// SPDX-License-Identifier: Apache-2.0

import Distributed
import ProcessHub

/// The kind in the kept stores of format 1. They hold its arguments and its state, so neither may change.
distributed actor KeptJar: Handover {
    static var kind: ProcessKind { "jar" }
    static var saving: CopyPace { .synchronous }

    private let label: String
    private var coins: [Int] = []

    init(_ label: String, actorSystem: HubActorSystem) {
        self.actorSystem = actorSystem
        self.label = label
    }

    distributed func add(_ coin: Int) { coins.append(coin) }
    distributed func read() -> String { "\(label): \(coins)" }

    func prepareHandoverState() -> [Int] { coins }
    func alterHandoverState(_ received: [Int]) { coins = received }
}
