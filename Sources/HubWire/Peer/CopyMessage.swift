// SPDX-License-Identifier: Apache-2.0

package import HubCore

// The wire format of ``CopyMessage``, by which members replicate the states of processes. The messages also fence, and
// resolve forks.
//
// A message is a tag and its fields. Optional parts are extension fields (`Fields.swift`).

/// The first byte of a `CopyMessage`. The numbers never change.
private enum Tag: UInt8 {
    case keeps = 0
    case state = 1
    case held = 2
    case dropped = 3
    case holds = 4
    // 5 and 6 are retired, and must not be used again.
    case lacks = 7
    case store = 8
    case refused = 9
    case fence = 10
    case answers = 11
    case candidate = 12
    case possibleFork = 13
    case dominated = 14
    case asideList = 15
    case asideWanted = 16
    case aside = 17
    case restore = 18
    case restored = 19
    case unchanged = 20
    case journalChanges = 21
    case wrote = 22
}

extension CopyMessage {
    /// An extension field with two uses. In `keeps` it holds the roster, the list of known replica stores. In `held`,
    /// which acknowledges a snapshot, its presence means that the snapshot is not on disk.
    private static let extraField: UInt64 = 16
    /// The extension field whose presence means that a `candidate` is not saved.
    private static let unsavedField: UInt64 = 17

    package func encode(into writer: inout ByteWriter) throws(WireFault) {
        try writer.fields { writer throws(WireFault) in
            switch self {
            case .keeps(let kinds, let asks, let roster):
                writer.u8(Tag.keeps.rawValue)
                writer.u8(asks ? 1 : 0)
                try writer.rowCount(kinds.count)
                try writer.names(kinds)
                var field = ByteWriter()
                try field.roster(roster)
                // The last parts are optional and positional, so each must be written if a later one is.
                let hasCounts = !roster.writeCounts.isEmpty || roster.share != .complete
                if !roster.evacuated.isEmpty || hasCounts { try field.ids(roster.evacuated) }
                if hasCounts { try field.writeCounts(roster.writeCounts) }
                if roster.share != .complete { field.u8(roster.share.rawValue) }
                writer.extensionField(Self.extraField, field.bytes)
            case .state(let child, let copy):
                // A state that is only the new end of a journal has a tag of its own.
                try writer.child(child, copy.state.continues == nil ? .state : .journalChanges)
                writer.varint(copy.number)
                try copy.state.encode(into: &writer)
                try writer.spec(of: copy)
            case .held(let child, let epoch, let number, let isStored):
                try writer.child(child, .held)
                writer.epoch(epoch)
                writer.varint(number)
                if !isStored { writer.extensionField(Self.extraField, []) }
            case .dropped(let children): try writer.children(children, .dropped)
            case .holds(let children): try writer.children(children, .holds)
            case .lacks(let children): try writer.children(children, .lacks)
            case .store(let message):
                writer.u8(Tag.store.rawValue)
                try message.encode(into: &writer)
            case .refused, .fence, .answers, .candidate, .possibleFork, .dominated, .asideList, .asideWanted, .aside,
                .restore,
                .restored, .unchanged, .wrote:
                try encodeFencing(into: &writer)
            }
        }
    }

    /// The messages of fences and forks.
    private func encodeFencing(into writer: inout ByteWriter) throws(WireFault) {
        switch self {
        case .refused(let child, let epoch, let promised):
            try writer.child(child, .refused)
            writer.epoch(epoch)
            writer.epoch(promised)
        case .fence(let questions, let roster):
            writer.u8(Tag.fence.rawValue)
            writer.u64(roster)
            try writer.questions(questions)
        case .answers(let answers, let serial):
            writer.u8(Tag.answers.rawValue)
            writer.varint(serial)
            try writer.answers(answers)
        case .candidate(let candidate, let copy):
            writer.u8(Tag.candidate.rawValue)
            for number in [candidate.number, candidate.serial, UInt64(candidate.index)] { writer.varint(number) }
            try writer.copy(copy)
            if candidate.isUnsaved { writer.extensionField(Self.unsavedField, []) }
        case .possibleFork(let child, let copy):
            try writer.child(child, .possibleFork)
            try writer.copy(copy)
        case .dominated(let child, let point):
            try writer.child(child, .dominated)
            writer.point(point)
        case .asideList(let ids, let discarded):
            writer.u8(Tag.asideList.rawValue)
            try writer.texts(ids)
            try writer.texts(discarded)
        case .asideWanted(let ids):
            writer.u8(Tag.asideWanted.rawValue)
            try writer.texts(ids)
        case .aside(let copy):
            writer.u8(Tag.aside.rawValue)
            try writer.copy(copy)
        case .restore(let copy, let request):
            writer.u8(Tag.restore.rawValue)
            writer.varint(request)
            try writer.copy(copy)
        case .restored(let request):
            writer.u8(Tag.restored.rawValue)
            writer.varint(request)
        case .unchanged(let child, let epoch, let number):
            try writer.child(child, .unchanged)
            writer.epoch(epoch)
            writer.varint(number)
        case .wrote(let count):
            writer.u8(Tag.wrote.rawValue)
            writer.writeCount(count)
        case .keeps, .state, .held, .dropped, .holds, .lacks, .store: break
        }
    }

