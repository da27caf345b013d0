// SPDX-License-Identifier: Apache-2.0

package import HubCore

extension StoreMessage {
    func encode(into writer: inout ByteWriter) throws(WireFault) {
        switch self {
        case .hasSleepers: writer.u8(0)
        case .offer(let request, let states):
            writer.u8(1)
            writer.varint(request)
            try writer.storedStates(states)
        case .states(let request, let bytes):
            writer.u8(2)
            writer.varint(request)
            writer.prefixed(bytes)
        case .missing(let request, let children):
            writer.u8(3)
            writer.varint(request)
            try writer.rowCount(children.count)
            try writer.names(children)
        case .inquiry(let request, let bytes):
            writer.u8(4)
            writer.varint(request)
            writer.prefixed(bytes)
        }
    }

    /// `nil` for a message that only a newer version knows.
    init?(from reader: inout ByteReader) throws(WireFault) {
        switch try reader.u8() {
        case 0: self = .hasSleepers
        case 1: self = .offer(request: try reader.varint(), try reader.storedStates())
        case 2: self = .states(request: try reader.varint(), Array(try reader.prefixed()))
        case 3: self = .missing(request: try reader.varint(), try reader.names(try reader.rowCount()))
        case 4: self = .inquiry(request: try reader.varint(), Array(try reader.prefixed()))
        default: return nil
        }
    }
}

extension ByteWriter {
    package mutating func storedStates(_ states: [StoredState]) throws(WireFault) {
        try rowCount(states.count)
        try names(states.map(\.child))
        for state in states {
            prefixed(state.version)
            prefixed(state.value)
        }
    }
}

extension ByteReader {
    package mutating func storedStates() throws(WireFault) -> [StoredState] {
        let children: [ChildID] = try names(try rowCount())
        return try children.map { child throws(WireFault) in
            StoredState(child: child, version: Array(try prefixed(limit: 32)), value: Array(try prefixed()))
        }
    }
}
