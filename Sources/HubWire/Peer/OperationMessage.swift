// SPDX-License-Identifier: Apache-2.0

package import HubCore

// The wire format of ``OperationMessage``, which carries starts, stops and changes of processes to the node that
// decides them, and the results back. A large operation is sent in chunks, and an item's `place` is its index in its
// chunk.
//
// Optional parts of a request are extension fields (`Fields.swift`). They must be decoded in the order in which they
// are encoded.

/// The first byte of an `OperationMessage`. The numbers never change.
private enum Tag: UInt8 {
    case abandoned = 0
    case asked = 1
    case answered = 2
}

extension OperationMessage {
    package func encode(into writer: inout ByteWriter) throws(WireFault) {
        try writer.fields { writer throws(WireFault) in
            switch self {
            case .abandoned(let operation):
                writer.u8(Tag.abandoned.rawValue)
                writer.request(operation)
            case .asked(let request):
                writer.u8(Tag.asked.rawValue)
                try request.encode(into: &writer)
                if case .change(let item) = request.work, let host = item.host {
                    writer.extensionField(Self.hostField, Array(host.rawValue.utf8))
                }
                request.encodeChain(into: &writer)
                try request.encodePlacements(into: &writer)
                if case .start(let items, _) = request.work, items.contains(where: { $0.child.revision > 0 }) {
                    writer.revisions(of: items.map(\.child))
                }
                if case .start(let items, _) = request.work { writer.idleTimes(of: items.map(\.child)) }
                request.encodeSleepers(into: &writer)
                if request.leavesKeys { writer.extensionField(Self.leavesKeysField, [1]) }
                request.encodeCallers(into: &writer)
                if let origin = request.origin { writer.extensionField(Self.originField, Array(origin.utf8)) }
                if request.namesOwners { writer.extensionField(Self.namesOwnersField, []) }
            case .answered(let operation, let chunk, let items):
                writer.u8(Tag.answered.rawValue)
                writer.request(operation)
                writer.varint(UInt64(chunk))
                try writer.rowCount(items.count)
                try writer.column(items) { writer, item throws(WireFault) in try item.encode(into: &writer) }
            }
        }
    }

    /// The target node of a move; an older deciding node ignores it and changes nothing.
    private static let hostField: UInt64 = 16
    private static let leavesKeysField: UInt64 = 22
    private static let originField: UInt64 = 24
    private static let namesOwnersField: UInt64 = 25

    /// `nil` for a message, or a sort of work, that only a newer version knows.
    package init?(from reader: inout ByteReader) throws(WireFault) {
        var fields = try reader.fields()
        switch Tag(rawValue: try fields.u8()) {
        case .abandoned: self = .abandoned(try fields.request())
        case .asked:
            guard var request = try OperationRequest(from: &fields) else { return nil }
            if case .change(var item) = request.work, let host = try fields.text(ofExtensionField: Self.hostField) {
                item.host = NodeName(rawValue: host)
                request.work = .change(item)
            }
            try request.decodeChain(from: &fields)
            try request.decodePlacements(from: &fields)
            try request.decodeRevisions(from: &fields)
            try request.decodeIdleTimes(from: &fields)
            try request.decodeSleepers(from: &fields)
            request.leavesKeys = try fields.extensionField(Self.leavesKeysField) != nil
            try request.decodeCallers(from: &fields)
            if var field = try fields.extensionField(Self.originField) {
                request.origin = String(decoding: field.rest(), as: UTF8.self)
            }
            request.namesOwners = try fields.takesExtensionField(Self.namesOwnersField)
            self = .asked(request)
        case .answered:
            let operation = try fields.request()
            let chunk = UInt32(truncatingIfNeeded: try fields.varint())
            let count = try fields.rowCount()
            let items = try fields.column(count) { reader throws(WireFault) in try ItemAnswer(from: &reader) }
            self = .answered(operation, chunk: chunk, items.compactMap { $0 })
        case nil: return nil
        }
        try fields.skipExtensionFields()
    }
}

// When calls wake a sleeping process, an extension field says how long the callers can wait and how urgent they are. An
// older deciding node ignores it, and starts the children even if nobody waits any more.
extension OperationRequest {
    private static var callersField: UInt64 { 23 }

    fileprivate func encodeCallers(into writer: inout ByteWriter) {
        guard let callersWait else { return }
        var field = ByteWriter()
        field.varint(UInt64(clamping: callersWait.wholeNanoseconds))
        field.u8(urgency.rawValue)
        writer.extensionField(Self.callersField, field.bytes)
    }

