// SPDX-License-Identifier: Apache-2.0

import HubCore
import Testing

@Suite("SleeperScan")
struct SleeperScanTests {
    private static let others: [ChildID] = ["A", "Profile", "Profile-1", "Profile;", "Room:1", "match-1", "é"]
    private static let stored =
        (others + ["Profile", "Profile2", "Cart"].flatMap { kind in (0..<5_000).map { ChildID("\(kind):\($0)") } })
        .sorted()

    private func scan(for kind: ProcessKind?) -> (found: [ChildID], read: Int) {
        var scan = SleeperScan(for: kind, entities: ["Profile", "Profile2", "Cart"])
        var (found, read) = ([ChildID](), 0)
        while let next = scan.next {
            let page = Self.stored.drop { $0 <= next.after ?? "" }.prefix(next.limit)
            found += page.filter(scan.covers)
            read += page.count
            scan.advance(past: page.last)
        }
        return (found, read)
    }

    @Test("a scan for a supervised kind skips the entities, and finds all ids between them")
    func supervised() {
        let (found, read) = scan(for: "Match")
        #expect(found == Self.others.sorted() && read < 100)
    }

    @Test("a scan for an entity reads only its kind, and one for all kinds reads everything")
    func entity() {
        let (found, read) = scan(for: "Cart")
        #expect(found == Self.stored.filter { $0.rawValue.hasPrefix("Cart:") } && read <= 5_000 + Limits.storePage)
        #expect(scan(for: "Profile").found.count == 5_000 && scan(for: nil).found == Self.stored)
    }
}
