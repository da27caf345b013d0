// SPDX-License-Identifier: Apache-2.0
//
// The program that wrote the files beside it, built with ../Format3/Passbooks.swift and the four kinds in the
// folder above against release 1.3. Never write them again: a later format gets a folder of its own.
// ../Format2/main.swift has the commands. The clock said January 2025, so that all of it is old.

import Foundation
import HubPostgres
import ProcessHub

let place = CommandLine.arguments[1]
let node = Node(name: "a", callDeadline: .seconds(60))
let hub = try Hub("chronicles", on: node) {
    $0.processes = [Chronicle.self, Passbook.self, Errand.self, Tab.self]
    $0.activities = [Errand.Fetch.self]
    $0.dependencies[Chronicle.Arrival.self] = .init { _ in throw POSIXError(.EAGAIN) }
    $0.allowsTransactions = true
    if place.hasPrefix("postgresql:") {
        $0.store = .postgres(place)
        $0.partition = .sharedStore
    } else {
        $0.store = .directory(place)
    }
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

    try await hub[Tab.self, "bar"].repeatOnLastDays()
    try await withIdempotencyKey("tabs") {
        try await hub.transaction {
            try await hub[Tab.self, "bar"].add(2.5, for: "ada")
            try await hub[Tab.self, "cafe"].add(-2.5, for: "ada")
        }
    }

    if CommandLine.arguments.count > 2 {
        print(try await hub.backup(to: CommandLine.arguments[2], options: BackupOptions(holdsDeliveries: false)))
    }
    // As in a crash, so that the sends and the activity stay pending.
    exit(0)
}
