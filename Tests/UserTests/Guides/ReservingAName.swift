// SPDX-License-Identifier: Apache-2.0

import Distributed
import HubTesting
import ProcessHub
import TestSupport
import Testing

@Suite("Recipe for a unique name", .live)
struct ReservingANameTests {
    // Doc: ReservingAName.md
    distributed actor Name: Entity {
        var state: String?  // The user who has this name.

        distributed func owner() -> String? { state }
        distributed func release(by user: String) { if state == user { state = nil } }

        distributed func claim(for user: String) -> Bool {
            if state == nil { state = user }
            return state == user
        }
    }
    // Doc: end

    // Doc: ReservingAName.md
    enum RenameError: Error, Codable { case invalid, busy }

    distributed actor User: Entity {
        struct State: Codable, Equatable { var name: String?, wanted: String? }
        static var errors: [any (Error & Codable & Sendable).Type] { [RenameError.self] }
        var state = State()

        distributed func profile() -> State { state }

        distributed func rename(to text: String) async throws {
            let (name, user) = (text.lowercased(), key)
            guard (1...30).contains(name.count), name.allSatisfy({ $0.isASCII && $0.isLetter }) else {
                throw RenameError.invalid
            }
            if name == state.wanted ?? state.name { return }
            guard state.wanted == nil else { throw RenameError.busy }
            state.wanted = name
            try await send(to: context.hub[Name.self, name]) {
                try await $0.claim(for: user)
            } then: {
                try await $0.claimed(name, $1)
            }
        }

        distributed func claimed(_ name: String, _ answer: SendAnswer<Bool>) async throws {
            state.wanted = nil
            switch answer {
            case .value(true):
                if let old = state.name { try await release(old) }
                state.name = name
            case .value(false): break
            case .thrown, .givenUp: try await release(name)  // The claim may have succeeded.
            }
        }

        private func release(_ name: String) async throws {
            try await send(to: context.hub[Name.self, name]) { [key] in try await $0.release(by: key) }
        }
    }
    // Doc: end

    private func withUsers(_ body: (TestCluster) async throws -> Void) async throws {
        try await withTestCluster(
            nodes: 1, store: .shared, configure: { $0.processes = [User.self, Name.self] }, body: body)
    }

    @Test("of two users who want one name, one gets it")
    func race() async throws {
        try await withUsers { cluster in
            let users = [cluster.hub[User.self, "u-1"], cluster.hub[User.self, "u-2"]]
            await #expect(throws: RenameError.invalid) { try await users[0].rename(to: "a b") }
            try await users[0].rename(to: "Ada")
            try await users[1].rename(to: "ada")
            try await cluster.advance(by: .seconds(1))
            let owner = try #require(await cluster.hub[Name.self, "ada"].owner())
            for user in users {
                #expect(try await user.profile() == User.State(name: user.key == owner ? "ada" : nil))
            }
        }
    }

    @Test("a rename takes the new name and frees the old one, wherever a crash falls", .needs(.fullRun))
    func crashes() async throws {
        try await withCrashAtEverySave(logger: GuideCluster.logger) {
            try await withUsers { cluster in
                let user = cluster.hub[User.self, "u-1"]
                for name in ["ada", "grace"] {
                    try await withIdempotencyKey(name) { try await user.rename(to: name) }
                    try await cluster.advance(by: .seconds(10))
                }
                try #require(await user.profile() == User.State(name: "grace"))
                try #require(await cluster.hub[Name.self, "ada"].owner() == nil)
                try #require(await cluster.hub[Name.self, "grace"].owner() == "u-1")
            }
        }
    }
}
