// SPDX-License-Identifier: Apache-2.0

internal import HubCore
internal import HubWire

/// A process in a backup. It is encoded like the record of a sleeping process, which later releases can read.
struct BackupEntry: Sendable {
    /// The size of a frame, unless one process is larger.
    private static let batchBytes = 512 << 10

    let child: Child
    /// Without a state if none was saved.
    let copy: FoundCopy

    init(_ child: Child, _ saved: FoundCopy?) {
        let none = HandedState(bytes: [], stateVersion: 0, gate: GateCopy(epoch: .none, version: 0, since: .none))
        var copy = saved ?? FoundCopy(state: none, number: 0)
        // Its due time is not known, and a wake finds it.
        if copy.isDormant { copy.state.due = 0 }
        // Replies and lineages mean nothing to the cluster that restores it.
        (copy.state.gate.replies, copy.state.gate.watermarks, copy.state.lineage) = ([], [], nil)
        (copy.child, copy.number) = (child, 1)
        self.child = child
        self.copy = copy
    }

    /// Whether it would wake by itself, and so is saved without its due time at first.
    var isDormant: Bool { child.idle != nil && copy.state.due != nil }

    /// Without the state's bytes, which only one step of a restore needs.
    var head: BackupEntry { BackupEntry(child, copy.head) }

    /// System processes are in a second list, which release 1.0.0 does not read. It would refuse their kinds.
    static func batches(of entries: [BackupEntry]) throws -> [[UInt8]] {
        try entries.map { try StoredState($0.child.id, $0.copy) }.batches(bytes: batchBytes).map { states in
            var writer = ByteWriter()
            try writer.storedStates(states.filter { !$0.child.isSystem })
            if states.contains(where: \.child.isSystem) { try writer.storedStates(states.filter(\.child.isSystem)) }
            return writer.bytes
        }
    }

    static func entries(in batch: [UInt8]) throws -> [BackupEntry] {
        let states = try batch.withUnsafeBytes { memory in
            var reader = ByteReader(memory)
            let processes = try reader.storedStates()
            return reader.isAtEnd ? processes : try reader.storedStates() + processes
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
    /// Whether a full restart would bring it back.
    var isBackedUp: Bool { restart != .temporary || idle != nil }
}