    /// `nil` for a message that only a newer version knows.
    package init?(from reader: inout ByteReader) throws(WireFault) {
        var fields = try reader.fields()
        switch Tag(rawValue: try fields.u8()) {
        case .keeps:
            let asks = try fields.u8() & 1 != 0
            let kinds: [ProcessKind] = try fields.names(try fields.rowCount())
            guard var field = try fields.extensionField(Self.extraField) else { return nil }
            var roster = try field.roster()
            if !field.isAtEnd { roster.evacuated = try field.ids() }
            if !field.isAtEnd { roster.writeCounts = try field.writeCounts() }
            if !field.isAtEnd { roster.share = RosterNews.Share(rawValue: try field.u8()) ?? .complete }
            self = .keeps(kinds, asks: asks, roster: roster)
        case .state, .journalChanges:
            let child: ChildID = try fields.name()
            let number = try fields.varint()
            var copy = FoundCopy(state: try HandedState(from: &fields), number: number)
            copy.child = try fields.spec()
            self = .state(child, copy)
        case .held:
            self = .held(
                try fields.name(), try fields.epoch(), number: try fields.varint(),
                isStored: try !fields.takesExtensionField(Self.extraField))
        case .dropped: self = .dropped(try fields.names(try fields.rowCount()))
        case .holds: self = .holds(try fields.names(try fields.rowCount()))
        case .lacks: self = .lacks(try fields.names(try fields.rowCount()))
        case .store:
            guard let message = try StoreMessage(from: &fields) else { return nil }
            self = .store(message)
        case .refused: self = .refused(try fields.name(), try fields.epoch(), promised: try fields.epoch())
        case .fence:
            let roster = try fields.u64()
            self = .fence(try fields.questions(), roster: roster)
        case .answers:
            let serial = try fields.varint()
            self = .answers(try fields.answers(), serial: serial)
        case .candidate:
            var candidate = FenceCandidate(
                number: try fields.varint(), serial: try fields.varint(), index: Int(clamping: try fields.varint()))
            let copy = try fields.copy()
            candidate.isUnsaved = try fields.takesExtensionField(Self.unsavedField)
            self = .candidate(candidate, copy)
        case .possibleFork: self = .possibleFork(try fields.name(), try fields.copy())
        case .dominated: self = .dominated(try fields.name(), try fields.point())
        case .asideList: self = .asideList(try fields.texts(), discarded: try fields.texts())
        case .asideWanted: self = .asideWanted(try fields.texts())
        case .aside: self = .aside(try fields.copy())
        case .restore:
            let request = try fields.varint()
            self = .restore(try fields.copy(), request: request)
        case .restored: self = .restored(request: try fields.varint())
        case .unchanged: self = .unchanged(try fields.name(), try fields.epoch(), number: try fields.varint())
        case .wrote: self = .wrote(try fields.writeCount())
        case nil: return nil
        }
        try fields.skipExtensionFields()
    }
}

// A process that may sleep when idle needs its specification (kind and arguments) to be woken, so its snapshots carry
// that in an extension field. The encoding is that of a registry entry, `DesiredChild`, with a zero stamp.

extension ByteWriter {
    mutating func spec(of copy: FoundCopy) throws(WireFault) {
        guard let child = copy.child else { return }
        try extensionField(ByteReader.specField) { field throws(WireFault) in try field.specification(child) }
    }

    mutating func specification(_ child: Child) throws(WireFault) {
        let desiredEntry = DesiredChild(sleeping: child)
        try desiredEntries([desiredEntry])
    }
}

extension ByteReader {
    fileprivate static let specField: UInt64 = 16

    mutating func spec() throws(WireFault) -> Child? {
        guard var field = try extensionField(Self.specField) else { return nil }
        return try field.specification()
    }

    mutating func specification() throws(WireFault) -> Child? {
        guard case .running(var child, let nodes)? = try desiredEntries().first?.content else { return nil }
        child.nodes = nodes
        return child
    }
}

extension ByteWriter {
    fileprivate mutating func child(_ child: ChildID, _ tag: Tag) throws(WireFault) {
        u8(tag.rawValue)
        try name(child)
    }

    fileprivate mutating func children(_ children: [ChildID], _ tag: Tag) throws(WireFault) {
        u8(tag.rawValue)
        try rowCount(children.count)
        try names(children)
    }
}
