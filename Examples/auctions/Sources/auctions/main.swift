// SPDX-License-Identifier: Apache-2.0

import AuctionAPI
import HubGateway
import Hummingbird
import ProcessHub

let ports = ["a": 7981, "b": 7982, "c": 7983]
guard CommandLine.arguments.count == 3, let port = ports[CommandLine.arguments[1]] else {
    fatalError("usage: auctions a|b|c FOLDER; they serve the ports 8981, 8982 and 8983")
}
let (name, folder) = (CommandLine.arguments[1], CommandLine.arguments[2])

let node = Node(
    name: NodeName(name), listen: .loopback(port), discovery: .seeds(ports.values.map { "127.0.0.1:\($0)" }))
let hub = try Hub("auctions", on: node) {
    $0.processes = [Auction.self]
    $0.activities = [Charge.self]
    $0.dependencies[Bank.self] = Bank(folder: folder)
    $0.store = .directory("\(folder)/\(name)")
    $0.partition = .majority(initialSize: 3)
}

let router = Router()
router.get("/") { _, _ in
    Response(status: .ok, headers: [.contentType: "text/html"], body: .init(byteBuffer: ByteBuffer(string: page)))
}
let gateway = Gateway(hub, on: router) { request, _ in Bidder(authorization: request.headers[.authorization]) }
let lots = gateway[Auction.self]
try lots.expose(Auctions.bid, allow: { user, _ in !user.id.hasPrefix("guest") }) { try await $0.bid($1, by: $2.id) }
try lots.expose(Auctions.look, allow: { _, _ in true }) { try await $0.look() }
try lots.expose(Auctions.open, allow: { _, _ in true }) { [hub] _ in
    try await hub.query(Auction.self).where(\.isClosed == false).sorted(by: \.price, .descending).limit(20).keys().items
}
try lots.expose(Auctions.standing, allow: { _, _ in true }) { try await $0.look() }

let address = BindAddress.hostname("127.0.0.1", port: port + 1_000)
node.contain()
try await Application(
    router: router, server: .http1WithSafeShutdown(), configuration: .init(address: address), services: [node]
).runService()
