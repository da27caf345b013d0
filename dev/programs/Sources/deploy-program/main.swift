// SPDX-License-Identifier: Apache-2.0
//
// One of the three nodes of dev/long/deploy.sh: deploy-program NAME PORT SEEDS STORE. It must also compile against the
// previous release.
//
// It adds unique entries to ledgers, and prints each outcome, until its working directory has a file `quiet`. Once there
// is a file `read` too, it prints what the ledgers hold.

import Distributed
import Foundation
import HubPostgres
import Logging
import ProcessHub

distributed actor Ledger: Entity {
    /// Short, so that the deploy meets both running and sleeping entities.
    static var idle: Duration? { .seconds(1) }
    static let keys = (0..<60).map(String.init)

    var state: [String] = []

    distributed func add(_ entry: String) { state.append(entry) }
    distributed func entries() -> [String] { state }

    distributed func pass(_ entry: String, to other: Ledger) async throws {
        try await send(to: other) { try await $0.add(entry) }
    }
}

func say(_ line: String) { FileHandle.standardOutput.write(Data("\(line)\n".utf8)) }
func exists(_ file: String) -> Bool { FileManager.default.fileExists(atPath: file) }

func wait(until holds: () async -> Bool) async throws {
    while await !holds() { try await Task.sleep(for: .milliseconds(50)) }
}

/// Adds one entry: by a plain call, by a call with a key that is then repeated, or by a send.
func addEntry(in hub: Hub) async {
    // Some ledgers are busy, and the others fall asleep.
    let key = Ledger.keys[min(.random(in: Ledger.keys.indices), .random(in: Ledger.keys.indices))]
    let (ledger, entry) = (hub[Ledger.self, key], UUID().uuidString)
    do {
        switch Int.random(in: 0..<3) {
        case 0: try await ledger.add(entry)
        case 1: try await hub[Ledger.self, Ledger.keys.randomElement() ?? key].pass(entry, to: ledger)
        default:
            try await withIdempotencyKey(entry) { try await ledger.add(entry) }
            try? await withIdempotencyKey(entry) { try await ledger.add(entry) }
        }
        say("answered \(key)/\(entry)")
    } catch {
        say("\((error as? HubError)?.outcome == .notExecuted ? "refused" : "unknown") \(key)/\(entry) \(error)")
    }
}

func serve(_ hub: Hub) async throws {
    try await wait { hub.node.whyNotReady == nil && hub.members.count == 3 }
    try await withThrowingDiscardingTaskGroup { group in
        for _ in 0..<4 {
            group.addTask {
                while !exists("quiet") {
                    await addEntry(in: hub)
                    try await Task.sleep(for: .milliseconds(20))
                }
            }
        }
    }
    say("quiet")
    try await wait { exists("read") }
    for key in Ledger.keys {
        // The call wakes the ledger, which then delivers its sends.
        try await wait {
            guard (try? await hub[Ledger.self, key].entries()) != nil else { return false }
            return (try? await hub.pending(of: hub[Ledger.self, key].id.child).sendCount) == 0
        }
    }
    for key in Ledger.keys { for entry in try await hub[Ledger.self, key].entries() { say("holds \(key)/\(entry)") } }
    say("done")
    try await wait { false }
}

let words = CommandLine.arguments
guard words.count == 5, let port = Int(words[2]) else {
    say("usage: deploy-program NAME PORT SEEDS STORE")
    exit(64)
}
let node = Node(
    name: NodeName(words[1]), listen: .loopback(port), discovery: .seeds(words[3].components(separatedBy: ",")),
    logger: Logger(label: words[1]) { StreamLogHandler.standardError(label: $0) })
let hub = try Hub("ledgers", on: node) {
    $0.processes = [Ledger.self]
    if words[4].hasPrefix("postgresql:") { $0.store = .postgres(words[4]) } else { $0.store = .directory(words[4]) }
}
try await node.run { try await serve(hub) }
