// SPDX-License-Identifier: Apache-2.0

package import HubCore

extension CopyMessage {
    package func encode(into writer: inout ByteWriter) throws(WireFault) {
        try writer.fields { writer throws(WireFault) in
            switch self {
            case .keeps(let kinds, let asks):
                writer.u8(0)
                writer.u8(asks ? 1 : 0)
                try writer.rowCount(kinds.count)
                try writer.names(kinds)
            case .state(let child, let copy):
                writer.u8(1)
                try writer.name(child)
                writer.varint(copy.number)
                try copy.state.encode(into: &writer)
                try writer.origin(of: copy)
            case .held(let child, let epoch, let number):
                writer.u8(2)
                try writer.name(child)
                writer.epoch(epoch)
                writer.varint(number)
            case .dropped(let children): try writer.children(children, 3)
            case .holds(let children): try writer.children(children, 4)
            case .wanted(let children): try writer.children(children, 5)
            case .found(let child, let copy):
                writer.u8(6)
                try writer.name(child)
                writer.varint(copy.number)
                writer.varint(UInt64(max(0, copy.age.wholeNanoseconds)))
                try copy.state.encode(into: &writer)
                try writer.origin(of: copy)
            case .lacks(let children): try writer.children(children, 7)
            case .store(let message):
                writer.u8(8)
                try message.encode(into: &writer)
            }
        }
    }

    /// `nil` for a message that only a newer version knows.
    package init?(from reader: inout ByteReader) throws(WireFault) {
        var fields = try reader.fields()
        switch try fields.u8() {
        case 0:
            let asks = try fields.u8() & 1 != 0
            self = .keeps(try fields.names(try fields.rowCount()), asks: asks)
        case 1:
            let child: ChildID = try fields.name()
            let number = try fields.varint()
            var copy = FoundCopy(state: try HandedState(from: &fields), number: number)
            copy.child = try fields.origin()
            self = .state(child, copy)
        case 2:
            let child: ChildID = try fields.name()
            let epoch = try fields.epoch()
            self = .held(child, epoch, number: try fields.varint())
        case 3: self = .dropped(try fields.names(try fields.rowCount()))
        case 4: self = .holds(try fields.names(try fields.rowCount()))
        case 5: self = .wanted(try fields.names(try fields.rowCount()))
        case 6:
            let child: ChildID = try fields.name()
            let number = try fields.varint()
            let age = Duration.nanoseconds(Int64(clamping: try fields.varint()))
            var copy = FoundCopy(state: try HandedState(from: &fields), number: number, age: age)
            copy.child = try fields.origin()
            self = .found(child, copy)
        case 7: self = .lacks(try fields.names(try fields.rowCount()))
        case 8:
            guard let message = try StoreMessage(from: &fields) else { return nil }
            self = .store(message)
        default: return nil
        }
        try fields.skipExtensionFields()
    }
}

// The specification of a child that may sleep is an extension field, encoded as a desired child with a zero stamp.

extension ByteWriter {
    mutating func origin(of copy: FoundCopy) throws(WireFault) {
        guard let child = copy.child else { return }
        var field = ByteWriter()
        let desiredEntry = DesiredChild(
            id: child.id, stamp: .zero, origin: DesiredChild.sleep, content: .running(child, placedOn: child.nodes))
        try field.desiredEntries([desiredEntry])
        extensionField(ByteReader.originField, field.bytes)
    }
}

extension ByteReader {
    fileprivate static let originField: UInt64 = 16

    mutating func origin() throws(WireFault) -> Child? {
        guard var field = try extensionField(Self.originField) else { return nil }
        guard case .running(var child, let nodes)? = try field.desiredEntries().first?.content else { return nil }
        child.nodes = nodes
        return child
    }
}

extension ByteWriter {
    fileprivate mutating func children(_ children: [ChildID], _ tag: UInt8) throws(WireFault) {
        u8(tag)
        try rowCount(children.count)
        try names(children)
    }
}
