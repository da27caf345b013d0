// SPDX-License-Identifier: Apache-2.0

internal import HubCore
internal import HubWire
internal import Synchronization

/// The runtime's bookkeeping for one entity, mainly what is needed to roll back its running call.
///
/// An entity is *blank* if no call has ever changed it. The cell's lock may be taken while the lock of the system state
/// is held.
final class EntityCell: Sendable {
    /// The running call, together with its call-backs: what to restore if it fails, and what to commit if it returns.
    final class OpenCall: @unchecked Sendable {  // Used under the cell's lock, until the cell has given it up.
        /// The state to roll back to.
        enum Before {
            case state(any Sendable)
            /// The last snapshot of a journal, and the changes since.
            case journal(HandedState, [SystemStateChange])
        }

        var before: Before
        /// The stored properties that this release lacks, as they were before the call, if the call has changed them.
        var unknownBefore: UnknownProperties?
        /// The call's uncommitted changes to the system state.
        var draft = SchedulerDraft()
        var hasRecorded = false
        var stops = false
        /// A transaction stores the entity, so it no longer counts as blank.
        var hasRow = false
        /// With `hasRow`, the entity's state if no call has changed it.
        var unchanged: (any Sendable)?
        var callBacks = 0
        /// The idempotency keys and sends of its call-backs. Their stored answers are revoked if the call is rolled
        /// back.
        var keys: [Once] = []
        /// Opens when the call-backs have ended.
        var quiet: Latch?
        /// For the entity's history: the methods that were called, and the writer to adopt if the call's transaction
        /// commits.
        var calls: [PastCall] = []
        var committedHistory: HistoryCell?

        init(_ before: Before) { self.before = before }

        func commit(to systemState: inout SystemStateCell.State) throws(HubError) {
            if systemState.isClosed { throw HubError(.processStopped, "the instance has ended", outcome: .notExecuted) }
            guard case .journal = before, let journal = systemState.writer.journal else {
                return try draft.apply(to: &systemState.scheduler)
            }
            // Release the reference to the changes, which would otherwise force a copy-on-write in the scheduler.
            before = .journal(journal, [])
            do throws(HubError) {
                try draft.apply(to: &systemState.scheduler)
            } catch {
                before = .journal(journal, systemState.scheduler.changes ?? [])
                throw error
            }
        }
    }

    struct State {
        /// The state that the initializer made.
        var fresh: (any Sendable)?
        /// The state after the last call or recorded change, and the bytes that `state` had in the actor then.
        var settled: (any Sendable)?
        var settledMemory: [UInt8] = []
        /// The timer of the next look for a change between calls, and the time from the last call to the last look.
        var nextLook: TimerID?
        var watchedTime = Duration.zero
        var lastCall = Instant.zero
        /// A change between calls was undone, and no call has failed for it yet.
        var hasUnreportedUndo = false
        /// A `LastEncoding` of its state, if that is large or has not changed since it was loaded.
        var lastEncoding: (any Sendable)?
        var unknown = UnknownProperties()
        /// No snapshot has found a change, in the whole life of the entity.
        var isUntouched = true
        /// The initial state, if no call has changed it and the entity is saved only for the library's sake, as for the
        /// idempotency key of a refused call.
        var unchanged: (any Sendable)?
        /// Whether the entity may count as blank. It may in a hub with a store if its id is enough to start it, and in
        /// a hub without a store if it has queryable fields.
        var mayBeBlank = false
        var call: OpenCall?
    }

    let state = Mutex(State())
    let kind: KindPlan
    let hasObjects: Bool
    let stateOffset: Int?
    let hasReads: Bool
    /// Whether the state may be unsaved although no method that writes has run. The next turn then counts as a change.
    let needsSave = Atomic(false)
    /// `nil` unless the kind tracks presence.
    let presence: PresenceCell?
    /// `nil` unless the kind keeps a history.
    let history: HistoryCell?
    let secrets: SecretProperties

    init(_ kind: KindPlan) {
        self.kind = kind
        hasObjects = kind.entity?.hasObjects == true
        stateOffset = kind.entity?.stateOffset
        hasReads = kind.handover?.saving.reads.isEmpty == false
        secrets = kind.entity?.secrets ?? SecretProperties()
        presence = kind.tracksPresence ? PresenceCell() : nil
        history = kind.entity?.history == nil ? nil : HistoryCell()
    }

    /// Records for the history that a method begins in the open call.
    func note(call method: MethodName) {
        guard history != nil, case let call = PastCall(method.rawValue, by: .current) else { return }
        state.withLock { $0.call?.calls.append(call) }
    }

    /// Counts the end of a call-back, and wakes the outer call if that waits for the last one.
    func callBackEnded() {
        state.withLock { state -> Latch? in
            guard let call = state.call else { return nil }
            call.callBacks -= 1
            return call.callBacks == 0 ? call.quiet.take() : nil
        }?.open()
    }

    /// A latch that opens when no call-back runs; `nil` if none runs now.
    func callBacksUnderWay() -> Latch? {
        state.withLock { state in
            guard let call = state.call, call.callBacks > 0 else { return nil }
            call.quiet = Latch()
            return call.quiet
        }
    }
}
