// SPDX-License-Identifier: Apache-2.0

import Distributed
import HubClient
import ProcessHub

struct Note: Codable, Equatable, Sendable {
    var id: Int
    var text: String
}

/// A notebook among the fullest. It does not tell whose it is.
struct Rank: Codable {
    var notes: Int
    var isMine: Bool
}

struct NoteRefused: Error, Codable { var why: String }

/// What pages and apps may call.
enum Notes {
    static let add = Command<String, Int, NoteRefused>("notes.add")
    static let remove = Command<Int, Nothing, Never>("notes.remove")
    static let all = Live<[Note], [Note]>("notes.all") { notes, event in notes = event }
    static let fullest = LiveList<Nothing, [Rank]>("notes.fullest")
}

/// The notes of one user. Its key is the user's id.
distributed actor Notebook: Entity, Publishing {
    struct State: Codable {
        var notes: [Note] = []
        var lastID = 0
    }

    typealias Event = [Note]
    static var errors: [any (Error & Codable & Sendable).Type] { [NoteRefused.self] }
    static var fields: [Field<State>] { [Field("notes", \.notes.count)] }
    static var history: Duration? { .seconds(30 * 86_400) }
    static let mostNotes = 50
    static let mostNoteBytes = 300

    var state = State()

    distributed func notes() -> [Note] { state.notes }

    distributed func add(_ text: String) throws -> Int {
        guard text.contains(where: { !$0.isWhitespace }) else { throw NoteRefused(why: "The note is empty.") }
        guard text.utf8.count <= Self.mostNoteBytes else { throw NoteRefused(why: "The note is too long.") }
        guard state.notes.count < Self.mostNotes else { throw NoteRefused(why: "The notebook is full.") }
        state.lastID += 1
        state.notes.append(Note(id: state.lastID, text: text))
        publish(state.notes)
        return state.lastID
    }

    distributed func remove(_ id: Int) {
        state.notes.removeAll { $0.id == id }
        publish(state.notes)
    }
}
