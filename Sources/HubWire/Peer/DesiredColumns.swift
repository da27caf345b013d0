// SPDX-License-Identifier: Apache-2.0

internal import HubCore

// The wire and store format of ``DesiredChild``.
//
// A list of entries is written column by column: all ids, then all timestamps, operation ids and flags, and for running
// children their kinds, arguments and optional fields. The last columns are extension fields (`Fields.swift`).

extension ByteWriter {
    mutating func desiredEntries(_ desiredEntries: [DesiredChild]) throws(WireFault) {
        if desiredEntries.isEmpty { return noRows(columns: 11) }
        try fields { writer throws(WireFault) in
            try writer.rowCount(desiredEntries.count)
            try writer.names(of: desiredEntries) { $0.id }
            try writer.stamps(of: desiredEntries) { $0.stamp }
            try writer.stamps(of: desiredEntries) {
                Stamp(time: $0.operationID.sequence, incarnation: $0.operationID.caller)
            }
            try writer.column(desiredEntries) { writer, desiredEntry in writer.u8(DesiredTraits(desiredEntry).rawValue)
            }
            try writer.children(desiredEntries.compactMap(\.child))
            try writer.column(desiredEntries) { writer, desiredEntry throws(WireFault) in
                guard case .running(_, let placedOn) = desiredEntry.content, !placedOn.isEmpty else { return }
                try writer.placement(placedOn)
            }
            try writer.stamps(of: desiredEntries) { $0.hasSince ? $0.since : nil }
            if desiredEntries.contains(where: \.isRevised) { writer.revisions(of: desiredEntries.compactMap(\.child)) }
            writer.idleTimes(of: desiredEntries.compactMap(\.child))
            writer.scopes(of: desiredEntries)
            try writer.pasts(of: desiredEntries)
        }
    }

    /// Writes the entries' pasts as the last extension field, unless none has one. Each begins with a byte, whose four
    /// lowest bits say which stamps follow. The next two are `hasUsersArguments` and `isChange`, and the seventh says
    /// that a cause follows.
    private mutating func pasts(of desiredEntries: [DesiredChild]) throws(WireFault) {
        guard desiredEntries.contains(where: { $0.past != DesiredChild.Past() }) else { return }
        try extensionField(ByteReader.pastsField) { field in
            for past in desiredEntries.lazy.map(\.past) {
                let operations = [past.starter, past.stopper].map { operation in
                    operation.map { Stamp(time: $0.sequence, incarnation: $0.caller) }
                }
                let parts = [past.lastStop == .zero ? nil : past.lastStop, past.originalSince] + operations
                let bits = parts.map { $0 != nil } + [past.hasUsersArguments, past.isChange, past.cause != nil]
                field.u8(bits.reversed().reduce(0) { $0 << 1 | ($1 ? 1 : 0) })
                for case let stamp? in parts { field.stamp(stamp) }
                if let cause = past.cause { field.text(cause.text, cutTo: Limits.errorTextBytes) }
            }
        }
    }

    /// Writes the tombstones' scopes as an extension field, unless none has one. A scope limits which instances a
    /// stop ends, and which saved states it erases.
    private mutating func scopes(of desiredEntries: [DesiredChild]) {
        guard desiredEntries.contains(where: { $0.scope != nil }) else { return }
        var field = ByteWriter()
        for tombstone in desiredEntries where !tombstone.isRunning {
            field.u8(tombstone.scope == nil ? 0 : 1)
            guard let scope = tombstone.scope else { continue }
            for time in [scope.instances.lowerBound, scope.instances.upperBound, scope.states] { field.varint(time) }
        }
        extensionField(ByteReader.scopesField, field.bytes)
    }

    /// Writes revisions as an extension field, which callers omit if no child has one.
    mutating func revisions(of children: [Child]) {
        var field = ByteWriter()
        for child in children { field.varint(UInt64(max(0, child.revision))) }
        extensionField(RevisionColumn.tag, field.bytes)
    }

    /// Writes idle timeouts as an extension field after the revisions, unless no child has one.
    mutating func idleTimes(of children: [Child]) {
        guard children.contains(where: { $0.idle != nil }) else { return }
        var field = ByteWriter()
        for child in children { field.varint(child.idle.map { UInt64(max(0, $0.wholeNanoseconds)) + 1 } ?? 0) }
        extensionField(IdleColumn.tag, field.bytes)
    }

