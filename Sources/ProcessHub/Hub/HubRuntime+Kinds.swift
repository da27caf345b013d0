// SPDX-License-Identifier: Apache-2.0

internal import HubCore
internal import Logging

// Logs, when a hub begins, how durable each kind of process is.

extension HubRuntime {
    /// Logs what each kind may lose in a crash.
    func describeKinds() {
        let settings = durability.settings
        for plan in kinds.sorted().compactMap(calls.kinds.plan(of:)) where !plan.kind.isSystem {
            logger.info("in a crash, \(plan.kind) loses \(settings.crashCost(of: plan.kind))")
        }
    }
}
