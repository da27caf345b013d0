// SPDX-License-Identifier: Apache-2.0

/// The backups for which a member holds back its deliveries.
///
/// A backup reads a sender and its receiver at different times. They still agree if, from before the first read until
/// after the last, no attempt begins and no sender learns the result of one:
///
/// - What a receiver has was committed by its sender before the first read.
/// - What has left an outbox was committed by its receiver before the first read.
/// - What a receiver was told to forget had left the saved outbox before the first read.
///
/// So a lease that has lapsed cannot be renewed, and a member needs only its own clock.
package struct DeliveryLeases: Sendable {
    package enum Step: String, CaseIterable, Sendable { case begin, renew, end }

    private var ends: [UInt64: Instant] = [:]

    package init() {}

    /// When the last lease expires; `nil` if deliveries are free.
    package func end(after now: Instant) -> Instant? { ends.values.max().flatMap { $0 > now ? $0 : nil } }

    /// - Returns: `false` if there is no room to begin, or if the lease to renew has lapsed.
    package mutating func take(_ step: Step, of backup: UInt64, at now: Instant) -> Bool {
        ends = ends.filter { $0.value > now }
        guard ends[backup] != nil || (step == .begin && ends.count < Limits.deliveryLeases) else { return step == .end }
        ends[backup] = step == .end ? nil : now.advanced(by: Limits.deliveryLease)
        return true
    }
}