    /// Writes the distinct kinds, then each child's kind index, arguments, and any metadata, tags and shutdown time.
    mutating func children(_ children: [Child]) throws(WireFault) {
        var kinds = ShortIndex<ProcessKind>()
        for child in children { _ = kinds.place(of: child.kind) }
        try rowCount(kinds.count)
        try names(kinds.keys)
        try column(children) { writer, child in writer.varint(UInt64(kinds.place(of: child.kind).place)) }
        try column(children) { writer, child throws(WireFault) in
            guard child.arguments.count <= Limits.childArgumentBytes else {
                throw WireFault(.overLimit, at: writer.count)
            }
            writer.prefixed(child.arguments)
        }
        try column(children) { writer, child throws(WireFault) in
            if !child.metadata.isEmpty || !child.reserved.isEmpty {
                try writer.metadata(child.metadata.adding(child.reserved))
            }
            if !child.tags.isEmpty { try writer.tags(child.tags) }
            if child.shutdown != Limits.childShutdown {
                writer.varint(UInt64(max(0, child.shutdown.wholeNanoseconds)))
            }
        }
    }

    mutating func placement(_ nodes: [NodeName]) throws(WireFault) {
        guard nodes.count <= Limits.peers else { throw WireFault(.overLimit, at: count) }
        varint(UInt64(nodes.count))
        for node in nodes { try name(node) }
    }
}

extension ByteReader {
    fileprivate static let scopesField: UInt64 = 23
    fileprivate static let pastsField: UInt64 = 25

    mutating func desiredEntries() throws(WireFault) -> [DesiredChild] {
        var fields = try fields()
        let count = try fields.rowCount()
        if count == 0, fields.holdsNoRows() { return [] }
        var ids = NameColumn(try fields.fields())
        var stamps = StampColumn(try fields.fields())
        var operationIDs = StampColumn(try fields.fields())
        var traits = try fields.fields()
        var children = try ChildColumns(from: &fields)
        var placements = try fields.fields()
        var starts = StampColumn(try fields.fields())
        var revisions = try RevisionColumn(from: &fields)
        var idleTimes = try IdleColumn(from: &fields)
        var scopes = try fields.extensionField(Self.scopesField)
        var pasts = try fields.extensionField(Self.pastsField)
        try fields.skipExtensionFields()
        var desiredEntries: [DesiredChild] = []
        desiredEntries.reserveCapacity(min(count, traits.remaining))
        for _ in 0..<count {
            let (id, stamp, operationID): (ChildID, Stamp, Stamp) = (
                try ids.next(), try stamps.next(), try operationIDs.next()
            )
            let trait = DesiredTraits(rawValue: try traits.u8())
            var desiredEntry = DesiredChild(
                id: id, stamp: stamp,
                operationID: RequestID(caller: operationID.incarnation, sequence: operationID.time),
                content: .stopped)
            if trait.contains(.isRunning) {
                var child = try children.next(id, trait)
                if let revision = try revisions?.next() { child.revision = revision }
                if let idle = try idleTimes?.next() { child.idle = idle }
                desiredEntry.content = .running(
                    child, placedOn: trait.contains(.hasPlacement) ? try placements.placement() : [])
            } else {
                desiredEntry.scope = try scopes?.scope()
            }
            if trait.contains(.hasSince) { desiredEntry.since = try starts.nextStart(of: stamp) }
            if let past = try pasts?.past() { desiredEntry.past = past }
            desiredEntries.append(desiredEntry)
        }
        try ids.reader.skipExtensionFields()
        try stamps.reader.skipExtensionFields()
        try operationIDs.reader.skipExtensionFields()
        try traits.skipExtensionFields()
        try children.end()
        try placements.skipExtensionFields()
        try starts.reader.skipExtensionFields()
        return desiredEntries
    }

    private mutating func past() throws(WireFault) -> DesiredChild.Past {
        let bits = try u8()
        var parts: [Stamp?] = []
        for bit in 0..<4 { parts.append(bits >> bit & 1 == 0 ? nil : try stamp()) }
        let operations = parts[2...].map { part in part.map { RequestID(caller: $0.incarnation, sequence: $0.time) } }
        var past = DesiredChild.Past(lastStop: parts[0] ?? .zero, originalSince: parts[1], starter: operations[0])
        past.stopper = operations[1]
        (past.hasUsersArguments, past.isChange) = (bits & 16 != 0, bits & 32 != 0)
        if bits & 64 != 0 { past.cause = ProcessEnd.Cause(text: try text(limit: Limits.errorTextBytes)) }
        return past
    }

    private mutating func scope() throws(WireFault) -> StopScope? {
        guard try u8() != 0 else { return nil }
        let start = offset
        let first = try varint()
        let last = try varint()
        guard first <= last else { throw WireFault(.invalidField, at: start) }
        return StopScope(instances: first...last, states: try varint())
    }

    /// The children of these ids, in their order.
    mutating func children(_ rows: [(id: ChildID, traits: DesiredTraits)]) throws(WireFault) -> [Child] {
        var columns = try ChildColumns(from: &self)
        var children: [Child] = []
        children.reserveCapacity(rows.count)
        for row in rows { children.append(try columns.next(row.id, row.traits)) }
        try columns.end()
        return children
    }

