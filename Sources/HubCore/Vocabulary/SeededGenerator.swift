// SPDX-License-Identifier: Apache-2.0

/// The only source of randomness in the core. The same seed gives the same numbers on every machine.
///
/// SplitMix64, after Steele, Lea and Flood, *Fast Splittable Pseudorandom Number Generators* (2014).
package struct SeededGenerator: RandomNumberGenerator, Hashable, Sendable {
    private var state: UInt64

    package init(seed: UInt64) { state = seed }

    package mutating func next() -> UInt64 {
        state &+= 0x9E37_79B9_7F4A_7C15
        var word = state
        word = (word ^ (word >> 30)) &* 0xBF58_476D_1CE4_E5B9
        word = (word ^ (word >> 27)) &* 0x94D0_49BB_1331_11EB
        return word ^ (word >> 31)
    }
}
