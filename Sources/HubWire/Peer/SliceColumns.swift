// SPDX-License-Identifier: Apache-2.0

internal import HubCore

// The wire format of two tables of the registry. Each is written column by column, and read one row at a time.
//
// - The rows of a slice. A row's `copy` is not a replica, but the record of that instance: its status, and the epoch.
// - The keys of the desired entries. A key is an id and a version, and two nodes compare keys to find the entries that
//   differ.

/// The byte that encodes a `Copy.Status`. The numbers never change, and 255 is taken by `SliceRow.gone`.
private enum StatusTag: UInt8 {
    case active = 0
    case moving = 1
    case moved = 2
    case prepared = 3
    case passive = 4
    case starting = 5
    case idle = 6
}

extension ByteWriter {
    /// Writes which run of a hub a slice belongs to: the node, and when the hub started there.
    mutating func hubBoot(_ hubBoot: HubBoot) throws(WireFault) {
        try name(hubBoot.node)
        stamp(hubBoot.birth)
    }

    /// Writes the rows of a slice that changed between two of its sequence numbers.
    mutating func range(_ range: SliceRange) throws(WireFault) {
        try fields { writer throws(WireFault) in
            try writer.hubBoot(range.hubBoot)
            for number in [range.from, range.to, range.top, range.trimmed] { writer.varint(number) }
            try writer.rows(range.rows)
        }
    }

    mutating func rows(_ rows: [SliceRow]) throws(WireFault) {
        if rows.isEmpty { return noRows(columns: 6) }
        try fields { writer throws(WireFault) in
            try writer.rowCount(rows.count)
            try writer.names(of: rows) { $0.child }
            try writer.numbers(of: rows) { $0.number }
            try writer.column(rows) { writer, row in writer.u8(row.copy.map { $0.status.code } ?? SliceRow.gone) }
            try writer.stamps(of: rows) { $0.copy?.epoch.stamp }
            try writer.column(rows) { writer, row in
                // The lowest bit is `goesOn`, which is false if the instance is ending and none follows it on this
                // node.
                if let copy = row.copy { writer.varint(copy.version << 1 | (copy.goesOn ? 1 : 0)) }
            }
            try writer.column(rows) { writer, row throws(WireFault) in
                switch row.copy?.status {
                case .moving(let node, let epoch)?, .moved(let node, let epoch)?:
                    try writer.name(node)
                    writer.epoch(epoch)
                case .prepared(let epoch)?: writer.epoch(epoch)
                case .starting?, .active?, .idle?, .passive?, nil: break
                }
            }
            guard rows.contains(where: { $0.copy?.start ?? .zero != .zero }) else { return }
            writer.varint(SliceRow.startsField)
            try writer.stamps(of: rows) { $0.copy?.start }
        }
    }

    mutating func keys(_ keys: [DesiredKey]) throws(WireFault) {
        if keys.isEmpty { return noRows(columns: 4) }
        try fields { writer throws(WireFault) in
            try writer.rowCount(keys.count)
            try writer.names(of: keys) { $0.id }
            try writer.stamps(of: keys) { $0.version.stamp }
            try writer.column(keys) { writer, key in
                writer.u8(key.desired.rawValue | (key.hasSince ? DesiredKey.sinceBit : 0))
            }
            try writer.stamps(of: keys) { $0.hasSince ? $0.version.since : nil }
        }
    }
}

extension ByteReader {
    mutating func hubBoot() throws(WireFault) -> HubBoot { HubBoot(node: try name(), birth: try stamp()) }

    mutating func range() throws(WireFault) -> SliceRange {
        var fields = try fields()
        let hubBoot = try fields.hubBoot()
        let from = try fields.varint()
        let to = try fields.varint()
        let top = try fields.varint()
        let trimmed = try fields.varint()
        let rows = try fields.rows()
        try fields.skipExtensionFields()
        return SliceRange(hubBoot: hubBoot, from: from, to: to, top: top, trimmed: trimmed, rows: rows)
    }

