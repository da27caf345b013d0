// SPDX-License-Identifier: Apache-2.0

// Describes for users what a crash loses under a hub's settings.
extension DurabilitySettings {
    /// What a process of a kind may lose when its node crashes, in words.
    package func crashCost(of kind: ProcessKind) -> String {
        guard store != .none || redundancy.hasSpareInstances else {
            return "all its state: the hub has no store and no replicas"
        }
        guard let policy = kinds[kind], policy.hasState else {
            return "all its state: the kind does not conform to \(store == .none ? "Replicated" : "Handover")"
        }
        let milliseconds = max(1, policy.interval.wholeNanoseconds / 1_000_000)
        let loss = policy.isSynchronous ? "no answered call" : "the changes of about \(milliseconds) ms"
        return store == .none ? "\(loss), while a replica lives" : loss
    }
}
