// SPDX-License-Identifier: Apache-2.0

/// What a stop ends when it follows from one start or instance: a failed start, a rollback, or an instance's own end.
///
/// Its writer may be cut off, while the child runs elsewhere as a successor or by another start. That instance goes on,
/// and its states stay. Epochs are given by the times of their stamps.
package struct StopScope: Equatable, Sendable {
    /// The epochs of the stopped start's instances.
    package var instances: ClosedRange<UInt64>
    /// States are erased up to this epoch, and the instances of any start end. No epoch is named before its fence is
    /// decided, because until then a lower one may have updates that it has not seen.
    package var states: UInt64

    package init(instances: ClosedRange<UInt64>, states: UInt64) {
        self.instances = instances
        self.states = states
    }

    /// Whether the start has left a state. If not, `states` repeats what the stop before it erased.
    var erases: Bool { states >= instances.lowerBound }

    /// Whether an instance goes on.
    func spares(_ epoch: Epoch, isOfOtherStart: Bool = false) -> Bool {
        epoch.stamp.time > states && (isOfOtherStart || !instances.contains(epoch.stamp.time))
    }
}

extension Stamp {
    /// The stamp of an erasure that is limited to the epochs up to this time.
    package init(erasingUpTo time: UInt64) { self.init(time: time, incarnation: Incarnation(rawValue: .max)) }

    var isLimitedErasure: Bool { self == Stamp(erasingUpTo: time) }
}
