// SPDX-License-Identifier: Apache-2.0

internal import HubCore

/// Classifies a name's bytes by the rule of ``HubCore/TextName/validate()``: 1 to 255 UTF-8 bytes without control
/// characters.
enum NameBytes {
    /// A valid name that is ASCII, as nearly all are.
    case ascii
    /// A non-ASCII name, valid if it is well-formed UTF-8.
    case other
    /// Empty, too long, or with a control character.
    case invalid

    init(_ bytes: UnsafeRawBufferPointer) {
        guard !bytes.isEmpty, bytes.count <= Limits.nameBytes else {
            self = .invalid
            return
        }
        if Self.isPrintableASCII(bytes) {
            self = .ascii
        } else {
            self = Self.holdsControl(bytes) ? .invalid : .other
        }
    }

    /// Checks eight bytes at a time, with an overlapping last word, because every call decodes two names.
    private static func isPrintableASCII(_ bytes: UnsafeRawBufferPointer) -> Bool {
        guard bytes.count >= 8 else { return bytes.allSatisfy { $0 >= 0x20 && $0 < 0x7F } }
        var offset = 0
        while offset < bytes.count - 8 {
            guard isPrintableASCII(bytes.loadUnaligned(fromByteOffset: offset, as: UInt64.self)) else { return false }
            offset += 8
        }
        return isPrintableASCII(bytes.loadUnaligned(fromByteOffset: bytes.count - 8, as: UInt64.self))
    }

    /// Adding 0x01 sets a byte's high bit only for 0x7F; adding 0x60 sets it for 0x20 and above.
    private static func isPrintableASCII(_ word: UInt64) -> Bool {
        let high: UInt64 = 0x8080_8080_8080_8080
        guard word & high == 0 else { return false }
        return (word &+ 0x0101_0101_0101_0101) & high == 0 && (word &+ 0x6060_6060_6060_6060) & high == high
    }

    /// U+0000 to U+001F and U+007F to U+009F, of which the upper ones are two bytes that begin with C2.
    private static func holdsControl(_ bytes: UnsafeRawBufferPointer) -> Bool {
        var previous: UInt8 = 0
        for byte in bytes {
            if byte < 0x20 || byte == 0x7F || (previous == 0xC2 && byte < 0xA0) { return true }
            previous = byte
        }
        return false
    }
}
