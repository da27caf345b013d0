// SPDX-License-Identifier: Apache-2.0

import Distributed
import HubTesting
import ProcessHub
import TestSupport
import Testing

@Suite("Recipe for a long history", .live)
struct PagingAHistoryTests {
    // Doc: LargeState.md
    distributed actor HistoryPage: Entity {
        var state: [String] = []

        distributed func fill(with lines: [String]) { state = lines }
        distributed func lines() -> [String] { state }
    }

    distributed actor Room: Entity {
        struct State: Codable { var newest = 0, pages: [Int: [String]] = [:] }
        var state = State()

        distributed func newestPage() -> Int { state.newest }
        distributed func lines(onPage number: Int) -> [String]? { state.pages[number] }

        distributed func post(_ line: String) async throws {
            if state.pages[state.newest]?.count == 50 {
                try await archive(state.newest)
                state.newest += 1
            }
            state.pages[state.newest, default: []].append(line)
        }

        private func archive(_ number: Int) async throws {
            guard let lines = state.pages[number] else { return }
            try await send(to: context.hub[HistoryPage.self, "\(key)/\(number)"]) {
                try await $0.fill(with: lines)
            } then: {
                try await $0.archived(number, $1)
            }
        }

        distributed func archived(_ number: Int, _ answer: SendAnswer<Void>) async throws {
            guard case .value = answer else { return try await archive(number) }
            state.pages[number] = nil
        }
    }
    // Doc: end

    // Doc: LargeState.md
    func readPage(_ number: Int, of room: String, in hub: Hub) async throws -> [String] {
        if let lines = try await hub[Room.self, room].lines(onPage: number) { return lines }
        return try await hub[HistoryPage.self, "\(room)/\(number)"].lines()
    }
    // Doc: end

    @Test(
        "every line can be read once and in order, and the room drops a full page, despite a crash in between",
        .needs(.fullRun),
        arguments: [CrashStep.before(save: 1, of: "HistoryPage:tea/0"), .after(save: 1, of: "HistoryPage:tea/0")])
    func pages(step: CrashStep) async throws {
        try await withCrashAtEverySave(only: step, logger: GuideCluster.logger) {
            try await withTestCluster(nodes: 1, store: .shared) {
                $0.processes = [Room.self, HistoryPage.self]
            } body: { cluster in
                let (room, lines) = (cluster.hub[Room.self, "tea"], (1...52).map { "line \($0)" })
                for line in lines { try await withIdempotencyKey(line) { try await room.post(line) } }
                try await cluster.advance(by: .seconds(10))
                #expect(try await room.newestPage() == 1)
                #expect(try await room.lines(onPage: 0) == nil)
                #expect(try await readPage(0, of: "tea", in: cluster.hub) == Array(lines[..<50]))
                #expect(try await readPage(1, of: "tea", in: cluster.hub) == Array(lines[50...]))
            }
        }
    }
}
