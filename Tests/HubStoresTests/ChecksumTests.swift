// SPDX-License-Identifier: Apache-2.0

import HubStores
internal import Testing

@Suite("Checksum")
struct ChecksumTests {
    @Test(
        "checksums match the reference implementation",
        arguments: [
            (0, 0xEF46_DB37_51D8_E999), (1, 0x1F25_C8D0_BC1F_4BB6), (3, 0x31D2_363F_52E5_64C9),
            (4, 0x9BB6_4B7D_66EE_9FDA), (8, 0xDAB9_9D95_C6F9_0092), (31, 0xA2AA_5F33_CC4A_6119),
            (32, 0x23C3_C17E_F790_FD97), (33, 0x50A7_CFC7_BA58_8784), (100, 0xA61F_8D4C_170F_E531),
            (1_000, 0x5F23_5FA0_33F1_A3FB),
        ] as [(Int, UInt64)])
    func sums(count: Int, sum: UInt64) {
        let bytes = (0..<count).map { UInt8(truncatingIfNeeded: $0 * 7 + 3) }
        #expect(Checksum.of(bytes) == sum)
        // From wherever it is read.
        let moved = [0] + bytes
        #expect(moved.withUnsafeBytes { Checksum.of(.init(rebasing: $0[1...])) } == sum)
    }
}
