// SPDX-License-Identifier: Apache-2.0

// The times by which a node that cannot save steps aside.
extension Limits {
    /// How long a shared store may answer nothing before a node probes it.
    package static let storeDoubt: Duration = .seconds(1)
    /// The least time between two probes of a node, and between two of its reports.
    package static let savingRound: Duration = .milliseconds(500)
    /// A slower probe is no evidence against another node. It is well below ``storeProbe``, so that a slow database
    /// does not seem to work for some nodes and to fail for another.
    package static let promptProbe: Duration = .milliseconds(500)
    /// How long a member's report counts as a recent save, and how long it counts at all.
    package static let recentSave: Duration = .milliseconds(1_500)
    package static let savingReport: Duration = .seconds(5)
    /// How long a majority must save before a failing node steps aside, and how long if they had failed too.
    package static let asideAfter: Duration = .seconds(2)
    package static let asideAfterOutage: Duration = .seconds(6)
    /// How long all its probes must succeed before it returns.
    package static let wellBeforeReturn: Duration = .seconds(10)
}
