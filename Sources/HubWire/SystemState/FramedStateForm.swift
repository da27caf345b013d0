// SPDX-License-Identifier: Apache-2.0

package import HubCore

/// The format of a *framed state*, which holds a process's own state together with its system state: its timers, sends,
/// idempotency keys and events. It is an append-only log, so a save can add only what has changed.
///
/// The bytes are a signature and then frames. A frame is a length, a list of ``SystemStateChange`` values, and a hash
/// of these and of the previous frame's hash. The first frame has the whole state.
package enum FramedStateForm {
    /// No CBOR value begins with the first byte, so a framed state is never mistaken for a process's own state. The
    /// second byte is the format's version.
    private static let signature: [UInt8] = [0xFF, 1]

    /// A framed state of one frame.
    package static func make(of changes: [SystemStateChange], mailbox: MailboxCopy) throws(WireFault) -> HandedState {
        HandedState(
            bytes: try frame(of: changes, after: 0, prefix: signature), stateVersion: HandedState.framedVersion,
            mailbox: mailbox)
    }

    /// A framed state of one frame, with a process's own state and its system state.
    static func make(
        of own: FramedStateContents.Encoded, isUnchanged: Bool, _ systemState: SystemState, mailbox: MailboxCopy
    ) throws(WireFault) -> HandedState {
        let states = (isUnchanged ? [HandedState.blankBytes] : []) + [own.bytes]
        return try make(of: states.map { .state(version: own.version, $0) } + systemState.asChanges, mailbox: mailbox)
    }

    /// Encodes one frame. `hash` is the previous frame's, and `prefix` goes before the frame without being hashed.
    package static func frame(of changes: [SystemStateChange], after hash: UInt64, prefix: [UInt8] = [])
        throws(WireFault)
        -> [UInt8]
    {
        var writer = ByteWriter(capacity: 128)
        writer.raw(prefix)
        try writer.lengthPrefixed { writer throws(WireFault) in
            for change in changes { try writer.change(change) }
        }
        let sum = writer.bytes.withUnsafeBytes { XXHash64.hash(.init(rebasing: $0[prefix.count...]), seed: hash) }
        writer.u64(sum)
        return writer.bytes
    }

    /// The size of the signature and the first frame.
    package static func baseBytes(of state: HandedState) -> Int {
        state.content(in: 0..<min(state.byteCount, 12)).withUnsafeBytes { memory in
            var reader = ByteReader(memory, from: signature.count)
            return (try? reader.number()).map { $0 + reader.offset + 8 } ?? 0
        }
    }

    /// Checks and decodes a framed state.
    ///
    /// - Parameters:
    ///   - position: where to begin, because the caller has the part before it. The framed state must contain it.
    ///   - body: gets each change in order; `nil` only checks the hashes.
    package static func read(
        _ state: HandedState, after position: JournalPosition? = nil, _ body: ((SystemStateChange) -> Void)?
    ) throws(WireFault) {
        let bytes = position.map { state.content(in: $0.count..<state.byteCount) } ?? state.content
        let fault = bytes.withUnsafeBytes { memory -> WireFault? in
            do throws(WireFault) {
                var reader = ByteReader(memory)
                if position == nil {
                    guard try reader.u8() == signature[0] else { throw reader.fault(.invalidField) }
                    guard try reader.u8() == signature[1] else { throw reader.fault(.laterVersion) }
                }
                var hash = position?.hash ?? 0
                while !reader.isAtEnd {
                    let start = reader.offset
                    var changes = try reader.prefixedReader()
                    hash = XXHash64.hash(UnsafeRawBufferPointer(rebasing: memory[start..<reader.offset]), seed: hash)
                    guard try reader.u64() == hash else { throw WireFault(.invalidField, at: start) }
                    while let body, !changes.isAtEnd { body(try changes.change()) }
                }
                return nil
            } catch {
                return error
            }
        }
        if let fault { throw fault }
    }
}

