// SPDX-License-Identifier: Apache-2.0

internal import Baselines
internal import Foundation
internal import Harness
internal import ProcessHub

// Exports, imports, erasures and queries on a directory, all of sales.

extension StateNode {
    /// - Returns: `nil` for any other request.
    func answerInBulk(_ request: [String], _ numbers: [Int]) async throws -> [Double]? {
        let start = Clocks.elapsed()
        let count: Int
        switch request.first {
        case "export": count = try await hub.query(Sale.self).export(to: request[1])
        case "import": count = try await hub.importEntities(Sale.self, from: request[1]).created
        case "erase": count = try await hub.query(Sale.self).where(\.price >= 0).eraseAll()
        default: return nil
        }
        return [Double(count) * 1e9 / Double(Clocks.elapsed() - start)]
    }
}

extension EntityCases {
    /// The time of the first query, which reads all states, is `p99`.
    mutating func addDirectoryList() {
        add("lists: ten of 100000, directory") { [milliseconds] in
            let cluster = try StateCluster(.stored, count: 0)
            try cluster.add(["sales_node"])
            for first in stride(from: 0, to: 100_000, by: 5_000) { _ = try cluster.ask("sell 5000 \(first)") }
            _ = try cluster.ask("asleep")
            let first = try cluster.ask("sales buyer 0 1")[2]
            return [.p50: try cluster.ask("sales buyer 0 \(milliseconds)")[1], .p99: first]
        }
        goals.append(Goal("lists: ten of 100000, directory", .p50, .atMost(20e6)))
    }

    #if Postgres
        mutating func addBulk(port: Int) {
            for work in ["export", "import", "erase"] {
                add("bulk: \(work)") {
                    let file = FileManager.default.temporaryDirectory.appending(path: "sales-\(UUID())").path
                    defer { try? FileManager.default.removeItem(atPath: file) }
                    var cluster = try StateCluster(.postgres, count: 1, database: .empty(on: port, named: "sales_bulk"))
                    _ = (try cluster.ask("sell 5000 0"), try cluster.ask("asleep"))
                    if work == "import" {
                        _ = try cluster.ask("export \(file)")
                        cluster = try StateCluster(.postgres, count: 1, database: .empty(on: port, named: "sales_copy"))
                    }
                    return [.rate: try cluster.ask("\(work) \(file)")[0]]
                }
                goals.append(Goal("bulk: \(work)", .rate, .reported, of: "postgres 64"))
            }
        }
    #endif
}
