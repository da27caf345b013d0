// SPDX-License-Identifier: Apache-2.0

/// What a stop ends when it follows from one start or instance: a failed start, a rollback, or an instance's own end.
///
/// Its writer may be cut off, while the child runs elsewhere as a successor or by another start. That instance goes on,
/// and its states stay. Both limits are stamp times.
package struct StopScope: Equatable, Sendable {
    /// The instances of the stopped start end up to this epoch. It is never 0.
    package var instances: UInt64
    /// States are erased up to this epoch, and the instances of any start end. No epoch is named before its fence is
    /// decided, because until then a lower one may have updates that it has not seen.
    package var states: UInt64

    package init(instances: UInt64, states: UInt64) {
        self.instances = instances
        self.states = states
    }

    /// Whether the start is taken back, with all its instances.
    var takesBack: Bool { instances == .max }

    /// Whether an instance goes on.
    ///
    /// - Parameters:
    ///   - since: the stamp of the stopped start.
    ///   - isOfOtherStart: whether the instance is known to be of another one.
    func spares(_ epoch: Epoch, since: Stamp, isOfOtherStart: Bool = false) -> Bool {
        epoch.stamp.time > states && (isOfOtherStart || epoch.stamp < since || epoch.stamp.time > instances)
    }
}
