// SPDX-License-Identifier: Apache-2.0

// An app for the terminal. It shows an auction until that closes, and bids each price that you type, even offline.

import AuctionAPI
import Foundation
import HubClient

guard CommandLine.arguments.count == 5, let url = URL(string: CommandLine.arguments[1]) else {
    fatalError("usage: bidder http://127.0.0.1:8981/hub NAME LOT FOLDER")
}
let (name, lot, folder) = (CommandLine.arguments[2], CommandLine.arguments[3], CommandLine.arguments[4])

let client = GatewayClient(url, user: name) { [name] in
    name.addingPercentEncoding(withAllowedCharacters: .alphanumerics).map {
        "\(Date().timeIntervalSince1970 + 5):\($0)"
    }
}
let outbox = try Outbox(client, in: URL(filePath: folder))

/// Other users' names must not steer the terminal.
func say(_ line: String) {
    FileHandle.standardOutput.write(Data("\(line.components(separatedBy: .controlCharacters).joined())\n".utf8))
}

let prices = AsyncStream<Int> { source in
    Thread.detachNewThread { while let line = readLine() { if let price = Int(line) { source.yield(price) } } }
}

try await withThrowingDiscardingTaskGroup { [lot] group in
    group.addTask { await outbox.run() }
    group.addTask {
        for await price in prices {
            try await outbox.enqueue(Auctions.bid, lot, price, within: .seconds(600))
            say("\(price) is queued")
        }
    }
    group.addTask {
        for await bid in outbox.results(of: Auctions.bid) {
            let price = bid.input ?? 0
            switch bid.result {
            case .success(let standing): say("\(price) is accepted as bid \(standing.bids)")
            case .failure(.refused(let refusal)): say("\(price) is refused: \(refusal.why)")
            case .failure(let error): say("\(price) is in trouble: \(error)")
            }
        }
    }
    var shown = Standing()
    for await state in await client.follow(Auctions.standing, of: lot) {
        guard let now = state.value, now != shown else { continue }
        say("\(now.isClosed ? "sold to" : "led by") \(now.leader ?? "nobody") at \(now.price) with bid \(now.bids)")
        shown = now
        guard let payment = now.payment else { continue }
        say(payment)
        group.cancelAll()
        break
    }
}
