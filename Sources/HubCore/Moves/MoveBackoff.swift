// SPDX-License-Identifier: Apache-2.0

/// The exponential backoff between failed moves of a child.
package enum MoveBackoff {
    /// - Parameter failures: moves of the child that failed in a row, at least 1.
    package static func wait(after failures: Int) -> Duration {
        min(Limits.moveBackoffMaximum, Limits.moveBackoffMinimum * (1 << min(max(0, failures - 1), 10)))
    }
}
