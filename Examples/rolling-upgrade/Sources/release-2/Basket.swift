// SPDX-License-Identifier: Apache-2.0

import Distributed
import ProcessHub

/// What a customer is about to buy, with quantities.
distributed actor Basket: Handover {
    private var amounts: [String: Int] = [:]
    init(_: NoArguments, actorSystem: HubActorSystem) { self.actorSystem = actorSystem }

    distributed func add(_ item: String) { amounts[item, default: 0] += 1 }
    distributed var count: Int { amounts.values.reduce(0, +) }

    static var stateVersion: Int { 2 }
    /// Reads what the first release hands over.
    static func migrate(_ old: EncodedState) throws -> [String: Int] {
        try old.decode([String].self).reduce(into: [:]) { $0[$1, default: 0] += 1 }
    }

    func prepareHandoverState() -> [String: Int] { amounts }
    func alterHandoverState(_ received: [String: Int]) { amounts = received }
}
