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
    /// A copy of the scheduler with the `checked` edits applied, from which the call reads its own changes.
    package private(set) var preview: Scheduler?

    /// Why the call must be undone, if a function that cannot throw has failed in it.
    package var failure: HubError?

    package init() {}

    package var isEmpty: Bool { checked.isEmpty && appended.isEmpty && failure == nil }

    /// Buffers an edit. Unless it only appends, it is first tried on ``preview``, and throws if a limit refuses it.
    ///
    /// - Parameter onlyAppends: the edit cannot fail, and the call cannot read it back. It then copies nothing.
    package mutating func add(_ edit: @escaping Edit, onlyAppends: Bool, over scheduler: Scheduler) throws(HubError) {
        if onlyAppends { return appended.append(edit) }
        var next = preview.take() ?? scheduler
        next.changes = nil
        defer { preview = next }
        try edit(&next)
        checked.append(edit)
    }

    /// Makes all edits, or none if the scheduler has reached a limit since they were added.
    package mutating func apply(to scheduler: inout Scheduler) throws(HubError) {
        preview = nil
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
