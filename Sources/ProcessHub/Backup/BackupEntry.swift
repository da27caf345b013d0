// SPDX-License-Identifier: Apache-2.0

internal import HubCore
internal import HubWire

/// A process in a backup: its specification, `child`, and its saved state. It is encoded like the stored record of a
/// sleeping process, which later releases can read.
struct BackupEntry: Sendable {
    /// The size of a batch, unless one process is larger.
    private static let batchBytes = 512 << 10
    /// A due time that is always in the past.
    private static let dueAtOnce: Int64 = 0
    private static let withoutState = FoundCopy(
        state: HandedState(bytes: [], stateVersion: 0, mailbox: MailboxCopy(epoch: .none, version: 0, since: .none)),
        number: FoundCopy.firstNumber)

    let child: Child
    /// Its saved state. ``FoundCopy/hasState`` is `false` if none was saved.
    let copy: FoundCopy

    init(_ child: Child, _ saved: FoundCopy?) {
        var copy = saved ?? Self.withoutState
        // A state's *due time* is when its next timer or outgoing call must wake the process. An unfinished restore has
        // saved this state without one. Make it due at once: the wake then computes the real time.
        if copy.isDormant { copy.state.due = Self.dueAtOnce }
        // If its frames are damaged, the backup keeps what there is.
        if let whole = try? copy.state.compacted() { copy.state = whole }
        // The cached replies to callers, and the state's ancestry, mean nothing to the cluster that restores it.
        copy.state.mailbox.replies = []
        copy.state.mailbox.watermarks = []
        copy.state.lineage = nil
        copy.number = FoundCopy.firstNumber
        copy.child = child
        self.child = child
        self.copy = copy
    }

    /// Whether the process may sleep, and has a timer or an outgoing call that would wake it. A restore first saves
    /// such a state as *dormant*, without its due time, so that the process does not act before the others are
    /// restored.
    var wakesByItself: Bool { child.idle != nil && copy.state.due != nil }

    /// The entry without the state's bytes, which most steps of a restore do not need.
    var head: BackupEntry { BackupEntry(child, copy.head) }

    /// Encodes entries. A batch has a list of the user's processes, and then one of system processes if there are any.
    /// Release 1.0 reads only the first list.
    static func batches(of entries: [BackupEntry]) throws -> [[UInt8]] {
        try entries.map { try StoredState($0.child.id, $0.copy) }.batches(bytes: batchBytes).map { states in
            var writer = ByteWriter()
            try writer.storedStates(states.filter { !$0.child.isSystem })
            if states.contains(where: \.child.isSystem) { try writer.storedStates(states.filter(\.child.isSystem)) }
            return writer.bytes
        }
    }

    /// Decodes a batch. System processes come first in the result.
    static func entries(in batch: [UInt8]) throws -> [BackupEntry] {
        let states = try batch.withUnsafeBytes { memory in
            var reader = ByteReader(memory)
            let processes = try reader.storedStates()
            let systemProcesses = reader.isAtEnd ? [] : try reader.storedStates()
            return systemProcesses + processes
        }
        return try states.map { state in
            guard let copy = try state.copy(), let child = copy.child, child.id == state.child else {
                throw WireFault(.invalidField, at: 0)
            }
            return BackupEntry(child, copy)
        }
    }
}

extension Child {
    /// Whether a backup includes this process: it does if a restart of the whole cluster would bring the process back.
    /// That holds unless it is temporary and never sleeps.
    var isBackedUp: Bool { restart != .temporary || idle != nil }
}
