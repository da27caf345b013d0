// SPDX-License-Identifier: Apache-2.0

import Distributed
import HubPostgres
import ProcessHub

distributed actor Account: Handover {
    // A reply waits until PostgreSQL has committed the new balance.
    static var saving: CopyPace { .synchronous }
    private var balance = 0

    init(_: NoArguments, actorSystem: HubActorSystem) { self.actorSystem = actorSystem }

    distributed func deposit(_ amount: Int) -> Int {
        balance += amount
        return balance
    }

    func prepareHandoverState() -> Int { balance }
    func alterHandoverState(_ received: Int) { balance = received }
}

let address = CommandLine.arguments.dropFirst().joined(separator: " ")
let node = Node(name: "a")
let hub = try Hub("accounts", on: node) {
    $0.processes = [Account.self]
    $0.store = .postgres(address)
    $0.authority = .postgres(address)
}
try await node.run {
    let account = try hub.process("alice", as: Account.self, orStart: .init(), idle: .seconds(600))
    print("balance: \(try await account.deposit(5))")
}
