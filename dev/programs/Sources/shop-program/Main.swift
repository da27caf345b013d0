// SPDX-License-Identifier: Apache-2.0

internal import Foundation
internal import HubPostgres
internal import Logging
internal import ProcessHub
internal import TestPostgres

/// What dev/nodes/day.sh runs. The program is the node that lasts all day, and starts two more as `shop-program node
/// …`.
@main
struct ShopProgram {
    static func main() async throws {
        let words = Array(CommandLine.arguments.dropFirst())
        if words.count == 5, words[0] == "node" {
            let hub = try hub(words[1], seeds: [words[2]], store: words[3])
            let parent = getppid()
            return try await hub.node.run {
                try await hub.whenReady()
                try Data().write(to: URL(filePath: words[4]))
                while getppid() == parent { try await Task.sleep(for: .seconds(1)) }
            }
        }
        guard words.count == 3, ["postgres", "directories"].contains(words[0]), let minutes = Double(words[1]),
            let rate = Double(words[2]), (1...100_000).contains(minutes), (0.01...100_000).contains(rate)
        else {
            print("usage: shop-program postgres|directories MINUTES ORDERS_A_SECOND")
            exit(2)
        }
        let server = words[0] == "postgres" ? try await PostgresServer() : nil
        var isSteady = false
        do {
            isSteady = try await Day(server, hour: .seconds(minutes * 60 / 24), rate: rate).run()
        } catch {
            print("\(words[0]): \(error)")
        }
        server?.end()
        exit(isSteady ? 0 : 1)
    }

    /// - Parameter address: of PostgreSQL, or the path of a directory.
    static func store(at address: String) -> any HubStore {
        if address.hasPrefix("/") { return .directory(address) }
        #if Postgres
            return .postgres(address)
        #else
            fatalError("build with --traits Postgres")
        #endif
    }

    static func hub(_ name: String, seeds: [String], store address: String) throws -> Hub {
        var logger = Logger(label: name) { StreamLogHandler.standardError(label: $0) }
        logger.logLevel = .error
        return try Hub("shop", on: Node(name: NodeName(name), discovery: .seeds(seeds), logger: logger)) {
            $0.processes = [Customer.self, Shelf.self, Order.self]
            $0.stopRetention = .seconds(60)
            $0.store = store(at: address)
            $0.partition = .majority(initialSize: 3)
        }
    }
}
