// SPDX-License-Identifier: Apache-2.0

package import HubCore
internal import HubWire

/// A paged query of history entries, for one entity or for all that one release changed in a kind.
///
/// `HistoryForm.swift` explains segments.
package struct HistorySearch: Sendable {
    package enum Scope: Sendable {
        case entity(ChildID)
        /// All entities of a kind. The search must also set `release`.
        case kind(ProcessKind)
    }

    package static let limits = 1...HistoryLimits.page.most

    package let scope: Scope
    /// Only the entries written by this release.
    package var release: String?
    /// Only the entries with a call of this method.
    package var method: String?
    /// Only the entries that change this property. The caller of `run` applies this filter.
    package var property: String?
    /// Whether a revert, which selects its entries with this search, also undoes changes made in transactions.
    package var isForced = false
    package var cursor: String?
    package var limit = HistoryLimits.page.standard

    package init(_ scope: Scope) { self.scope = scope }

    var kind: ProcessKind? {
        switch scope {
        case .entity(let child): child.entityName?.kind
        case .kind(let kind): kind
        }
    }

    static func cursor(after time: UInt64, in segment: SegmentID) -> String {
        "\(segment.start)-\(time)-\(segment.child.rawValue)"
    }

    /// Parses the cursor into the segment and the time of the previous page's last entry.
    func position() throws(HubError) -> (segment: SegmentID, time: UInt64)? {
        guard let cursor else { return nil }
        let parts = cursor.utf8.split(separator: UInt8(ascii: "-"), maxSplits: 2)
            .map { String(decoding: $0, as: UTF8.self) }
        if parts.count == 3, let start = UInt64(parts[0]), start < .max, let time = UInt64(parts[1]) {
            let child = ChildID(parts[2])
            let fits = if case .entity(let own) = scope { child == own } else { child.entityName?.kind == kind }
            if fits { return (SegmentID(child, start: start), time) }
        }
        throw HubError(.invalidConfiguration, "the cursor is not one of this history", outcome: .notExecuted)
    }

    /// Passes matching entries to `take` until the page is full or its time is up. `take` returns whether it kept the
    /// entry.
    ///
    /// - Returns: the cursor of the next page; `nil` after the last page.
    func run(in runtime: HubRuntime, _ take: (PastStep) async -> Bool) async throws(HubError) -> String? {
        guard Self.limits.contains(limit) else {
            let why = "the limit of a page must be 1 to \(HistoryLimits.page.most)"
            throw HubError(.invalidConfiguration, why, outcome: .notExecuted)
        }
        let position = try position()
        let entry = position.map { $0.segment.entry(at: $0.time) }
        let end = Clock.elapsed().advanced(by: HistoryLimits.pageTime)
        var taken = (count: 0, bytes: 0)
        // `last` is the cursor of the last entry examined. `next` is set to it once the page is full.
        var last: String?
        var next: String?
        // Passes one entry to `take` if it matches, and returns whether to go on to older entries.
        func offer(_ step: PastStep) async -> Bool {
            let change = step.change
            guard change.time >= runtime.histories.beginning(of: step.child) else { return false }
            if taken.count >= limit || taken.bytes >= HistoryLimits.page.bytes || Clock.elapsed() > end { next = last }
            guard next == nil else { return false }
            last = Self.cursor(after: change.time, in: SegmentID(step.child, start: change.segment))
            if release == nil || release == change.release, change.hasCall(of: method), await take(step) {
                taken = (taken.count + 1, taken.bytes + step.byteCount)
            }
            return true
        }
        try await runtime.histories.read { history in
            switch scope {
            case .entity(let child):
                try child.validate()
                try await history.walk(child, after: entry, offer)
            case .kind(let kind):
                let release = release ?? ""
                // Segments are walked newest first, so start just above the cursor's segment to resume inside it.
                let newer = position.map { SegmentID($0.segment.child, start: $0.segment.start + 1).base(in: release) }
                try await history.walk(release: release, of: kind, after: newer) { base in
                    try await history.walk(
                        base.id.child, after: base.id == position?.segment ? entry : nil, in: base, offer)
                    return next == nil
                }
            }
        }
        return next
    }
}
