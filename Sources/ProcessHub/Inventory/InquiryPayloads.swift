// SPDX-License-Identifier: Apache-2.0

internal import HubCore
internal import HubWire

// The payloads of the requests between members (``StoreInquiry``) that carry something other than stored states.
//
// On the wire, a ``StoreInquiry`` is a topic and a list of rows. Each row has the layout of a ``StoredState``: an id,
// a version and a value. The types here pack their fields into such rows, and unpack them. Members of earlier releases
// read and write the same rows, so the layouts must not change.

/// Asks a member to begin, renew or end a backup's pause, in which it delivers none of the calls that processes have
/// saved for each other. The topic is `lease`.
struct PauseRequest {
    let step: DeliveryLeases.Step
    let backup: UInt64
}

extension PauseRequest {
    /// - Returns: `nil` if the step is unknown to this release, or the row is malformed.
    init?(row: StoredState) {
        guard let step = DeliveryLeases.Step(rawValue: row.child.rawValue), let backup = UInt64(row.value.text) else {
            return nil
        }
        self.init(step: step, backup: backup)
    }

    var row: StoredState { StoredState(child: ChildID(step.rawValue), version: [], value: Array(String(backup).utf8)) }

    /// The member's answer: a digest of the members that it sees.
    func answer(membersDigest digest: UInt64) -> StoredState {
        let bytes = withUnsafeBytes(of: digest.littleEndian) { Array($0) }
        return StoredState(child: ChildID(step.rawValue), version: [], value: bytes)
    }

    /// Whether there are answers, and all have the same digest.
    static func membersAgree(in answers: [StoredState]) -> Bool { Set(answers.map(\.value)).count == 1 }
}

/// Asks a member to *pin* processes: to keep their current states for the running backups to read. The topic is `pin`.
///
/// With the topic `free`, it instead reports that all members have pinned one process, and carries no bytes for it.
struct PinRequest {
    /// Identifies the running backups. See ``DeliveryLeases/backups(at:)``.
    let backups: UInt64
    /// Each process as an encoded ``BackupEntry``, or no bytes if a backup would not contain it.
    let processes: [(child: ChildID, bytes: [UInt8])]
}

extension PinRequest {
    /// - Returns: `nil` if there are no rows, or the first is malformed.
    init?(rows: [StoredState]) {
        guard let first = rows.first, let backups = UInt64(first.version.text) else { return nil }
        self.init(backups: backups, processes: rows.map { ($0.child, $0.value) })
    }

    var rows: [StoredState] {
        processes.map { StoredState(child: $0.child, version: Array(String(backups).utf8), value: $0.bytes) }
    }
}

/// Asks whether a member knows a kind. The topic is `kinds`, and the member returns the rows for which it does.
struct KindQuestion {
    let kind: ProcessKind
    /// Whether the member's hub must run the kind. Otherwise it is enough that its node has registered the type.
    let mustRun: Bool
    /// A process of the kind, or a placeholder, because a row needs a valid id. The member ignores it.
    var child: ChildID = "kind"
}

extension KindQuestion {
    init(row: StoredState) {
        self.init(kind: ProcessKind(row.value.text), mustRun: !row.version.isEmpty, child: row.child)
    }

    var row: StoredState { StoredState(child: child, version: mustRun ? [1] : [], value: Array(kind.rawValue.utf8)) }
}

/// Asks a member for the entities of a kind in its registry. The topic is `entities`, and the answer has a
/// ``KnownEntity`` for each.
struct EntitiesQuestion {
    let kind: ProcessKind
}

extension EntitiesQuestion {
    init(row: StoredState) { self.init(kind: ProcessKind(row.child.rawValue)) }

    var row: StoredState { StoredState(child: ChildID(kind.rawValue), version: []) }
}

struct KnownEntity {
    let id: ChildID
    /// The bytes of the epoch that identifies its current run. A later run sorts higher. Empty if it has no host.
    let epoch: [UInt8]
    let host: NodeName?
}

extension KnownEntity {
    init(row: StoredState) {
        self.init(id: row.child, epoch: row.version, host: row.value.isEmpty ? nil : NodeName(row.value.text))
    }

    var row: StoredState { StoredState(child: id, version: epoch, value: Array((host?.rawValue ?? "").utf8)) }
}

/// A member's description of its release. Both the question and the answer of the topic `manifest` have one.
struct ManifestMessage: Codable {
    let incarnation: UInt64
    let manifest: ReleaseManifest
}

extension ManifestMessage {
    init(row: StoredState, codec: Codec) throws { self = try codec.decode(ManifestMessage.self, from: row.value) }

    func row() throws -> StoredState {
        StoredState(child: "manifest", version: [], value: try ValueEncoder().encode(self))
    }
}

/// A job or backfill in a member's configuration. The answer to the topic `jobs` or `backfills` has one for each.
struct DeclaredJob {
    let name: String
}

extension DeclaredJob {
    init(row: StoredState) { self.init(name: row.child.rawValue) }

    var row: StoredState { StoredState(child: ChildID(name), version: []) }
}

/// How long a member keeps the histories of a kind. The answer to the topic `historyTimes` has one for each such kind.
struct HistoryRetention {
    let kind: ProcessKind
    let nanoseconds: Int64
}

extension HistoryRetention {
    /// A time that cannot be parsed counts as the longest, so that no history expires too early.
    init(row: StoredState) {
        self.init(kind: ProcessKind(row.child.rawValue), nanoseconds: Int64(row.value.text) ?? .max)
    }

    var row: StoredState {
        StoredState(child: ChildID(kind.rawValue), version: [], value: Array("\(nanoseconds)".utf8))
    }
}

// The question and the answer of the topic `restoreStatus`. The row's id is a placeholder.
extension RestoreStatus {
    /// - Returns: `nil` if the row is malformed, or has the format of a later release.
    init?(row: StoredState) { self.init(version: row.version, value: row.value) }

    var row: StoredState { StoredState(child: "mark", version: version, value: value) }
}

extension [UInt8] {
    var text: String { String(decoding: self, as: UTF8.self) }
}
