// SPDX-License-Identifier: Apache-2.0

import Distributed
import ProcessHub

/// The releases of the kind under test, and the other types that some releases declare.
enum TableReleases {
    distributed actor First: TableKind {
        var state = Sheet<Plain, Item>()
        distributed func run(_ step: TableStep<Item>) async throws -> [Item] { try await take(step) }
    }

    distributed actor OtherToken: TableKind {
        var state = Sheet<Plain, Item>(token: "other")
        distributed func run(_ step: TableStep<Item>) async throws -> [Item] { try await take(step) }
    }

    distributed actor Nested: TableKind {
        var state = Sheet<Marked, Item>()
        distributed func run(_ step: TableStep<Item>) async throws -> [Item] { try await take(step) }
    }

    distributed actor Passed: TableKind {
        var state = Sheet<Plain, MarkedItem>()
        distributed func run(_ step: TableStep<MarkedItem>) async throws -> [MarkedItem] { try await take(step) }
    }

    distributed actor Card: TableKind {
        var state = Sheet<Replaced<Plain>, Item>()
        distributed func run(_ step: TableStep<Item>) async throws -> [Item] { try await take(step) }
    }

    distributed actor MarkedCard: TableKind {
        var state = Sheet<Replaced<Marked>, Item>()
        distributed func run(_ step: TableStep<Item>) async throws -> [Item] { try await take(step) }
    }

    distributed actor Payload: TableKind {
        var state = Sheet<InPayload<Plain>, Item>()
        distributed func run(_ step: TableStep<Item>) async throws -> [Item] { try await take(step) }
    }

    distributed actor MarkedPayload: TableKind {
        var state = Sheet<InPayload<Marked>, Item>()
        distributed func run(_ step: TableStep<Item>) async throws -> [Item] { try await take(step) }
    }

    distributed actor Notes: TableKind {
        var state = Sheet<WithoutID<Plain>, Item>()
        distributed func run(_ step: TableStep<Item>) async throws -> [Item] { try await take(step) }
    }

    distributed actor MarkedNotes: TableKind {
        var state = Sheet<WithoutID<Marked>, Item>()
        distributed func run(_ step: TableStep<Item>) async throws -> [Item] { try await take(step) }
    }

    distributed actor Entries: TableKind {
        var state = Sheet<UnderKeys<Plain>, Item>()
        distributed func run(_ step: TableStep<Item>) async throws -> [Item] { try await take(step) }
    }

    distributed actor MarkedEntries: TableKind {
        var state = Sheet<UnderKeys<Marked>, Item>()
        distributed func run(_ step: TableStep<Item>) async throws -> [Item] { try await take(step) }
    }

    distributed actor Lines: TableKind {
        var state = Sheet<WithIDs<Line>, Item>()
        distributed func run(_ step: TableStep<Item>) async throws -> [Item] { try await take(step) }
    }

    distributed actor MarkedLines: TableKind {
        var state = Sheet<WithIDs<MarkedLine>, Item>()
        distributed func run(_ step: TableStep<Item>) async throws -> [Item] { try await take(step) }
    }

    distributed actor MadeOptional: TableKind {
        var state = Sheet<NoLevel, Item>()
        distributed func run(_ step: TableStep<Item>) async throws -> [Item] { try await take(step) }
    }

    distributed actor Fractional: TableKind {
        var state = Sheet<Fraction, Item>()
        distributed func run(_ step: TableStep<Item>) async throws -> [Item] { try await take(step) }
    }

    distributed actor NewCase: TableKind {
        var state = Sheet<MoreCases, Item>()
        distributed func run(_ step: TableStep<Item>) async throws -> [Item] { try await take(step) }
    }

    distributed actor NewRawValues: TableKind {
        var state = Sheet<Swapped, Item>()
        distributed func run(_ step: TableStep<Item>) async throws -> [Item] { try await take(step) }
    }

    distributed actor Undescribed: TableKind {
        var state = Sheet<Opaque, Item>()
        distributed func run(_ step: TableStep<Item>) async throws -> [Item] { try await take(step) }
    }

    distributed actor Undeclared: TableKind {
        var state = Sheet<Graded, Item>()
        distributed func run(_ step: TableStep<Item>) async throws -> [Item] { try await take(step) }
    }

    distributed actor Renamed: TableKind {
        var state = Sheet<Graded, Item>()
        distributed func run(_ step: TableStep<Item>) async throws -> [Item] { try await take(step) }
        static var formerProperties: [FormerProperty] { [.renamed("part.level", to: "grade")] }
    }

    distributed actor Dropped: TableKind {
        var state = Sheet<Plain, Item>()
        distributed func run(_ step: TableStep<Item>) async throws -> [Item] { try await take(step) }
        static var formerProperties: [FormerProperty] { [.dropped("part.marks")] }
    }

    distributed actor Strict: TableKind {
        var state = Sheet<Plain, Item>()
        distributed func run(_ step: TableStep<Item>) async throws -> [Item] { try await take(step) }
        static var keepsUnknownProperties: Bool { false }
    }

    distributed actor NewVersion: TableKind {
        var state = Sheet<Plain, Item>()
        distributed func run(_ step: TableStep<Item>) async throws -> [Item] { try await take(step) }
        static var stateVersion: Int { 2 }
    }

