// SPDX-License-Identifier: Apache-2.0

// The limits of listing all processes with a tag. See `TagCensus.swift`.

extension Limits {
    /// The ids in one answer of a member. All releases must agree on it, because a shorter page is the last.
    package static let tagPage = 8_192
    /// How long a member has to answer, before it is asked again.
    package static let tagAnswer: Duration = .seconds(1)
    /// How long a broadcast waits for all members' lists, before it begins with those of a majority.
    package static let tagPatience: Duration = .milliseconds(100)
    /// How many stored states a broadcast reads at first, and after it has skipped a kind. Each further page is twice
    /// as long, up to `storePage`.
    package static let firstTagPage = 16
}
