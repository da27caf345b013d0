// SPDX-License-Identifier: Apache-2.0

// The server of dev/nodes/greedy.mjs and dev/browser/optimistic.mjs. It has the default limits, and exposes costly
// things of every sort. A token is its user's name.

import Distributed
import HubClient
import HubCommand
import HubGateway
import Hummingbird
import ProcessHub
import Synchronization

struct User: Identifiable { let id: String }
struct Refused: Error, Codable {}
struct Line: Growing { var text = "", count = 0 }

distributed actor Item: Entity {
    struct State: Codable { var owner = "", rank = 0, text = "" }

    static var fields: [Field<State>] { [Field("owner", \.owner), Field("rank", \.rank)] }
    static var errors: [any (Error & Codable & Sendable).Type] { [Refused.self] }
    var state = State()

    distributed func set(_ new: State) throws {
        if new.text == "refused" { throw Refused() }
        state = new
    }
}

distributed actor Board: Entity, Publishing {
    typealias Event = String
    var state: [Line] = []

    distributed var lines: [Line] { state }
    distributed func fill(_ count: Int) { state = (0..<count).map { Line(text: "line \($0)", count: $0) } }
    distributed func post(_ text: String) { publish(text) }
}

distributed actor Lounge: PresenceTracking {
    typealias Event = Int
    var state = 0

    distributed var visits: Int { state }
    func presenceChanged(joined: [String], left: [String]) { state += joined.count }
}

enum Refusals { static let count = Atomic(0) }

@Sendable func anyone(_: User, _: some Any) -> Bool { true }

func exposeLists(on gateway: Gateway<User>, of hub: Hub) throws {
    try gateway.expose(LiveList<String, [String]>("owned"), allow: anyone) { owner, _ in
        hub.query(Item.self).where(\.owner == owner).liveStates()
    } show: { page, _ in
        page.items.map(\.text)
    }
    try gateway.expose(LiveList<Int, [Item.State]>("above"), allow: anyone) { rank, _ in
        hub.query(Item.self).where(\.rank > rank).sorted(by: \.rank).limit(1_000).liveStates()
    } show: { page, _ in
        page.items.map(\.state)
    }
}

func exposeProcesses(on gateway: Gateway<User>) throws {
    try gateway[Item.self].expose(Command<Item.State, Nothing, Refused>("set"), allow: anyone) { item, new, _ in
        try await item.set(new)
    }
    let boards = gateway[Board.self]
    try boards.expose(Command<Int, Nothing, Never>("fill"), allow: anyone) { board, count, _ in
        try await board.fill(count)
    }
    try boards.expose(Command<String, Nothing, Never>("post"), allow: anyone) { board, text, _ in
        try await board.post(text)
    }
    try boards.expose(Lookup<[Line], Int>("count"), allow: anyone) { _, lines, _ in lines.count }
    try boards.expose(Read<[Line]>("lines"), allow: anyone) { try await $0.lines }
    try boards.expose(Live<[Line], String>("board") { _, _ in }, allow: anyone) { try await $0.lines }
    try boards.expose(Signal<[Line]>("point"), allow: anyone)
    try boards.expose(Live<Int, String>("secret") { _, _ in }) { _, _ in
        Refusals.count.add(1, ordering: .relaxed)
        return false
    } snapshot: { _ in
        0
    }
    try gateway[Lounge.self].expose(Live<Int, Int>("lounge") { _, _ in }, allow: anyone) { try await $0.visits }
}

await HubNodeCommand.main("gateway-program", release: "1") {
    $0.processes = [Item.self, Board.self, Lounge.self]
} services: { hub in
    let router = Router()
    router.get("refusals") { _, _ in "\(Refusals.count.load(ordering: .relaxed))" }
    let gateway = Gateway(hub, on: router) { request, _ in request.headers[.authorization].map(User.init) }
    gateway.compareRights { $0.id }
    try exposeLists(on: gateway, of: hub)
    try exposeProcesses(on: gateway)
    let configuration = ApplicationConfiguration(address: .hostname("127.0.0.1", port: 0))
    return [Application(router: router, server: .http1WithSafeShutdown(), configuration: configuration)]
}
