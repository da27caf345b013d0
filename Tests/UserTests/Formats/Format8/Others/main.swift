// SPDX-License-Identifier: Apache-2.0
//
// The program that wrote the files beside it, built with ../../Format3/Passbooks.swift, ../../Chronicle.swift,
// ../../Passbook.swift and ../../Errand.swift against release 1.6. It writes what ../../Format4/main.swift does, in format 8.
// Never write them again. The clock said January 2025, so that all of it is old.
//
//   writer hub.sqlite && sqlite3 hub.sqlite 'pragma wal_checkpoint(truncate)'
//   writer "$ETCD" && curl "$ETCD/v3/kv/range" -d '{"key": "AA==", "range_end": "AA=="}' > etcd.json

import Foundation
import HubEtcd
import HubSQLite
import ProcessHub

let place = CommandLine.arguments[1]
let node = Node(name: "a", callDeadline: .seconds(60))
let store: any HubStore = place.hasPrefix("http:") ? .etcd([place]) : try SQLiteStore(place)
let hub = try Hub("chronicles", on: node) {
    $0.processes = [Chronicle.self, Passbook.self, Errand.self]
    $0.activities = [Errand.Fetch.self]
    $0.dependencies[Chronicle.Arrival.self] = .init { _ in throw POSIXError(.EAGAIN) }
    $0.store = store
}

try await node.run {
    try await writePassbooks(in: hub)

    let erased = hub[Passbook.self, "erased"]
    _ = try await withIdempotencyKey("erased") { try await erased.add("private") }
    try await erased.write("private", into: hub.process("nobody", as: Chronicle.self))
    try await hub.erase(Passbook.self, "erased")

    try await hub[Errand.self, "monthly"].repeatMonthly(for: "bob")
    try await hub[Errand.self, "milk"].fetch("milk", for: "ada")
    try await hub[Errand.self, "milk"].pass("with a deadline", to: hub[Passbook.self, "patient"])

    // As in a crash, so that the sends and the activity stay pending.
    exit(0)
}
