// SPDX-License-Identifier: Apache-2.0

/// XXH64 with seed 0, per the xxHash specification. Detects corruption, not tampering.
package enum Checksum {
    package static func of(_ bytes: [UInt8]) -> UInt64 { bytes.withUnsafeBytes { of($0) } }

    // Uses only pointers and wrapping operators, so 60 MiB takes well under 100 ms even in a debug build.
    package static func of(_ bytes: UnsafeRawBufferPointer) -> UInt64 {
        guard Int(bitPattern: bytes.baseAddress).isMultiple(of: 8) else { return of(Array(bytes)) }
        let (wholeWords, rest) = (bytes.count / 8, UnsafeRawBufferPointer(rebasing: bytes[(bytes.count / 8 * 8)...]))
        var hash = bytes.withMemoryRebound(to: UInt64.self) {
            of($0.baseAddress, count: wholeWords, bytes: bytes.count)
        }
        var place = 0
        if rest.count >= 4 {
            hash ^= UInt64(rest.loadUnaligned(as: UInt32.self)) &* 0x9E37_79B1_85EB_CA87
            hash = rotated(hash, 23) &* 0xC2B2_AE3D_27D4_EB4F &+ 0x1656_67B1_9E37_79F9
            place = 4
        }
        while place < rest.count {
            hash ^= UInt64(rest[place]) &* 0x27D4_EB2F_1656_67C5
            hash = rotated(hash, 11) &* 0x9E37_79B1_85EB_CA87
            place += 1
        }
        hash = (hash ^ (hash &>> 33)) &* 0xC2B2_AE3D_27D4_EB4F
        hash = (hash ^ (hash &>> 29)) &* 0x1656_67B1_9E37_79F9
        return hash ^ (hash &>> 32)
    }

    /// Hashes the whole words, without the trailing bytes.
    private static func of(_ words: UnsafePointer<UInt64>?, count: Int, bytes: Int) -> UInt64 {
        guard let words, count > 0 else { return 0x27D4_EB2F_1656_67C5 &+ UInt64(bytes) }
        var place = 0
        var hash: UInt64 = 0x27D4_EB2F_1656_67C5
        if count >= 4 {
            var (a, b): (UInt64, UInt64) = (0x60EA_27EE_ADC0_B5D6, 0xC2B2_AE3D_27D4_EB4F)
            var (c, d): (UInt64, UInt64) = (0, 0x61C8_864E_7A14_3579)
            while place &+ 4 <= count {
                a = mixed(a, words[place])
                b = mixed(b, words[place &+ 1])
                c = mixed(c, words[place &+ 2])
                d = mixed(d, words[place &+ 3])
                place = place &+ 4
            }
            hash = rotated(a, 1) &+ rotated(b, 7) &+ rotated(c, 12) &+ rotated(d, 18)
            for lane in [a, b, c, d] {
                hash = (hash ^ mixed(0, lane)) &* 0x9E37_79B1_85EB_CA87 &+ 0x85EB_CA77_C2B2_AE63
            }
        }
        hash = hash &+ UInt64(bytes)
        while place < count {
            hash = rotated(hash ^ mixed(0, words[place]), 27) &* 0x9E37_79B1_85EB_CA87 &+ 0x85EB_CA77_C2B2_AE63
            place = place &+ 1
        }
        return hash
    }

    @inline(__always)
    private static func mixed(_ lane: UInt64, _ word: UInt64) -> UInt64 {
        let sum = lane &+ word &* 0xC2B2_AE3D_27D4_EB4F
        return ((sum &<< 31) | (sum &>> 33)) &* 0x9E37_79B1_85EB_CA87
    }

    @inline(__always)
    private static func rotated(_ word: UInt64, _ bits: UInt64) -> UInt64 { (word &<< bits) | (word &>> (64 &- bits)) }
}
