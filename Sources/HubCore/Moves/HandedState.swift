// SPDX-License-Identifier: Apache-2.0

/// An encoded snapshot of a process, as it goes to the next instance, to replicas and to stores. It has the process's
/// state and the mailbox's cached replies. A framed state also has timers and sends; see `HandedState+Journal.swift`.
package struct HandedState: Hashable, Sendable {
    /// The state as encoded by the process's kind, or the beginning of a framed state. See ``content``.
    package var bytes: [UInt8]
    /// The version of the state's format, so that a newer release can read older state.
    package var stateVersion: UInt64
    package var mailbox: MailboxCopy
    /// The state is from an instance that lost a conflict, and is to be merged into the survivor.
    package var isDuplicate = false
    /// The state was already given to an earlier target of a move, which may have served calls before it was lost.
    package var isReoffered = false
    /// Holds `lineage`. At most one element, so that a state without a lineage pays only one word.
    private var lineages: [Lineage] = []

    /// The state's ancestry, which tells whether it is newer than another. `nil` for a state that no replica or store
    /// gets, and for one from an older version of the library.
    package var lineage: Lineage? {
        get { lineages.first }
        set { lineages = newValue.map { [$0] } ?? [] }
    }

    /// Rarely used fields, boxed so that they cost other states one word.
    struct Extras: Hashable, Sendable {
        var appended = AppendedBytes()
        var due: Int64?
        var workDigest: UInt64?
        var initialTimers: [String] = []
        var isJournal = false
        var continues: JournalPosition?
        var fields: FieldRow?
        var history: HistoryTail?
        var ownBytes = 0
    }

    /// At most one element.
    private(set) var extras: [Extras] = []

    var extra: Extras {
        get { extras.first ?? Extras() }
        _modify {
            if extras.isEmpty { extras.append(Extras()) }
            yield &extras[0]
        }
    }

    /// When the process must be awake again, in nanoseconds since 1970.
    package var due: Int64? {
        get { extras.first?.due }
        set { if newValue != due { extra.due = newValue } }
    }

    /// A hash of the pending sends and activities and the next timer; `nil` unless an activity is pending.
    package var workDigest: UInt64? {
        get { extras.first?.workDigest }
        set { if newValue != workDigest { extra.workDigest = newValue } }
    }

    /// The names of the timers that the process's initializer has set, in this or an earlier instance.
    package var initialTimers: [String] {
        get { extras.first?.initialTimers ?? [] }
        set { if newValue != initialTimers { extra.initialTimers = newValue } }
    }

    /// Whether later snapshots are likely to append to this framed state, so that replicas and stores should keep it in
    /// parts.
    package var isJournal: Bool {
        get { extras.first?.isJournal ?? false }
        set { if newValue != isJournal { extra.isJournal = newValue } }
    }

    /// Set if the content is only what follows this position. See ``joined(to:)``.
    package var continues: JournalPosition? {
        get { extras.first?.continues }
        set { if newValue != continues { extra.continues = newValue } }
    }

    /// An entity's fields, for a store that indexes them. Replicas and moves go without them.
    package var fields: FieldRow? {
        get { extras.first?.fields }
        set { if newValue != nil || fields != nil { extra.fields = newValue } }
    }

    /// The latest entries of the entity's change history; `nil` unless it keeps one.
    package var history: HistoryTail? {
        get { extras.first?.history }
        set { if newValue != nil || history != nil { extra.history = newValue } }
    }

    /// In a transaction's row, the size of the entity's own state; 0 if it keeps a journal. It is not encoded.
    package var ownBytes: Int {
        get { extras.first?.ownBytes ?? 0 }
        set { if newValue != ownBytes { extra.ownBytes = newValue } }
    }

    /// Returns the same content with another instance's mailbox, and without a lineage.
    package func taken(with mailbox: MailboxCopy) -> HandedState {
        var state = HandedState(bytes: bytes, stateVersion: stateVersion, mailbox: mailbox)
        state.extras = extras
        return state
    }

    package init(bytes: [UInt8], stateVersion: UInt64 = 1, mailbox: MailboxCopy) {
        self.bytes = bytes
        self.stateVersion = stateVersion
        self.mailbox = mailbox
    }

    /// The state of an entity that has never changed: CBOR's `undefined`, which no value is encoded as.
    package static let blankBytes: [UInt8] = [0xF7]
    package var isBlank: Bool { bytes == Self.blankBytes }
    /// Whether a store need not save this state, because finding no state means the same.
    package var isImplied: Bool { isBlank && lineage?.unchangedSince == .nothing }

    /// The version that the registry shows for this state: the finished method calls plus one, because 0 means unknown.
    package var version: UInt64 { mailbox.version &+ 1 }
}
