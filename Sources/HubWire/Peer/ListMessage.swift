// SPDX-License-Identifier: Apache-2.0

internal import HubCore

extension ListMessage {
    var tag: UInt64 {
        switch self {
        case .watches: 0
        case .changed(_, nil): 1
        case .changed: 2
        }
    }

    func encode(into writer: inout ByteWriter) throws(WireFault) {
        switch self {
        case .watches(let kinds):
            try writer.rowCount(kinds.count)
            for kind in kinds { try writer.name(kind) }
        case .changed(let kind, let hints):
            try writer.name(kind)
            guard let hints else { return }
            try writer.rowCount(hints.count)
            for hint in hints { try writer.hint(hint) }
        }
    }

    /// `nil` for a message that only a newer version knows.
    init?(tag: UInt64, from reader: inout ByteReader) throws(WireFault) {
        switch tag {
        case 0:
            var kinds: [ProcessKind] = []
            for _ in 0..<(try reader.rowCount()) { kinds.append(try reader.name()) }
            self = .watches(kinds)
        case 1: self = .changed(try reader.name(), nil)
        case 2:
            let kind: ProcessKind = try reader.name()
            var hints: [ChangeHint] = []
            for _ in 0..<(try reader.rowCount()) { hints.append(try reader.hint()) }
            self = .changed(kind, hints)
        default: return nil
        }
    }
}

extension ByteWriter {
    fileprivate mutating func hint(_ hint: ChangeHint) throws(WireFault) {
        u64(hint.entity)
        switch hint.fields {
        case .gone: u8(0)
        case .unknown: u8(1)
        case .known(let layout, let values):
            u8(2)
            u64(layout)
            try rowCount(values.count)
            for value in values { u64(value) }
        }
    }
}

extension ByteReader {
    fileprivate mutating func hint() throws(WireFault) -> ChangeHint {
        let entity = try u64()
        switch try u8() {
        case 0: return ChangeHint(entity: entity, .gone)
        case 1: return ChangeHint(entity: entity, .unknown)
        case 2:
            let layout = try u64()
            var values: [UInt64] = []
            for _ in 0..<(try rowCount()) { values.append(try u64()) }
            return ChangeHint(entity: entity, .known(layout: layout, values: values))
        default: throw fault(.invalidField)
        }
    }
}
