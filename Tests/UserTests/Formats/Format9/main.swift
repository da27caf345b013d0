// SPDX-License-Identifier: Apache-2.0
//
// The program that wrote the files beside it, built with ../KeptGrove.swift as a target of this package in release 2.0.
// Never write them again: a later format gets a folder of its own. ../Format2/main.swift has the commands. All else is
// stored as in format 8.

import Distributed
import Foundation
import HubPostgres
import ProcessHub

let place = CommandLine.arguments[1]
let node = Node(name: "a", traits: NodeTraits(labels: ["soil": "clay"]), callDeadline: .seconds(60))
let hub = try Hub("chronicles", on: node) {
    $0.processes = [KeptBranch.self, KeptWarden.self]
    $0.activities = [KeptWarden.Survey.self]
    $0.store = place.hasPrefix("postgresql:") ? .postgres(place) : .directory(place)
}

try await node.run {
    let children = [
        Child(KeptBranch.self, id: "oak", cost: 5, metadata: ["age": 90]),
        Child(KeptBranch.self, id: "oak/twig", parent: "oak"),
        Child(KeptBranch.self, id: "willow", requires: ["soil": "clay"]),
    ]
    _ = try await hub.start(children).result.get()
    for (count, child) in zip(1..., children) { try await hub.process(child.id, as: KeptBranch.self).grow(by: count) }
    try await hub[KeptWarden.self, "watching"].look(after: hub.process("oak/twig", as: KeptBranch.self))
    print(Data(await hub.signingSecret()).base64EncodedString())
    if CommandLine.arguments.count > 2 { print(try await hub.backup(to: CommandLine.arguments[2])) }

    try await hub[KeptWarden.self, "surveying"].survey()
    try await Task.sleep(for: .seconds(5))
    // As in a crash, so that the activity stays unfinished.
    exit(0)
}