/// A decoded state: the process's own state, its journaled changes, and the changes of its system state. It may cover
/// only the part after a given position.
package struct FramedStateContents: Sendable {
    package typealias Encoded = (version: UInt64, bytes: [UInt8])

    /// The process's own state; `nil` if only changes were appended.
    package private(set) var state: Encoded?
    /// The changes that the process has recorded since `state`, if it saves a log of changes.
    package private(set) var changes: [Encoded] = []
    /// The changes of the system state.
    package private(set) var rest: [SystemStateChange] = []
    /// Whether only the part after the given position was decoded.
    package private(set) var isAppended: Bool
    /// Whether `state` is that of an entity which no call has changed. A framed state marks that with a blank state
    /// just before the real one. Older versions of the library read only the last state, and drop the marker with their
    /// first change.
    package private(set) var isUnchanged = false
    /// Whether the bytes hold differences, and so earlier states. `state` has them applied.
    package private(set) var hasDifferences = false
    /// Whether the bytes hold earlier states, or parts of the system state that are gone.
    private var holdsRemovedData = false

    /// - Parameter position: if the state contains this position, only what follows it is decoded.
    package init(_ handed: HandedState, after position: JournalPosition? = nil) throws(WireFault) {
        isAppended = position.map(handed.contains) ?? false
        guard handed.isFramed else {
            state = (handed.stateVersion, handed.bytes)
            return
        }
        var state = self.state
        var changes = self.changes
        var rest = self.rest
        var followsBlank = false
        var differences: [[UInt8]] = []
        var lastHash: UInt64?
        var hasState = isAppended
        var holdsRemovedData = false
        try FramedStateForm.read(handed, after: isAppended ? position : nil) { change in
            if hasState, change.removesData { holdsRemovedData = true }
            switch change {
            case .state(let version, let bytes):
                hasState = hasState || bytes != HandedState.blankBytes
                followsBlank = state?.bytes == HandedState.blankBytes
                state = (version, bytes)
                changes = []
                differences = []
            case .difference(let hash, let bytes):
                differences.append(bytes)
                lastHash = hash
            case .change(let version, let bytes): changes.append((version, bytes))
            default: rest.append(change)
            }
        }
        guard state != nil || isAppended else { throw WireFault(.truncated, at: 0) }
        if let lastHash {
            // The state that they begin with may be before the position.
            guard !isAppended else {
                self = try FramedStateContents(handed)
                return
            }
            guard let first = state, let bytes = ByteDifference.apply(all: differences, to: first.bytes),
                differences.isEmpty || XXHash64.hash(bytes) == lastHash
            else { throw WireFault(.invalidField, at: 0) }
            state = (first.version, bytes)
            hasDifferences = true
        }
        self.state = state
        self.changes = changes
        self.rest = rest
        self.holdsRemovedData = holdsRemovedData
        isUnchanged = followsBlank && changes.isEmpty
    }

    /// Whether the state must be written anew before its process may sleep. That is so if it holds removed data, unless
    /// its kind keeps a journal and has no secrets.
    package func needsCompaction(isJournaled: Bool, hasSecrets: Bool) -> Bool {
        holdsRemovedData && (hasSecrets || !isJournaled)
    }

    package var systemState: SystemState { rest.reduce(into: SystemState()) { $0.apply($1) } }
}

extension HandedState {
    /// Decodes only the system state. That is quicker than ``FramedStateContents``, which applies differences.
    package func systemState() throws(WireFault) -> SystemState {
        var systemState = SystemState()
        if isFramed { try FramedStateForm.read(self) { systemState.apply($0) } }
        return systemState
    }

    /// The same state as one frame, so that it holds no removed data. A copy that is kept for long needs that.
    ///
    /// - Parameter applied: the state that a journal of changes leads to. Without it, such a journal stays as it is.
    package func compacted(applied: FramedStateContents.Encoded? = nil) throws(WireFault) -> HandedState {
        guard isFramed, byteCount > FramedStateForm.baseBytes(of: self),
            case let contents = try FramedStateContents(self),
            let own = contents.changes.isEmpty ? contents.state : applied
        else { return self }
        var whole = self
        whole.content = try FramedStateForm.make(
            of: own, isUnchanged: contents.isUnchanged, contents.systemState, mailbox: mailbox
        ).bytes
        whole.isJournal = false
        return whole
    }
}
