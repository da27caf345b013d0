// SPDX-License-Identifier: Apache-2.0

import Distributed
import Foundation
import ProcessHub

// The entities of `ToolMatrixTests`. All have a `group` to find them by, a number `n` for the tools to change, and a
// `text` that an erasure must remove. Their methods have the same names, so that the test calls them by name.

/// The kinds of the running release.
enum Running {
    struct State: Codable { var group = "", n = 0, text = "", shade = Shade.plain, filler = "" }
    enum Shade: String, Codable { case plain }
    struct Refusal: Error, Codable { let text: String }

    struct Mail: Activity {
        static var retry: ActivityRetry { .attempts(9, backOff: .seconds(3_600) ... .seconds(3_600)) }
        let text: String
        func run(_ context: ActivityContext) async throws { throw CancellationError() }
    }

    /// Only its checkpoint has the text "draft of".
    struct Draft: Activity {
        static var retry: ActivityRetry { Mail.retry }
        let text: String

        func run(_ context: ActivityContext) async throws {
            try context.checkpoint("draft of \(text)")
            throw CancellationError()
        }
    }

    distributed actor Item: Entity, Publishing {
        typealias Event = String
        static var kind: ProcessKind { "Item" }
        static var fields: [Field<State>] { [Field("group", \.group)] }
        static var history: Duration? { .seconds(3_600) }
        static var errors: [any (Error & Codable & Sendable).Type] { [Refusal.self] }
        var state = Running.State()

        distributed func put(_ group: String, _ text: String) { state = State(group: group, n: 1, text: text) }
        distributed func spoil() { state.n = 2 }
        distributed func bump() { state.n += 10 }
        distributed func echo(_ text: String) -> String { text }
        distributed func refuse(_ text: String) throws { throw Refusal(text: text) }
        distributed func announce() { publish(state.text) }
        distributed func fill(_ bytes: Int) { state.filler = String(repeating: "x", count: bytes) }
        distributed func mail() async throws { try await perform(Mail(text: state.text)) }
        distributed func draft() async throws { try await perform(Draft(text: state.text)) }
        distributed func close() { context.stop() }

        distributed func remind() async throws {
            try await schedule("remind", after: .seconds(3_600)) { [text = state.text] in _ = try await $0.echo(text) }
        }

        /// The receiver's refusal makes the send a dead letter.
        distributed func tell() async throws {
            try await send(to: context.hub[Item.self, "sink"]) { [text = state.text] in try await $0.refuse(text) }
        }

        distributed func ended(_ text: String, _: ProcessEnd) {}

        distributed func observe(_ post: Post) async throws {
            try await watch(post) { [text = state.text] in try await $0.ended(text, $1) }
        }

        distributed func lead(_ key: String) async throws {
            try await include(context.hub[Item.self, key]) { try await $0.bump() }
            state.filler = "led"
        }
    }

    /// What an entity can watch. It is not among `kinds`, because some tests need a hub that has only entities.
    distributed actor Post: HubProcess {
        init(_: NoArguments, actorSystem: HubActorSystem) { self.actorSystem = actorSystem }
    }

    distributed actor Vault: Entity {
        struct State: Codable { var group = "", n = 0, text = "", pin = "" }
        static var fields: [Field<State>] { [Field("group", \.group), Field("pin", \.pin)] }
        static var history: Duration? { .seconds(3_600) }
        static var secretProperties: [String] { ["pin"] }
        var state = State()

        distributed func put(_ group: String, _ text: String) { state = State(group: group, n: 1, pin: text) }
        distributed func spoil() { state.n = 2 }
        distributed func bump() { state.n += 10 }
    }

    distributed actor Book: Entity, Journaled {
        enum Change: Codable, Sendable { case put(String, String), set(Int) }
        static var fields: [Field<State>] { [Field("group", \.group)] }
        static var history: Duration? { .seconds(3_600) }
        var state = Running.State()

        distributed func put(_ group: String, _ text: String) throws { try record(.put(group, text)) }
        distributed func spoil() throws { try record(.set(2)) }
        distributed func bump() throws { try record(.set(state.n + 10)) }

        func apply(_ change: Change) {
            switch change {
            case .put(let group, let text): state = State(group: group, n: 1, text: text)
            case .set(let n): state.n = n
            }
        }
    }

    distributed actor Ticket: Entity {
        static var fields: [Field<State>] { [Field("group", \.group)] }
        static var history: Duration? { .seconds(3_600) }
        static var expiry: Duration? { .seconds(3_600) }
        var state = Running.State()

        distributed func put(_ group: String, _ text: String) { state = State(group: group, n: 1, text: text) }
        distributed func spoil() { state.n = 2 }
        distributed func bump() { state.n += 10 }
    }

    /// Version 2 has moved its secret.
    distributed actor Moved: Entity {
        struct State: Codable { var group = "", n = 0, login = Login() }
        struct Login: Codable { var digest = "" }
        static var kind: ProcessKind { "Moved" }
        static var stateVersion: Int { 2 }
        static var fields: [Field<State>] { [Field("group", \.group)] }
        static var history: Duration? { .seconds(3_600) }
        static var secretProperties: [String] { ["login.digest"] }
        var state = State()

        static func migrate(_ old: EncodedState) throws -> State {
            let first = try old.decode(Other.Moved.State.self)
            return State(group: first.group, n: first.n, login: Login(digest: first.pin.uppercased()))
        }

        distributed func put(_ group: String, _ text: String) { state = State(group: group, n: 1) }
        distributed func bump() { state.n += 10 }
    }

    distributed actor Tree: Entity {
        struct State: Codable { var children: [State] = [] }
        var state = State()

        /// Each generation takes two levels.
        distributed func grow(_ generations: Int) { for _ in 0..<generations { state = State(children: [state]) } }
    }

    static let kinds: [any HubProcess.Type] = [Item.self, Vault.self, Book.self, Ticket.self, Moved.self]
}

/// The kinds of the release that was rolled back, or that has come before.
enum Other {
    /// It has a property and a case more.
    distributed actor Item: Entity {
        struct State: Codable { var group = "", n = 0, text = "", shade = "plain", filler = "", note: String? }
        static var kind: ProcessKind { "Item" }
        static var fields: [Field<State>] { [Field("group", \.group)] }
        static var history: Duration? { .seconds(3_600) }
        var state = State()

        distributed func spoil() { state.n = 2 }
        distributed func annotate() { state.note = "noted" }
        distributed func darken() { state.shade = "dark" }
    }

    distributed actor Moved: Entity {
        struct State: Codable { var group = "", n = 0, pin = "" }
        static var kind: ProcessKind { "Moved" }
        static var fields: [Field<State>] { [Field("group", \.group)] }
        static var history: Duration? { .seconds(3_600) }
        static var secretProperties: [String] { ["pin"] }
        var state = State()

        distributed func put(_ group: String, _ text: String) { state = State(group: group, n: 1, pin: text) }
        distributed func spoil() { state.n = 2 }
    }

    static let kinds: [any HubProcess.Type] = [
        Item.self, Running.Vault.self, Running.Book.self, Running.Ticket.self, Moved.self,
    ]
}
