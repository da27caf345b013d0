// SPDX-License-Identifier: Apache-2.0

/// A process that has been unable to start or to commit for ``Limits/stall``.
package struct Stall: Equatable, Sendable {
    package enum Work: String, Sendable { case start, commit }

    package let child: ChildID
    package let work: Work
    package let since: Instant
    /// It follows the words "waits for".
    package let awaited: String
}