    mutating func placement() throws(WireFault) -> [NodeName] {
        var nodes: [NodeName] = []
        for _ in 0..<(try count(limit: Limits.peers, bytesEach: 2)) { nodes.append(try name()) }
        return nodes
    }
}

struct RevisionColumn {
    static let tag: UInt64 = 19
    private var reader: ByteReader

    /// `nil` if the field does not come next.
    init?(from reader: inout ByteReader) throws(WireFault) {
        guard let field = try reader.extensionField(Self.tag) else { return nil }
        self.reader = field
    }

    mutating func next() throws(WireFault) -> Int { Int(clamping: try reader.varint()) }
}

struct IdleColumn {
    static let tag: UInt64 = 20
    private var reader: ByteReader

    /// `nil` if the field does not come next.
    init?(from reader: inout ByteReader) throws(WireFault) {
        guard let field = try reader.extensionField(Self.tag) else { return nil }
        self.reader = field
    }

    /// `nil` for a child that runs until it is stopped.
    mutating func next() throws(WireFault) -> Duration? {
        let time = try reader.varint()
        return time == 0 ? nil : .nanoseconds(Int64(clamping: time - 1))
    }
}

struct ChildColumns {
    private let kinds: [ProcessKind]
    /// The column of each child's index into `kinds`.
    private var chosen: ByteReader
    private var arguments: ByteReader
    /// The column of the optional metadata, tags and shutdown times.
    private var others: ByteReader

    init(from reader: inout ByteReader) throws(WireFault) {
        kinds = try reader.names(try reader.rowCount())
        chosen = try reader.fields()
        arguments = try reader.fields()
        others = try reader.fields()
    }

    mutating func next(_ id: ChildID, _ traits: DesiredTraits) throws(WireFault) -> Child {
        let start = chosen.offset
        let kind = try chosen.varint()
        guard kind < UInt64(kinds.count) else { throw WireFault(.invalidField, at: start) }
        var child = Child(
            id: id, kind: kinds[Int(kind)],
            arguments: Array(try arguments.prefixed(limit: Limits.childArgumentBytes)), restart: traits.restart)
        if traits.contains(.hasMetadata) {
            child.metadata = try others.metadata()
            child.reserved = child.metadata.removeReservedFields()
        }
        if traits.contains(.hasTags) { child.tags = try others.tags() }
        if traits.contains(.hasShutdown) { child.shutdown = .nanoseconds(Int64(clamping: try others.varint())) }
        return child
    }

    /// Skips whatever a newer release has appended to the columns.
    mutating func end() throws(WireFault) {
        try chosen.skipExtensionFields()
        try arguments.skipExtensionFields()
        try others.skipExtensionFields()
    }
}

/// Flags for a desired child's state and optional fields.
struct DesiredTraits: OptionSet {
    let rawValue: UInt8

    static let isRunning = DesiredTraits(rawValue: 1)
    static let hasMetadata = DesiredTraits(rawValue: 8)
    static let hasTags = DesiredTraits(rawValue: 16)
    static let hasShutdown = DesiredTraits(rawValue: 32)
    static let hasPlacement = DesiredTraits(rawValue: 64)
    static let hasSince = DesiredTraits(rawValue: 128)

    init(rawValue: UInt8) { self.rawValue = rawValue }

    init(_ child: Child) {
        // The second and third bit are the restart policy.
        var traits = DesiredTraits(rawValue: 1 | child.restart.rawValue << 1)
        if !child.metadata.isEmpty || !child.reserved.isEmpty { traits.insert(.hasMetadata) }
        if !child.tags.isEmpty { traits.insert(.hasTags) }
        if child.shutdown != Limits.childShutdown { traits.insert(.hasShutdown) }
        self = traits
    }

    init(_ desiredEntry: DesiredChild) {
        if case .running(let child, let placedOn) = desiredEntry.content {
            self.init(child)
            if !placedOn.isEmpty { insert(.hasPlacement) }
        } else {
            self.init(rawValue: 0)
        }
        if desiredEntry.hasSince { insert(.hasSince) }
    }

    /// An unknown policy from a newer version decodes as the default, `permanent`.
    var restart: RestartPolicy { RestartPolicy(rawValue: rawValue >> 1 & 3) ?? .permanent }
}

extension DesiredChild {
    /// Whether `since`, the time by which entries are ordered first, differs from the stamp and so must be written.
    fileprivate var hasSince: Bool { since != stamp }

    fileprivate var isRevised: Bool { if case .running(let child, _) = content { child.revision > 0 } else { false } }

    fileprivate var child: Child? { if case .running(let child, _) = content { child } else { nil } }
}
