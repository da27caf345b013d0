// SPDX-License-Identifier: Apache-2.0

extension Limits {
    /// How many processes a restore may choose by their ids.
    package static let restoredIDs = 1_000
    /// How often a restore stops the processes that it overwrites, if they keep starting each other.
    static let restoreStopRounds = 4
}
