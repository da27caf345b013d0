// SPDX-License-Identifier: Apache-2.0
//
// The program that wrote the files beside it, built with ../KeptJar.swift against commit 93bfc5d, which had neither
// backups nor PostgreSQL. Never write them again. ../Format8/Others/main.swift has the commands.

import Foundation
import HubEtcd
import HubSQLite
import ProcessHub

let place = CommandLine.arguments[1]
let node = Node(name: "a", callDeadline: .seconds(60))
var store: any HubStore = .directory(place)
if place.hasPrefix("http:") { store = .etcd([place]) }
if place.hasSuffix(".sqlite") { store = try SQLiteStore(place) }
let hub = try Hub("chronicles", on: node) {
    $0.processes = [KeptJar.self]
    $0.store = store
}

try await node.run {
    let running = try await hub.start(KeptJar.self, id: "running", "rent", metadata: ["owner": "ada"], tags: ["kept"])
    for coin in 1...3 { try await running.add(coin) }
    try await hub.start(KeptJar.self, id: "stopped", "spent").add(4)
    try await hub.stop("stopped")
    try await hub.process("sleeper", as: KeptJar.self, orStart: "holiday", idle: .seconds(1)).add(5)
    try await Task.sleep(for: .seconds(5))
    // As in a crash.
    exit(0)
}
