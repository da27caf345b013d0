// SPDX-License-Identifier: Apache-2.0

internal import HubCore

/// Appends to an array of bytes; fixed widths are big-endian.
package struct ByteWriter: Sendable {
    package var bytes: [UInt8]

    package init() { bytes = [] }

    package init(capacity: Int) {
        bytes = []
        bytes.reserveCapacity(max(0, capacity))
    }

    package var count: Int { bytes.count }

    package mutating func removeAll() { bytes.removeAll(keepingCapacity: true) }
}

extension ByteWriter {
    @inline(__always)
    package mutating func u8(_ value: UInt8) { bytes.append(value) }

    package mutating func u16(_ value: UInt16) { fixedWidth(value) }

    package mutating func u32(_ value: UInt32) { fixedWidth(value) }

    package mutating func u64(_ value: UInt64) { fixedWidth(value) }

    @inline(__always)
    private mutating func fixedWidth(_ value: some FixedWidthInteger) {
        withUnsafeBytes(of: value.bigEndian) { bytes.append(contentsOf: $0) }
    }

    /// LEB128: seven bits a byte, the lowest first, in as few bytes as the value needs.
    @inline(__always)
    package mutating func varint(_ value: UInt64) {
        var left = value
        while left >= 0x80 {
            bytes.append(UInt8(truncatingIfNeeded: left) | 0x80)
            left >>= 7
        }
        bytes.append(UInt8(truncatingIfNeeded: left))
    }

    /// The bytes alone, without a length.
    package mutating func raw(_ source: UnsafeRawBufferPointer) { bytes.append(contentsOf: source) }

    /// The bytes alone, without a length.
    package mutating func raw(_ source: [UInt8]) { bytes.append(contentsOf: source) }

    /// The length as a varint, then the bytes.
    package mutating func prefixed(_ source: [UInt8]) {
        varint(UInt64(source.count))
        bytes.append(contentsOf: source)
    }

    /// The length in UTF-8 bytes as a varint, then the text.
    package mutating func text(_ source: String) {
        varint(UInt64(source.utf8.count))
        let isWritten: Void? = source.utf8.withContiguousStorageIfAvailable { raw(UnsafeRawBufferPointer($0)) }
        if isWritten == nil { bytes.append(contentsOf: source.utf8) }
    }

    /// As much of the text as fits into `limit` UTF-8 bytes, cut between scalars.
    package mutating func text(_ source: String, cutTo limit: Int) {
        guard source.utf8.count > limit else { return text(source) }
        text(source.cut(toBytes: limit))
    }
}

extension ByteWriter {
    /// What `body` writes, preceded by its length as a varint.
    ///
    /// One byte is reserved for the length, so only a body of 128 bytes or more has to be shifted. If `body` throws,
    /// the writer is unchanged.
    @inline(__always)
    package mutating func lengthPrefixed(
        _ body: (inout ByteWriter) throws(WireFault) -> Void
    ) throws(WireFault) {
        let start = bytes.count
        bytes.append(0)
        do {
            try body(&self)
        } catch {
            truncate(to: start)
            throw error
        }
        let length = bytes.count - start - 1
        if length < 0x80 {
            bytes[start] = UInt8(truncatingIfNeeded: length)
        } else {
            insertLength(length, at: start)
        }
    }

    private mutating func insertLength(_ length: Int, at start: Int) {
        var width = 1
        while length >> (7 * width) > 0 {
            width += 1
            bytes.append(0)
        }
        bytes.withUnsafeMutableBytes { memory in
            let body = UnsafeRawBufferPointer(rebasing: memory[(start + 1)..<(start + 1 + length)])
            UnsafeMutableRawBufferPointer(rebasing: memory[(start + width)...]).copyMemory(from: body)
            for index in 0..<width {
                let isLast = index == width - 1
                memory[start + index] = UInt8(truncatingIfNeeded: length >> (7 * index)) & 0x7F | (isLast ? 0 : 0x80)
            }
        }
    }

    package mutating func patch(_ value: UInt32, at start: Int) {
        guard start >= 0, start <= bytes.count - 4 else { return }
        bytes.withUnsafeMutableBytes { $0.storeBytes(of: value.bigEndian, toByteOffset: start, as: UInt32.self) }
    }

    package mutating func truncate(to count: Int) {
        let surplus = bytes.count - max(0, count)
        if surplus > 0 { bytes.removeLast(surplus) }
    }
}