    fileprivate mutating func decodeCallers(from fields: inout ByteReader) throws(WireFault) {
        guard var field = try fields.extensionField(Self.callersField) else { return }
        callersWait = .nanoseconds(min(try field.varint(), UInt64(Limits.remainingTimeNanoseconds)))
        urgency = Urgency(rawValue: try field.u8()) ?? .begun
    }
}

// An extension field lists the call chain: the running turns that wait for this operation.
extension OperationRequest {
    private static var chainField: UInt64 { 17 }

    fileprivate func encodeChain(into writer: inout ByteWriter) {
        if chain.isEmpty { return }
        var field = ByteWriter()
        field.varint(UInt64(min(chain.count, Limits.chainTurns)))
        for turn in chain.prefix(Limits.chainTurns) { field.turn(turn) }
        writer.extensionField(Self.chainField, field.bytes)
    }

    fileprivate mutating func decodeChain(from fields: inout ByteReader) throws(WireFault) {
        guard var field = try fields.extensionField(Self.chainField) else { return }
        for _ in 0..<(try field.count(limit: Limits.chainTurns, bytesEach: 9)) { chain.append(try field.turn()) }
    }
}

// The nodes chosen by a strategy are an extension field; an older deciding node picks the owner itself.
extension OperationRequest {
    private static var placementField: UInt64 { 18 }

    fileprivate func encodePlacements(into writer: inout ByteWriter) throws(WireFault) {
        guard case .start(let items, _) = work, items.contains(where: { !$0.placedOn.isEmpty }) else { return }
        var field = ByteWriter()
        for item in items { try field.placement(item.placedOn) }
        writer.extensionField(Self.placementField, field.bytes)
    }

    fileprivate mutating func decodePlacements(from fields: inout ByteReader) throws(WireFault) {
        guard var field = try fields.extensionField(Self.placementField) else { return }
        guard case .start(var items, let existing) = work else { return }
        for place in items.indices { items[place].placedOn = try field.placement() }
        work = .start(items, existing)
    }

    fileprivate mutating func decodeRevisions(from fields: inout ByteReader) throws(WireFault) {
        guard var revisions = try RevisionColumn(from: &fields), case .start(var items, let existing) = work else {
            return
        }
        for place in items.indices { items[place].child.revision = try revisions.next() }
        work = .start(items, existing)
    }

    fileprivate mutating func decodeIdleTimes(from fields: inout ByteReader) throws(WireFault) {
        guard var times = try IdleColumn(from: &fields), case .start(var items, let existing) = work else { return }
        for place in items.indices { items[place].child.idle = try times.next() }
        work = .start(items, existing)
    }
}

// Which children are asleep is an extension field.
extension OperationRequest {
    private static var sleepersField: UInt64 { 21 }

    fileprivate func encodeSleepers(into writer: inout ByteWriter) {
        var field = ByteWriter()
        switch work {
        case .stop(let items) where items.contains(where: \.isAsleep):
            for item in items { field.u8(item.isAsleep ? 1 : 0) }
        case .start(let items, _) where items.contains(where: { $0.sleptUnder != .none }):
            for item in items { field.epoch(item.sleptUnder) }
        default: return
        }
        writer.extensionField(Self.sleepersField, field.bytes)
    }

    fileprivate mutating func decodeSleepers(from fields: inout ByteReader) throws(WireFault) {
        guard var field = try fields.extensionField(Self.sleepersField) else { return }
        switch work {
        case .stop(var items):
            for place in items.indices { items[place].isAsleep = try field.u8() != 0 }
            work = .stop(items)
        case .start(var items, let existing):
            for place in items.indices { items[place].sleptUnder = try field.epoch() }
            work = .start(items, existing)
        case .undo, .change: break
        }
    }
}

/// The byte that begins the work of an `OperationRequest`. The numbers never change.
private enum WorkTag: UInt8 {
    case start = 0
    case stop = 1
    case undo = 2
    case change = 3
}

extension OperationRequest {
    func encode(into writer: inout ByteWriter) throws(WireFault) {
        writer.request(operation)
        writer.varint(UInt64(chunk))
        try writer.name(asker)
        writer.u8(hops)
        writer.stamp(stamp)
        writer.varint(UInt64(max(0, remaining.wholeNanoseconds)))
        try writer.rowCount(lacking.count)
        try writer.names(lacking)
        switch work {
        case .start(let items, let existing):
            writer.u8(WorkTag.start.rawValue)
            // One byte holds either a special sort of start, or the policy for children that already exist.
            writer.u8(isDeclared ? Self.declared : isSpeculative ? Self.speculation : existing.rawValue)
            try writer.rowCount(items.count)
            try writer.column(items) { writer, item in writer.u8(item.place) }
            try writer.names(of: items) { $0.child.id }
            try writer.column(items) { writer, item in writer.u8(DesiredTraits(item.child).rawValue) }
            try writer.children(items.map(\.child))
        case .stop(let items):
            writer.u8(WorkTag.stop.rawValue)
            try writer.stopItems(items)
        case .undo(let items):
            writer.u8(WorkTag.undo.rawValue)
            try writer.stopItems(items)
        case .change(let item):
            writer.u8(WorkTag.change.rawValue)
            try item.encode(into: &writer)
        }
    }