    mutating func rows() throws(WireFault) -> [SliceRow] {
        var fields = try fields()
        let count = try fields.rowCount()
        if count == 0, fields.holdsNoRows() { return [] }
        var children = NameColumn(try fields.fields())
        var numbers = NumberColumn(try fields.fields())
        var codes = try fields.fields()
        var epochs = StampColumn(try fields.fields())
        var versions = try fields.fields()
        var targets = try fields.fields()
        var starts = try fields.extensionField(SliceRow.startsField).map(StampColumn.init)
        try fields.skipExtensionFields()
        var rows: [SliceRow] = []
        rows.reserveCapacity(min(count, codes.remaining))
        for _ in 0..<count {
            var row = SliceRow(child: try children.next(), number: try numbers.next(), copy: nil)
            let code = try codes.u8()
            if code != SliceRow.gone {
                let epoch = Epoch(try epochs.next())
                let version = try versions.varint()
                row.copy = Copy(
                    epoch: epoch, status: try targets.status(code), version: version >> 1,
                    goesOn: version & 1 == 1, start: try starts?.next() ?? .zero)
            }
            rows.append(row)
        }
        try children.reader.skipExtensionFields()
        try numbers.reader.skipExtensionFields()
        try codes.skipExtensionFields()
        try epochs.reader.skipExtensionFields()
        try versions.skipExtensionFields()
        try targets.skipExtensionFields()
        return rows
    }

    private mutating func status(_ code: UInt8) throws(WireFault) -> Copy.Status {
        switch StatusTag(rawValue: code) {
        case .active: .active
        case .moving: .moving(to: try name(), try epoch())
        case .moved: .moved(to: try name(), try epoch())
        case .prepared: .prepared(try epoch())
        case .passive: .passive
        case .starting: .starting
        case .idle: .idle
        // An unknown status from a newer version keeps others from starting the child, but attracts no calls. Any data
        // for a new status goes in its own column, after the known ones.
        case nil: .idle
        }
    }

    mutating func keys() throws(WireFault) -> [DesiredKey] {
        var fields = try fields()
        let count = try fields.rowCount()
        if count == 0, fields.holdsNoRows() { return [] }
        var ids = NameColumn(try fields.fields())
        var stamps = StampColumn(try fields.fields())
        var traits = try fields.fields()
        var starts = StampColumn(try fields.fields())
        try fields.skipExtensionFields()
        var keys: [DesiredKey] = []
        keys.reserveCapacity(min(count, traits.remaining))
        for _ in 0..<count {
            let (id, stamp, trait): (ChildID, Stamp, UInt8) = (try ids.next(), try stamps.next(), try traits.u8())
            let since = trait & DesiredKey.sinceBit == 0 ? stamp : try starts.nextStart(of: stamp)
            keys.append(
                DesiredKey(
                    id: id, version: DesiredChild.Version(since: since, stamp: stamp),
                    desired: Desired(rawValue: trait & ~DesiredKey.sinceBit) ?? .running))
        }
        try ids.reader.skipExtensionFields()
        try stamps.reader.skipExtensionFields()
        try traits.skipExtensionFields()
        try starts.reader.skipExtensionFields()
        return keys
    }
}

extension StampColumn {
    /// Reads the `since` of a desired entry, the time by which entries are ordered first, clamped to the entry's stamp.
    mutating func nextStart(of stamp: Stamp) throws(WireFault) -> Stamp {
        let start = try next()
        return start > .zero ? min(start, stamp) : stamp
    }
}

extension DesiredKey {
    /// Set in the desired-state byte if `since` differs from the stamp and is in the next column.
    fileprivate static let sinceBit: UInt8 = 128
    fileprivate var hasSince: Bool { version.since != version.stamp }
}

extension SliceRow {
    fileprivate static let gone: UInt8 = 255
    /// The extension field with the column of the copies' starts.
    fileprivate static let startsField: UInt64 = 25
}

extension Copy.Status {
    fileprivate var code: UInt8 {
        switch self {
        case .active: StatusTag.active.rawValue
        case .moving: StatusTag.moving.rawValue
        case .moved: StatusTag.moved.rawValue
        case .prepared: StatusTag.prepared.rawValue
        case .passive: StatusTag.passive.rawValue
        case .starting: StatusTag.starting.rawValue
        case .idle: StatusTag.idle.rawValue
        }
    }
}
