// SPDX-License-Identifier: Apache-2.0

internal import HubCore

/// Limits on one value, shared by the encoder and decoder so that every encoded value can be decoded.
package struct ValueLimits: Equatable, Sendable {
    /// The maximum nesting depth of arrays, maps and tags.
    package var depth: Int
    /// Data items in the whole value, keys of maps included.
    package var elements: Int
    package var bytes: Int

    package init(
        depth: Int = Limits.valueDepth, elements: Int = Limits.valueElements, bytes: Int = Limits.valueBytes
    ) {
        self.depth = Swift.max(0, Swift.min(depth, Self.deepest))
        self.elements = Swift.max(0, elements)
        self.bytes = Swift.max(0, Swift.min(bytes, Self.largest))
    }

    package static let standard = ValueLimits()

    /// The same limit as Foundation's. Decoding is recursive, so the remaining stack is checked as well.
    private static let deepest = 512
    /// Positions are kept in 32 bits.
    static let largest = Int(Int32.max) - 16
}

/// Supplies a coder's `userInfo`. It is evaluated lazily, so that the codec need not retain its owner.
package typealias UserInfo = @Sendable () -> [CodingUserInfoKey: any Sendable]
