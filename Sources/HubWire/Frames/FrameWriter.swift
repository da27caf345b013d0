// SPDX-License-Identifier: Apache-2.0

internal import HubCore

// Writes the frames that nodes exchange: `u32 length, u8 type, varint stream id, payload`. ``FrameDecoder`` reads them.

extension ByteWriter {
    /// Appends a frame whose payload `body` writes.
    ///
    /// - Throws: ``WireFault`` with ``WireFault/Rule/frameTooLong`` if it exceeds `limit`, or what `body` throws; the
    ///   writer is then unchanged.
    package mutating func frame(
        _ type: FrameType, stream: UInt64, limit: Int = Limits.frameBytes,
        body: (inout ByteWriter) throws(WireFault) -> Void
    ) throws(WireFault) {
        let start = count
        packed { head in
            head.u32(0)  // The length, which is filled in below.
            head.u8(type.rawValue)
            head.varint(stream)
        }
        do throws(WireFault) {
            try body(&self)
        } catch {
            truncate(to: start)
            throw error
        }
        let length = count - start - 4
        guard length <= limit else {
            truncate(to: start)
            throw WireFault(.frameTooLong, at: limit)
        }
        patch(UInt32(truncatingIfNeeded: length), at: start)
    }
}
