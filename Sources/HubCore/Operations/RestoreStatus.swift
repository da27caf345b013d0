// SPDX-License-Identifier: Apache-2.0

/// Whether a hub is closed to callers and senders because a backup is being restored. Members store the status and pass
/// it to each other; the later status wins.
package struct RestoreStatus: Equatable, Sendable {
    package enum Phase: UInt8, Sendable {
        /// Calls and starts fail. Deliveries, timers and `run()` wait. → opening
        case closed
        /// All states are saved. Every member accepts calls before any member starts a process, because an initializer
        /// may make calls. Wakes, starts and deliveries wait until the restored processes are registered. → open
        case opening
        case open
    }

    /// Orders the statuses of different restores.
    private var number: UInt64 = 0
    /// The id of the restore, chosen by the node that runs it.
    package private(set) var restore: UInt64 = 0
    package private(set) var phase = Phase.open
    /// The processes that the restore covers; `nil` for all.
    package private(set) var only: Set<ChildID>?

    /// The status of a hub that was never restored.
    package init() {}

    package func phase(of child: ChildID) -> Phase { only?.contains(child) == false ? .open : phase }

    package func isLater(than other: RestoreStatus) -> Bool { other.version.lexicographicallyPrecedes(version) }

    /// The status of a new restore, which takes over from any unfinished one.
    ///
    /// - Parameter time: on the wall clock, to outrank the statuses of nodes that are away.
    /// - Returns: `nil` if an unfinished restore covers other processes, which this one would reopen half restored.
    package func closed(by restore: UInt64, only: Set<ChildID>?, at time: UInt64) -> RestoreStatus? {
        guard phase == .open || only == nil || only == self.only else { return nil }
        var next = self
        next.number = max(number &+ 1, time)
        next.restore = restore
        next.phase = .closed
        next.only = only
        return next
    }

    package func advanced(to phase: Phase) -> RestoreStatus {
        var next = self
        next.phase = phase
        // Without ids, the status has the format that every release can read.
        if phase == .open { next.only = nil }
        return next
    }
}

// MARK: - In stores and between members

extension RestoreStatus {
    private static let format: UInt8 = 1
    /// The format for several ids, one on each line.
    private static let formatOfSeveral: UInt8 = 2

    /// The version of the stored record: `number` and `restore` in 8 bytes each, then the phase. Later sorts higher.
    package var version: [UInt8] {
        [number, restore].flatMap { word in withUnsafeBytes(of: word.bigEndian) { Array($0) } } + [phase.rawValue]
    }

    /// The value of the stored record: a format byte, then the ids of ``only``.
    package var value: [UInt8] {
        let ids = (only ?? []).sorted().map(\.rawValue)
        return [ids.count > 1 ? Self.formatOfSeveral : Self.format] + Array(ids.joined(separator: "\n").utf8)
    }

    package init?(version: [UInt8], value: [UInt8]) {
        guard version.count == 17, let phase = Phase(rawValue: version[16]),
            value.first == Self.format || value.first == Self.formatOfSeveral,
            value.count <= (Limits.nameBytes + 1) * (value.first == Self.format ? 1 : Limits.restoredIDs)
        else { return nil }
        func word(_ bytes: ArraySlice<UInt8>) -> UInt64 { bytes.reduce(0) { $0 << 8 | UInt64($1) } }
        self.init()
        number = word(version[..<8])
        restore = word(version[8..<16])
        self.phase = phase
        let ids = value.dropFirst().split(separator: UInt8(ascii: "\n"))
        only = ids.isEmpty ? nil : Set(ids.map { ChildID(String(decoding: $0, as: UTF8.self)) })
    }
}