    distributed actor Migrated: TableKind {
        var state = Sheet<Worded, Item>()
        distributed func run(_ step: TableStep<Item>) async throws -> [Item] { try await take(step) }
        static var stateVersion: Int { 2 }
        static func migrate(_ old: EncodedState) throws -> Sheet<Worded, Item> {
            let old = try old.decode(Sheet<Plain, Item>.self)
            return Sheet(count: old.count, items: old.items)
        }
    }

    distributed actor Journal: TableKind, Journaled {
        var state = Sheet<Plain, Item>()
        distributed func run(_ step: TableStep<Item>) async throws -> [Item] { try await take(step) }
        func change(_ step: TableStep<Item>) throws { try record(step) }
        func apply(_ step: TableStep<Item>) { state.apply(step) }
    }

    distributed actor MarkedJournal: TableKind, Journaled {
        var state = Sheet<Marked, Item>()
        distributed func run(_ step: TableStep<Item>) async throws -> [Item] { try await take(step) }
        func change(_ step: TableStep<Item>) throws { try record(step) }
        func apply(_ step: TableStep<Item>) { state.apply(step) }
    }

    distributed actor ShortHistory: TableKind {
        var state = Sheet<Plain, Item>()
        distributed func run(_ step: TableStep<Item>) async throws -> [Item] { try await take(step) }
        static var history: Duration? { .seconds(86_400) }
    }

    distributed actor LongHistory: TableKind {
        var state = Sheet<Plain, Item>()
        distributed func run(_ step: TableStep<Item>) async throws -> [Item] { try await take(step) }
        static var history: Duration? { .seconds(30 * 86_400) }
    }

    distributed actor Secret: TableKind {
        var state = Sheet<Plain, Item>()
        distributed func run(_ step: TableStep<Item>) async throws -> [Item] { try await take(step) }
        static var history: Duration? { .seconds(30 * 86_400) }
        static var secretProperties: [String] { ["token"] }
    }

    distributed actor ShortExpiry: TableKind {
        var state = Sheet<Plain, Item>()
        distributed func run(_ step: TableStep<Item>) async throws -> [Item] { try await take(step) }
        static var expiry: Duration? { .seconds(86_400) }
    }

    distributed actor LongExpiry: TableKind {
        var state = Sheet<Plain, Item>()
        distributed func run(_ step: TableStep<Item>) async throws -> [Item] { try await take(step) }
        static var expiry: Duration? { .seconds(30 * 86_400) }
    }

    distributed actor Listing: TableKind {
        var state = Sheet<Plain, Item>()
        distributed func run(_ step: TableStep<Item>) async throws -> [Item] { try await take(step) }
        static var errors: [any (Error & Codable & Sendable).Type] { [TableRefusal.self] }
    }

    distributed actor Publisher: TableKind, Publishing {
        var state = Sheet<Plain, Item>()
        distributed func run(_ step: TableStep<Item>) async throws -> [Item] { try await take(step) }
        typealias Event = Int
        func change(_ step: TableStep<Item>) {
            state.apply(step)
            if case .add = step { publish(state.count) }
        }
    }

    distributed actor NewMethod: TableKind {
        var state = Sheet<Plain, Item>()
        distributed func run(_ step: TableStep<Item>) async throws -> [Item] { try await take(step) }
        distributed func note(_ note: Plain.Note) {}
        func prepareMore() async throws {
            try await send(to: context.hub[Self.self, "receiver"]) { try await $0.note(.init()) }
            try await schedule("note", after: .seconds(1)) { try await $0.note(.init()) }
        }
    }

    distributed actor WiderMessage: TableKind {
        var state = Sheet<Plain, Item>()
        distributed func run(_ step: TableStep<Item>) async throws -> [Item] { try await take(step) }
        distributed func note(_ note: Marked.Note) {}
    }

    distributed actor NewParameter: TableKind {
        var state = Sheet<Plain, Item>()
        distributed func run(_ step: TableStep<Item>) async throws -> [Item] { try await take(step) }
        distributed func note(_ note: Plain.Note, twice: Bool = false) {}
    }

    distributed actor GenericMethod: TableKind {
        var state = Sheet<Plain, Item>()
        distributed func run(_ step: TableStep<Item>) async throws -> [Item] { try await take(step) }
        distributed func note<Note: Codable & Sendable>(_ note: Note) {}
    }

    distributed actor Extra: Entity, Publishing {
        typealias Event = Int
        var state = 0
        distributed func look() -> Int { state }
    }

    distributed actor Helper: HubProcess {
        private var count = 0
        init(_: NoArguments, actorSystem: HubActorSystem) { self.actorSystem = actorSystem }

        distributed func next() -> Int {
            count += 1
            return count
        }
    }

    distributed actor WiderHelper: HubProcess {
        static var kind: ProcessKind { "Helper" }
        init(_: NoArguments, actorSystem: HubActorSystem) { self.actorSystem = actorSystem }
        distributed func next() -> Int { 0 }
        distributed func last() -> Int { 0 }
    }

    distributed actor SavedHelper: Handover {
        static var kind: ProcessKind { "Helper" }
        static var saving: CopyPace { .synchronous }
        private var count = 0
        init(_: NoArguments, actorSystem: HubActorSystem) { self.actorSystem = actorSystem }
        func prepareHandoverState() -> Int { count }
        func alterHandoverState(_ received: Int) { count = received }

        distributed func next() -> Int {
            count += 1
            return count
        }
    }

    struct Work: TableWork { var name: String, notBefore: HubClock.Instant }
    struct NewWork: TableWork { var name: String, notBefore: HubClock.Instant }
}
