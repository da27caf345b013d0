// SPDX-License-Identifier: Apache-2.0

internal import HubCore
internal import HubWire

// Undoes what a bad release of the application did to one property of a kind's entities. For each entity, `Reversal`
// reads the history and decides which value to put back, and an ordinary edit applies it. `HistoryForm.swift` explains
// segments and their bases.

package struct RevertedEntity: Codable, Sendable {
    package let id: String
    package var difference: StateDifference?
    package var skipped: String?
    package var failed: String?
}

extension Hub {
    /// Resets `search.property` to its value before `search.release`, for one page of a kind's entities.
    ///
    /// It is safe to repeat, because it skips entities that an edit has already repaired.
    package func revert(_ search: HistorySearch, isPreview: Bool) async throws(HubError) -> (
        entities: [RevertedEntity], next: String?
    ) {
        guard let kind = search.kind, let release = search.release, let reader = runtime.pastStateReader(of: kind)
        else {
            throw HubError(
                .invalidConfiguration, "a revert needs a kind of entity and a release", outcome: .notExecuted)
        }
        guard !reader.secrets.overlap(search.property ?? "") else {
            let why = "that property is secret or contains a secret, so the history lacks its earlier value"
            throw HubError(.invalidConfiguration, why, outcome: .notExecuted)
        }
        let position = try search.position()
        return try await runtime.histories.read { history in
            // For each entity of this page, the oldest segment that the release has written.
            var firsts: [SegmentID] = []
            var next: String?
            var bytes = 0
            try await history.walk(release: release, of: kind, after: position?.segment.base(in: release)) { base in
                if firsts.last?.child == base.id.child {
                    firsts[firsts.count - 1] = base.id
                } else if firsts.count == HistoryLimits.reverts.count || bytes >= HistoryLimits.reverts.bytes {
                    next = firsts.last.map { HistorySearch.cursor(after: 0, in: $0) }
                } else {
                    firsts.append(base.id)
                    bytes += base.state.bytes.count
                }
                return next == nil
            }
            let entities = await firsts.concurrentMap { first -> RevertedEntity? in
                do {
                    let verdict = try await Self.verdict(on: search, since: first, in: history, reader)
                    return try await self.follow(verdict, for: first.child, search, isPreview: isPreview)
                } catch let error as HubError where error.code == .stale {
                    return RevertedEntity(id: first.child.rawValue, skipped: PropertyReversal.changedAgain)
                } catch {
                    return RevertedEntity(id: first.child.rawValue, failed: "\(error)")
                }
            }.compactMap(\.self)
            return (entities.sorted { $0.id < $1.id }, next)
        }
    }

    private typealias PropertyReversal = Reversal<PropertyValue>

    /// A property's value in one state of a history.
    private struct PropertyValue: Equatable {
        let json: StateJSON?
        /// The value as it is stored, if that has properties which the running release lacks.
        var withUnknown: StateJSON?
        /// `nil` if the running release cannot decode the state.
        var state: StoredPastState?

        init(at path: String, in past: PastState, _ stored: StoredPastState?) {
            json = (stored?.json ?? past.plainJSON)?[path]
            state = stored
            guard let stored, stored.hasUnknownProperties, case let whole = stored.value(path, true) else { return }
            if whole != stored.value(path, false) { withUnknown = StateJSON(stored: whole) }
        }

        static func == (one: Self, other: Self) -> Bool {
            one.json == other.json && one.withUnknown == other.withUnknown
        }
    }

    /// Reads an entity's history from its newest entry back to the segment `first`, and decides whether to revert it.
    private static func verdict(
        on search: HistorySearch, since first: SegmentID, in history: StoredHistory, _ reader: any PastStateReader
    ) async throws -> PropertyReversal.Verdict {
        var reversal = PropertyReversal(
            release: search.release ?? "", method: search.method, splitsTransactions: search.isForced)
        let path = search.property ?? ""
        // Caches the last conversion. Entries come newest first, so one's `before` is the next one's `after`.
        var known: (state: PastState, value: PropertyValue)?
        func value(in state: PastState?) async -> PropertyValue? {
            guard let state else { return nil }
            if state != known?.state {
                known = (state, PropertyValue(at: path, in: state, await reader.stored(state, of: first.child)))
            }
            return known?.value
        }
        try await history.walk(first.child) { step in
            guard step.change.segment >= first.start else { return false }
            // The history lacks the values of a secret, also of one that only the other release has.
            let hasSecret = SecretProperties(step.change.calls.compactMap(\.secret)).overlap(path)
            if !hasSecret, let after = await value(in: step.after), let before = await value(in: step.before) {
                reversal.read(step, values: (before, after))
            } else {
                reversal.read(step, values: nil)
            }
            return true
        }
        return reversal.verdict
    }

    /// Carries out a verdict, or only describes it in a preview. Returns `nil` if the release did not change the
    /// property.
    private func follow(
        _ verdict: PropertyReversal.Verdict, for child: ChildID, _ search: HistorySearch, isPreview: Bool
    ) async throws -> RevertedEntity? {
        let path = search.property ?? ""
        switch verdict {
        case .untouched: return nil
        case .skip(let why): return RevertedEntity(id: child.rawValue, skipped: why)
        case .revert(let current, let original):
            var change = StateEdit(changing: path, from: current.json, to: original.json)
            var shown = (old: current.json, new: original.json)
            if current.withUnknown != nil || original.withUnknown != nil {
                guard let now = current.state, let before = original.state else {
                    throw StateJSON.fault("this release cannot decode its states: ask a node of another")
                }
                let value = before.value(path, true)
                shown = (StateJSON(stored: now.value(path, true)), StateJSON(stored: value))
                change = StateEdit(
                    .init(path: path, stateVersion: now.version, expected: shown.old?.text ?? "", value: value?.encoded)
                )
            }
            if isPreview {
                return RevertedEntity(
                    id: child.rawValue, difference: StateDifference(from: shown.old, to: shown.new, at: path))
            }
            let done = try await edit(child, of: search.kind ?? "", change)
            return RevertedEntity(id: child.rawValue, difference: done.difference)
        }
    }
}
