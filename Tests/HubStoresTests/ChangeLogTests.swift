// SPDX-License-Identifier: Apache-2.0

import HubCore
import HubStores
import Testing

@Suite("ChangeLog")
struct ChangeLogTests {
    private func key(_ number: Int, hub: HubID = "h", part: StoredRecord.Part = .state) -> StoredRecord.Key {
        StoredRecord.Key(hub: hub, part: part, child: ChildID("\(number)"))
    }

    @Test(
        "a reader learns of every changed state of its hub, or that it has to read all",
        arguments: 1...20 as ClosedRange<UInt64>)
    func random(seed: UInt64) {
        var (log, chance) = (ChangeLog(capacity: 30), SeededGenerator(seed: seed))
        var mark = log.changes(of: "h", after: nil, limit: 7).end
        for _ in 0..<40 {
            let (count, range) = (Int.random(in: 0..<200, using: &chance), [5, 14, 500].randomElement(using: &chance))
            let changed = (0..<count).map { _ in Int.random(in: 0..<(range ?? 1), using: &chance) }
            for number in changed {
                for key in [key(number), key(-1, hub: "other"), key(-2, part: .child)] { log.add(key) }
            }
            var seen: Set<ChildID>? = []
            var page: ChangeLog.Page
            repeat {
                page = log.changes(of: "h", after: mark, limit: 7)
                seen = page.children.flatMap { seen?.union($0) }
                mark = page.end
            } while page.children?.count == 7
            #expect(seen == Set(changed.map { key($0).child }) || (seen == nil && Set(changed).count >= 30))
        }
    }

    @Test("the mark of another log is not trusted")
    func otherLog() {
        var (one, other) = (ChangeLog(), ChangeLog())
        let mark = one.changes(of: "h", after: nil, limit: 1).end
        #expect(other.changes(of: "h", after: mark, limit: 1).children == nil)
        #expect(one.changes(of: "h", after: mark, limit: 1).children == [])
    }
}
