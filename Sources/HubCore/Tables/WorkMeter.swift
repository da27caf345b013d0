// SPDX-License-Identifier: Apache-2.0

/// Counts the work that a table did: rows looked at, rows written, rows copied because something grew.
///
/// Tests and the simulator use it to check that no event does work proportional to the number of children. It does not
/// affect equality, so tables with the same contents are equal.
package struct WorkMeter: Equatable, Sendable {
    package private(set) var units: UInt64 = 0

    package init() {}

    @inline(__always)
    package mutating func count(_ rows: Int = 1) { units &+= UInt64(truncatingIfNeeded: rows) }

    package static func == (left: Self, right: Self) -> Bool { true }
    package func hash(into hasher: inout Hasher) {}
}
