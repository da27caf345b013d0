// SPDX-License-Identifier: Apache-2.0

/// Buffers the timers, sends and events that a call adds to its process, until the call has succeeded.
///
/// The ``Scheduler`` goes on meanwhile, for example as earlier sends are delivered. Nothing in a draft is delivered,
/// saved or shown to readers, so dropping the draft rolls it back.
package struct SchedulerDraft: Sendable {
    package typealias Edit = @Sendable (inout Scheduler) throws(HubError) -> Void

    /// The edits that add timers and sends, which a limit may refuse.
    private var checked: [Edit] = []
    /// The edits that add events or journal entries, which cannot fail.
    private var appended: [Edit] = []
    /// A scheduler with the `checked` edits applied. It began empty, because a change to a copy would copy all timers or
    /// sends. It becomes a copy (`isPreview`) only near a limit, or if the call reads its own changes.
    private var trial: Scheduler?
    private var isPreview = false

    /// The watches that `appended` makes, and with `nil` those that it ends.
    package var watches: [ChildID: SavedWatch?] = [:]
    /// Why the call must be undone, if a function that cannot throw has failed in it.
    package var failure: HubError?

    package init() {}

    package var isEmpty: Bool { checked.isEmpty && appended.isEmpty && failure == nil }

    /// Buffers an edit. Unless it only appends, it is tried first, and throws if a limit refuses it.
    ///
    /// - Parameter onlyAppends: the edit cannot fail, and the call cannot read it back. It then copies nothing.
    package mutating func add(_ edit: @escaping Edit, onlyAppends: Bool, over scheduler: Scheduler) throws(HubError) {
        if onlyAppends { return appended.append(edit) }
        if !isPreview {
            var alone = trial.take() ?? scheduler.emptied
            if (try? edit(&alone)) != nil, scheduler.hasRoom(forAllOf: alone) {
                trial = alone
                return checked.append(edit)
            }
        }
        var next = takePreview(over: scheduler)
        defer { trial = next }
        try edit(&next)
        checked.append(edit)
    }

    /// The system state with the edits that the call can read back.
    package mutating func preview(over scheduler: Scheduler) -> SystemState {
        if checked.isEmpty { return scheduler.state }
        let preview = takePreview(over: scheduler)
        trial = preview
        return preview.state
    }

    private mutating func takePreview(over scheduler: Scheduler) -> Scheduler {
        if exchange(&isPreview, with: true), let preview = trial.take() { return preview }
        var preview = scheduler
        preview.changes = nil
        // An edit that fails now makes `apply` fail too.
        for edit in checked { try? edit(&preview) }
        return preview
    }

    /// Makes all edits, or none if the scheduler has reached a limit since they were added.
    package mutating func apply(to scheduler: inout Scheduler) throws(HubError) {
        (trial, isPreview) = (nil, false)
        if let failure { throw failure }
        let before = checked.count > 1 ? scheduler : nil
        do throws(HubError) {
            for edit in checked { try edit(&scheduler) }
        } catch {
            if let before { scheduler = before }
            throw error
        }
        for edit in appended { try edit(&scheduler) }
    }
}
