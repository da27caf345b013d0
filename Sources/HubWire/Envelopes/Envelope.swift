// SPDX-License-Identifier: Apache-2.0

internal import HubCore

/// The header at the start of a frame's payload; the rest of the payload is an opaque value.
///
/// An envelope is a byte length, the known fields in a fixed order, and then any fields of newer versions, which a
/// reader skips.
package protocol Envelope: Hashable, Sendable {
    /// Appends the envelope.
    ///
    /// - Throws: ``WireFault`` if a name or list is out of bounds, so that a peer would reject it. Partial output may
    ///   remain, except within a frame, which is rolled back as a whole.
    func encode(into writer: inout ByteWriter) throws(WireFault)

    /// Reads the envelope and leaves the reader at what follows it.
    ///
    /// - Throws: ``WireFault``; the connection must then be closed.
    init(from reader: inout ByteReader) throws(WireFault)
}

extension ByteWriter {
    /// Appends a frame of an envelope and the bytes that follow it.
    ///
    /// - Throws: ``WireFault`` if the frame is longer than `limit` or a peer would reject the envelope; the writer is
    ///   then unchanged.
    package mutating func frame(
        _ type: FrameType, stream: UInt64 = 0, limit: Int = Limits.frameBytes, _ envelope: some Envelope,
        payload: [UInt8] = []
    ) throws(WireFault) {
        try frame(type, stream: stream, limit: limit) { (writer) throws(WireFault) in
            try envelope.encode(into: &writer)
            if !payload.isEmpty { writer.raw(payload) }
        }
    }
}
