// SPDX-License-Identifier: Apache-2.0
//
// The program that wrote the files beside it, built with ../KeptShelf.swift against release 1.4. Never write them again:
// a later format gets a folder of its own. ../Format2/main.swift has the commands. All else is stored as in format 5.

import Foundation
import HubPostgres
import ProcessHub

let place = CommandLine.arguments[1]

@MainActor
func run(release: String, _ body: @escaping @Sendable (Hub) async throws -> Void) async throws {
    let node = Node(name: "a", traits: NodeTraits(labels: ["version": release]), callDeadline: .seconds(60))
    let hub = try Hub("chronicles", on: node) {
        $0.processes = [KeptShelf.self, KeptDiary.self]
        $0.activities = [KeptDiary.Weather.self]
        $0.allowsTransactions = true
        if place.hasPrefix("postgresql:") { $0.store = .postgres(place) } else { $0.store = .directory(place) }
    }
    try await node.run { try await body(hub) }
}

try await run(release: "trial") { hub in
    let diary = hub[KeptDiary.self, "ada"]
    try await diary.add("Monday")
    try await diary.lookOut()
    while try await diary.read().count < 2 { try await Task.sleep(for: .milliseconds(50)) }
    try await diary.add("Tuesday")
    // Until it sleeps.
    try await Task.sleep(for: .seconds(8))
}

try await run(release: "first") { hub in
    try await hub.stop("diary:ada")
    try await withHistoryUser("ada") { try await hub[KeptShelf.self, "top"].add("a rather long name of some tea") }
    try await hub.transaction {
        try await hub[KeptShelf.self, "top"].add("jam")
        try await hub[KeptShelf.self, "gone"].add("salt")
    }
    try await hub.stop("shelf:gone")
    try await withCallValues(["tenant": "acme"]) { try await hub[KeptShelf.self, "top"].remind() }

    if CommandLine.arguments.count > 2 {
        print(try await hub.backup(to: CommandLine.arguments[2], options: BackupOptions(holdsDeliveries: false)))
    }
    // As in a crash, so that the timer stays pending.
    exit(0)
}
