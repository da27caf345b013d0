// SPDX-License-Identifier: Apache-2.0

import HubCore
import HubWire
import Synchronization
import Testing

@Suite struct KeptEncodingTests {
    enum Mark: Encodable {
        case none, flag(Bool), text(String), pair(Bool, String), numbers([Int])
    }

    /// It has padding, and enums whose cases use different bytes.
    struct Line: Encodable {
        var isRead = false
        var text = ""
        var small: Int8?
        var mark = Mark.none
        var rank: Int?
        var weight = 0.0
        var replies: [Line] = []
        var tags: Set<Int>?
    }

    struct Board: Encodable {
        var isOpen = false
        var lines: [Line] = []
        var pinned: [Line]?
        var pages: [String: [Int]]?
        var grid: [[UInt16]] = [[]]
    }

    private static func change(_ line: inout Line, _ random: inout SeededGenerator, hasSets: Bool) {
        let number = Int.random(in: 0..<4, using: &random)
        switch Int.random(in: 0..<8, using: &random) {
        case 0: line.isRead.toggle()
        case 1: line.text += String(repeating: "é", count: number * 5)
        case 2: line.small = number == 0 ? nil : Int8(number - 2)
        case 3:
            let marks: [Mark] = [
                .none, .flag(true), .flag(false), .text(""), .pair(number == 0, line.text), .numbers([number]),
            ]
            line.mark = marks.randomElement(using: &random) ?? .none
        case 4: line.rank = number == 0 ? nil : number - 1
        case 5: line.weight = [0.0, -0.0, .nan, 1.5][number]
        case 6: line.replies.append(Line(rank: number))
        default: if hasSets { line.tags = (line.tags ?? []).symmetricDifference([number, 9]) }
        }
    }

    private static func change(_ board: inout Board, _ random: inout SeededGenerator, hasSets: Bool) {
        let place = Int.random(in: 0...board.lines.count, using: &random)
        var line = place < board.lines.count ? board.lines[place] : Line()
        change(&line, &random, hasSets: hasSets)
        switch Int.random(in: 0..<14, using: &random) {
        case 0...2: board.lines.append(line)
        case 3: board.lines.insert(line, at: place)
        case 4: board.lines = Array(board.lines.dropFirst()) + [line]
        case 5: if place < board.lines.count { board.lines.remove(at: place) }
        case 6...7: if place < board.lines.count { change(&board.lines[place], &random, hasSets: hasSets) }
        case 8: board.lines.shuffle(using: &random)
        case 9: board.pinned = place == 0 ? nil : Array(board.lines.prefix(place))
        case 10:
            if hasSets { board.pages = (board.pages ?? [:]).merging(["p\(place % 3)": [place]], uniquingKeysWith: +) }
        case 11: board.grid[place % board.grid.count].append(UInt16(place))
        case 12: board.grid.append([])
        default: board.isOpen.toggle()
        }
    }

    @Test("random changes give the same bytes as a fresh encoding", arguments: [1, 300])
    func sameBytes(smallest: Int) throws {
        let encoder = ValueEncoder()
        for seed in 1...12 as ClosedRange<UInt64> {
            var random = SeededGenerator(seed: seed)
            var board = Board()
            var kept: KeptEncoding<Board>?
            for _ in 0..<120 {
                for _ in 0..<Int.random(in: 0..<4, using: &random) { Self.change(&board, &random, hasSets: seed > 6) }
                let encoded = try encoder.encode(board, after: kept, keepingFrom: smallest)
                kept = encoded.kept
                let (fresh, ordered) = try (encoder.encode(board), encoder.ordering.encode(board))
                try #require(encoded.bytes == fresh, "seed \(seed)")
                try #require(kept?.isOrdered != true || encoded.bytes == ordered, "seed \(seed)")
                if seed <= 6 { try #require(kept?.isOrdered != false) }
            }
        }
    }

    /// Counts how often it is encoded. It has padding after its flag.
    struct Counted: Encodable {
        static let count = Mutex(0)
        var isRead = false
        var text: String

        func encode(to encoder: any Encoder) throws {
            Self.count.withLock { $0 += 1 }
            try text.encode(to: encoder)
        }
    }

    @Test("only the elements that are new are encoded, and one sample of the others")
    func counted() throws {
        var lines = (0..<500).map { Counted(text: "a text that is too long to be inline, \($0)") }
        var kept: KeptEncoding<[String: [Counted]]>?
        func encodings(after change: () -> Void) throws -> Int {
            change()
            Counted.count.withLock { $0 = 0 }
            kept = try ValueEncoder().encode(["lines": lines], after: kept, keepingFrom: 1_024).kept
            return Counted.count.withLock { $0 }
        }
        #expect(try encodings {} == 500)
        #expect(try encodings {} == 1)
        #expect(try encodings { lines.append(Counted(text: "last")) } == 2)
        #expect(try encodings { lines[250].isRead = true } == 2)
        #expect(try encodings { lines.insert(Counted(text: "first"), at: 0) } == 2)
        #expect(try encodings { lines = lines.dropFirst(3) + [Counted(text: "new")] } == 2)
        #expect(try encodings { lines.remove(at: 100) } == 1)
    }

    @Test("copied elements count towards the limit on bytes")
    func limit() throws {
        let encoder = ValueEncoder(limits: ValueLimits(bytes: 3_000))
        let numbers = Array(1_000..<1_900)
        let kept = try #require(try encoder.encode(numbers, after: nil, keepingFrom: 1).kept)
        let error = #expect(throws: ValueError.self) {
            try encoder.encode(numbers + numbers, after: kept, keepingFrom: 1)
        }
        #expect(error?.reason == .tooLarge)
    }
}
