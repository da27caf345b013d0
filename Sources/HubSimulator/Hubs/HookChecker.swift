// SPDX-License-Identifier: Apache-2.0

internal import HubCore

/// Checks that a hub's lifecycle hooks report each activation's start and, unless its node dies, its end, once and in
/// order (S13).
///
/// S13 and S3 name rules in `PROMISES.md`. `hub.places` has the instances that have not ended, and `hub.open` those
/// that take calls.
struct HookChecker {
    /// Each child's activation that was reported as started but not as ended.
    private(set) var active: [ChildID: Epoch] = [:]
    private var reported: Set<InstanceID> = []
    /// Children dropped because a collected tombstone covers them.
    private(set) var dropped: Set<ChildID> = []

    mutating func note(_ note: HubNote, _ hub: HostedHub) {
        switch note {
        case .activated(let instance, let activation, let cause):
            hub.world.coverage.reach(.cause(cause))
            guard reported.insert(instance).inserted else {
                return hub.complain(.hooks, "\(instance.child) under \(instance.epoch) is activated twice (S13)")
            }
            if let old = active.updateValue(instance.epoch, forKey: instance.child) {
                hub.complain(
                    .hooks, "\(instance.child) is activated again, and \(old) is not over (S13)")
            }
            if activation == .handedOver, cause != .move {
                hub.complain(.hooks, "\(instance.child) is handed over without a move (S3)")
            }
        case .deactivated(let instance, _):
            guard active[instance.child] == instance.epoch else {
                return hub.complain(
                    .hooks, "\(instance.child) under \(instance.epoch) is over, and was not active (S13)")
            }
            active[instance.child] = nil
        case .droppedAsStopped(let child): dropped.insert(child)
        case .informed, .keepsFailing, .gaveUp, .conflictResolved, .refusedStamp, .childMoved, .moveFailed,
            .memberChanged,
            .locked, .redistributed, .quorumChanged, .sizeChanged, .searched, .loadSeen, .undeclared, .traps, .erased,
            .signalled, .unregisteredExpected, .hashRangesUnanswered, .wakeRefused, .saving, .fitness, .votes,
            .moveDeferred, .stateDropped, .failingKind, .watchEnded, .moveIsDue, .deferralOverruled:
            break
        }
    }

    /// In a quiet period, checks that the hook reports match the running instances.
    func check(_ hub: HostedHub) {
        for (child, epoch) in active where hub.places[InstanceID(child: child, epoch: epoch)] == nil {
            return hub.complain(.hooks, "\(child) under \(epoch) is active for hooks, and does not run (S13)")
        }
        for (child, number) in hub.open where hub.instances[number]?.id.epoch != active[child] {
            return hub.complain(.hooks, "\(child) runs and hooks were not told (S13)")
        }
    }
}
