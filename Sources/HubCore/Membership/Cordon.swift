// SPDX-License-Identifier: Apache-2.0

/// Whether a member accepts and keeps children.
package enum Cordon: UInt8, Equatable, Sendable, CaseIterable {
    case open = 0
    /// The node accepts no new children.
    case closed = 1
    /// The node also moves its children away.
    case emptied = 2
}
