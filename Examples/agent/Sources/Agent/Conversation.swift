// SPDX-License-Identifier: Apache-2.0

import Distributed
import Foundation
import ProcessHub

struct Refusal: Error, Codable { var why: String }
struct Decision: Codable { var approval: String, isApproved: Bool }

/// A message of the user, and all that follows from it.
struct Turn: Codable, Equatable {
    var number = 0, messages: [Message] = []
    /// What it waits for: the key of an activity, or the id of a question to the user about `call`.
    var activity: String? = nil, approval: String? = nil, call: ToolCall? = nil
    /// Why it ends early.
    var note: String?
    var isOver: Bool { activity == nil && approval == nil }
}

/// The agent's loop. It holds only the current turn, so that its many saves are small.
distributed actor Conversation: Entity, Publishing {
    struct State: Codable { var user = "", title = "", time = Date.distantPast, turn = Turn(), past = [Int: Turn]() }
    typealias Event = Turn
    static var errors: [any (Error & Codable & Sendable).Type] { [Refusal.self] }
    static var fields: [Field<State>] {
        [Field("user", \.user, sortedBy: "time"), Field("title", \.title), Field("time", \.time)]
    }
    static var eventRetention: EventRetention { EventRetention(count: 1) }
    static var keyRetention: KeyRetention {
        var retention = KeyRetention(time: .seconds(600), count: 5)
        retention.digests = 40
        return retention
    }
    static let mostMessageBytes = 8_000, mostRequestsInTurn = 8
    var state = State()

    distributed func current() -> Turn { state.turn }
    distributed func recent() -> [Turn] { state.past.values + [state.turn] }

    distributed func say(_ text: String) async throws {
        guard text.utf8.count <= Self.mostMessageBytes else { throw Refusal(why: "The message is too long.") }
        guard !text.allSatisfy(\.isWhitespace) else { throw Refusal(why: "The message is empty.") }
        guard state.turn.isOver else { throw Refusal(why: "Stop the last answer first.") }
        if state.turn.number == 0 { (state.user, state.title) = (owner(of: key), String(text.prefix(40))) }
        if state.turn.number > 0 { state.past[state.turn.number] = state.turn }
        try await archive(state.turn.number)
        (state.turn, state.time) = (Turn(number: state.turn.number + 1), context.clock.date)
        try await advance(with: Message(role: .user, content: text))
    }

    distributed func stop(turn number: Int) async throws {
        guard state.turn.number == number, !state.turn.isOver else { return }
        state.turn.note = "Stopped."
        if let activity = state.turn.activity { cancel(activity: activity) } else { try await advance(with: nil) }
    }

    distributed func decide(_ decision: Decision) async throws {
        guard state.turn.approval == decision.approval, let call = state.turn.call else { return }
        guard decision.isApproved else { return try await advance(with: result("The user has declined.")) }
        state.turn.approval = nil
        try await run(call.function)
        publish(state.turn)
    }

    distributed func answered(_ answer: SendAnswer<Reply>) async throws {
        var reply = try context.lastCheckpoint(as: Reply.self) ?? Reply()
        switch answer {
        case .value(let whole): reply = whole
        case .thrown(let error): state.turn.note = (error as? Refusal)?.why ?? "The request was refused."
        case .givenUp: state.turn.note = state.turn.note ?? "The model does not answer."
        }
        try await send(to: context.hub[Account.self, state.user]) { [reply] in try await $0.spend(reply.tokens) }
        state.turn.note = state.turn.note ?? reply.note
        // The calls of a reply that has ended early may be cut off.
        let calls = state.turn.note != nil || reply.calls.isEmpty ? nil : reply.calls
        let message = Message(role: .assistant, content: reply.text, toolCalls: calls)
        if message.isEmpty { state.turn.note = state.turn.note ?? "The model has said nothing." }
        try await advance(with: message.isEmpty ? nil : message)
    }

    distributed func used(_ answer: SendAnswer<String>) async throws {
        let text = if case .value(let text) = answer { text } else { "It is unknown whether the tool has run." }
        try await advance(with: result(text))
    }

    /// Adds a message, and begins the next step: a tool call that has no result yet, or a request to the model.
    private func advance(with message: Message?) async throws {
        if let message { state.turn.messages.append(message) }
        let messages = state.turn.messages
        let call = messages.flatMap { $0.toolCalls ?? [] }.dropFirst(messages.count { $0.role == .tool }).first
        (state.turn.activity, state.turn.approval, state.turn.call) = (nil, nil, call)
        if let call {
            // The protocol wants a result for each call, also after a Stop.
            guard state.turn.note == nil else { return try await advance(with: result("It was not run.")) }
            if Tool(rawValue: call.function.name)?.needsApproval == true {
                state.turn.approval = UUID().uuidString
            } else {
                try await run(call.function)
            }
        } else if state.turn.note == nil, messages.last?.role != .assistant {
            if messages.count(where: { $0.role == .assistant }) < Self.mostRequestsInTurn {
                state.turn.activity = try await perform(Ask(conversation: key)) { try await $0.answered($1) }
            } else {
                state.turn.note = "The model has called too many tools."
            }
        }
        publish(state.turn)
    }

    private func run(_ call: ToolCall.Function) async throws {
        state.turn.activity = try await perform(UseTool(call: call, user: state.user)) { try await $0.used($1) }
    }

    private func result(_ text: String) -> Message {
        .init(role: .tool, content: text, toolCallId: state.turn.call?.id)
    }

    /// Gives a turn to its page. It stays in `past` until that has saved it.
    private func archive(_ number: Int) async throws {
        guard let page = state.past[number].map({ Page.State(user: state.user, chat: key, turn: $0) }) else { return }
        try await send(to: context.hub[Page.self, "\(key).\(number)"]) {
            try await $0.fill(with: page)
        } then: {
            try await $0.archived(number, $1)
        }
    }

    distributed func archived(_ number: Int, _ answer: SendAnswer<Void>) async throws {
        if case .value = answer { state.past[number] = nil } else { try await archive(number) }
    }
}

/// A turn that has ended. It is written once, and read only by queries.
distributed actor Page: Entity {
    struct State: Codable { var user = "", chat = "", turn = Turn() }
    static var fields: [Field<State>] {
        [Field("user", \.user), Field("chat", \.chat, sortedBy: "number"), Field("number", \.turn.number)]
    }
    var state = State()

    distributed func fill(with page: State) { state = page }
}

/// The last ten turns before this number. The conversation is asked first, so a turn that moves meanwhile is found.
func turns(of conversation: String, before end: Int = .max, in hub: Hub) async throws -> [Turn] {
    let recent = try await hub[Conversation.self, conversation].recent().filter { $0.number < end }
    let pages = try await hub.query(Page.self).where(\.chat == conversation).where(\.turn.number < end)
        .sorted(by: \.turn.number, .descending).limit(10).states()
    let older = pages.items.map(\.state.turn).filter { turn in !recent.contains { $0.number == turn.number } }
    return (older + recent).sorted { $0.number < $1.number }.suffix(10)
}

/// A conversation's key is its user's id, a dot and any name.
func owner(of conversation: String) -> String { String(conversation.prefix { $0 != "." }) }
