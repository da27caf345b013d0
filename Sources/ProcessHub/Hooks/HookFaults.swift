// SPDX-License-Identifier: Apache-2.0

internal import HubCore
internal import Logging

/// Counts and logs hook failures. They have no other effect.
struct HookFaults: Sendable {
    let logger: Logger
    let meters: Meters
    private let rate = LogRate()

    func failed(_ hook: Hook, _ error: any Error) {
        meters.count(.failedHook)
        log("a hook failed", hook, ["error": "\(Escaped("\(error)".capped(bytes: Limits.shownBytes)))"])
    }

    /// The hook timed out. It is cancelled and no longer awaited.
    func overran(_ hook: Hook) {
        meters.count(.overdueHook)
        log("a hook timed out and was abandoned", hook, [:])
    }

    /// A call was dropped because an earlier call of the hook has not returned, or the queue is full.
    func skipped(_ hook: Hook) {
        meters.count(.droppedHook)
        log("dropped an event because a hook is too slow", hook, [:])
    }

    /// These calls were still waiting when the hub shut down.
    func droppedAtShutdown(_ hooks: [Hook]) {
        if hooks.isEmpty { return }
        meters.count(.droppedHook, times: hooks.count)
        let keys = Set(hooks.map(\.key)).sorted().joined(separator: ", ")
        logger.error(
            "dropped events at the shutdown, because the hooks are too slow",
            metadata: ["count": "\(hooks.count)", "keys": "\(Escaped(keys))"])
    }

    private func log(_ text: Logger.Message, _ hook: Hook, _ more: Logger.Metadata) {
        guard rate.admits(at: Clock.elapsed()) else { return }
        let metadata: Logger.Metadata = ["key": "\(Escaped(hook.key))", "hook": "\(Escaped(hook.id))"]
        logger.error(text, metadata: metadata.merging(more) { first, _ in first })
    }
}