    init?(from reader: inout ByteReader) throws(WireFault) {
        let operation = try reader.request()
        let chunk = UInt32(truncatingIfNeeded: try reader.varint())
        let asker: NodeName = try reader.name()
        let hops = try reader.u8()
        let stamp = try reader.stamp()
        let remaining = Duration.nanoseconds(Int64(clamping: min(try reader.varint(), Self.longestNanoseconds)))
        let lacking: [NodeName] = try reader.names(try reader.rowCount())
        var isDeclared = false
        var isSpeculative = false
        let work: Work
        switch WorkTag(rawValue: try reader.u8()) {
        case .start:
            let policy = try reader.u8()
            isDeclared = policy == Self.declared
            isSpeculative = policy == Self.speculation
            let existing =
                isDeclared || isSpeculative ? .keep : StartOptions.ExistingPolicy(rawValue: policy) ?? .refuse
            work = .start(try reader.startItems(), existing)
        case .stop: work = .stop(try reader.stopItems())
        case .undo: work = .undo(try reader.stopItems())
        case .change: work = .change(try ChangeItem(from: &reader))
        case nil: return nil
        }
        self.init(
            operation: operation, chunk: chunk, asker: asker, stamp: stamp, remaining: remaining, work: work)
        self.hops = hops
        self.lacking = lacking
        self.isDeclared = isDeclared
        self.isSpeculative = isSpeculative
    }

    /// Marks the start of children that a configuration declares. It is sent in place of the policy for existing
    /// children, and implies `keep`.
    private static var declared: UInt8 { 2 }
    /// Marks a speculative start, for which the requester has not looked up the stored specifications. It also replaces
    /// the policy, and is sent only to a node that has announced support for it.
    private static var speculation: UInt8 { 3 }

    private static var longestNanoseconds: UInt64 { UInt64(Limits.remainingTimeNanoseconds) }
}

extension ByteWriter {
    fileprivate mutating func stopItems(_ items: [StopItem]) throws(WireFault) {
        try rowCount(items.count)
        try column(items) { writer, item in writer.u8(item.place) }
        try names(items.map(\.child))
        try stamps(items.map(\.known))
    }
}

extension ByteReader {
    fileprivate mutating func startItems() throws(WireFault) -> [StartItem] {
        let count = try rowCount()
        let places = try column(count) { reader throws(WireFault) in try reader.u8() }
        let ids: [ChildID] = try names(count)
        let traits = try column(count) { reader throws(WireFault) in DesiredTraits(rawValue: try reader.u8()) }
        let children = try children(ids.indices.map { (ids[$0], traits[$0]) })
        return children.indices.map { StartItem(place: places[$0], child: children[$0]) }
    }

    fileprivate mutating func stopItems() throws(WireFault) -> [StopItem] {
        let count = try rowCount()
        let places = try column(count) { reader throws(WireFault) in try reader.u8() }
        let ids: [ChildID] = try names(count)
        let stamps = try stamps(count)
        return ids.indices.map { StopItem(place: places[$0], child: ids[$0], known: stamps[$0]) }
    }
}

extension ChangeItem {
    func encode(into writer: inout ByteWriter) throws(WireFault) {
        try writer.name(child)
        writer.stamp(known)
        let flags: UInt8 = (isRestart ? 4 : 0) | (isTemporary ? 8 : 0) | (isFresh ? 16 : 0) | (isRebalancing ? 32 : 0)
        writer.u8((metadata == nil ? 0 : 1) | (tags == nil ? 0 : 2) | flags)
        if let metadata { try writer.metadata(metadata.adding(reserved)) }
        if let tags { try writer.tags(tags) }
    }

    init(from reader: inout ByteReader) throws(WireFault) {
        let child: ChildID = try reader.name()
        let known = try reader.stamp()
        let parts = try reader.u8()
        self.init(
            child: child, known: known, metadata: parts & 1 == 0 ? nil : try reader.metadata(),
            tags: parts & 2 == 0 ? nil : try reader.tags())
        reserved = metadata?.removeReservedFields() ?? ReservedFields()
        isRestart = parts & 4 != 0
        isTemporary = parts & 8 != 0
        isFresh = parts & 16 != 0
        isRebalancing = parts & 32 != 0
    }
}
