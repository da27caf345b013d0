// SPDX-License-Identifier: Apache-2.0

internal import HubCore

// Exports, imports and erasures of many entities go in *steps* of a page each, so that their memory is bounded. A node
// performs the steps. The loops around them (`Bulk.swift`) run where the file is: in the same program, or in `phub`,
// which exchanges these values with the admin API.

/// The result of a step of an export, an erasure or a backfill.
package struct BulkPage: Codable, Sendable {
    /// The entities that were exported, erased or called.
    package var count = 0
    /// An export's lines, each with its line break.
    package var lines: String?
    /// The cursor of the next step; `nil` after the last.
    package var next: String?
    /// The entities for which the step has failed. A later step may name one again.
    package var failures: [BulkFailure]?
    /// The entities that a preview would erase, or whose exported states are too large to import.
    package var ids: [String]?
    package var details: BulkDetails?

    package init(count: Int = 0, next: String? = nil) {
        self.count = count
        self.next = next
    }
}

package struct BulkFailure: Codable, Sendable {
    package let id: String
    package let code: String
    package let why: String

    init(_ id: ChildID, _ error: any Error) {
        let known = error as? HubError
        self.id = id.rawValue
        code = "\(known?.code ?? .internalFault)"
        why = (known?.message ?? "\(error)").capped(bytes: Limits.refusalTextBytes)
    }
}

/// What the steps count beside their entities.
package struct BulkDetails: Codable, Sendable {
    /// The erased entities that had stopped before.
    package var stopped = 0
    /// The entities of interrupted erasures that this one has finished, and those that it leaves to their own.
    package var finished = 0
    package var unfinished = 0
    /// What exported entities have beside their states.
    package var timers = 0
    package var sends = 0
    package var activities = 0

    static func + (one: Self, other: Self) -> Self {
        BulkDetails(
            stopped: one.stopped + other.stopped, finished: one.finished + other.finished,
            unfinished: one.unfinished + other.unfinished, timers: one.timers + other.timers,
            sends: one.sends + other.sends, activities: one.activities + other.activities)
    }
}

/// The sum of the steps so far.
package struct BulkResult: Sendable {
    package private(set) var count = 0
    package private(set) var details = BulkDetails()
    package private(set) var failures: [BulkFailure] = []
    /// The first of the steps' ``BulkPage/ids``, and the number of all.
    package private(set) var ids: (first: [String], count: Int) = ([], 0)
    /// Hashes of the ids that have failed.
    private var failed: Set<UInt64> = []

    package init() {}

    package var failureCount: Int { failed.count }

    package mutating func add(_ page: BulkPage) {
        count += page.count
        details = details + (page.details ?? BulkDetails())
        ids.first += (page.ids ?? []).prefix(BulkLimits.namedFaults - ids.first.count)
        ids.count += page.ids?.count ?? 0
        for failure in page.failures ?? [] where failed.insert(XXHash64.hash(failure.id)).inserted {
            if failures.count < Limits.backfillErrors { failures.append(failure) }
        }
    }

    /// Throws if the work on any entity has failed. The error has the code of the first failure, and a line for each.
    ///
    /// - Parameter done: what has become of the others, such as "erased".
    package func check(_ done: String, outcome: Outcome) throws(HubError) {
        guard let first = failures.first else { return }
        var lines = failures.prefix(BulkLimits.namedFaults).map {
            $0.why.contains($0.id) ? $0.why : "\($0.id): \($0.why)"
        }
        if failed.count > lines.count { lines.append("and at least \(failed.count - lines.count) more") }
        let code = HubError.Code.all.first { "\($0)" == first.code } ?? .internalFault
        let text = ["\(count) \(done), but \(failed.count) left:"] + lines.map(\.escaped)
        throw HubError(code, text.joined(separator: "\n"), outcome: outcome)
    }

    /// What an export lacks, or has in vain.
    package var exportWarnings: [String] {
        let lacking = [(details.timers, "timers"), (details.sends, "sends"), (details.activities, "activities")]
            .filter { $0.0 > 0 }.map { "\($1): \($0)" }
        let more = ids.count > ids.first.count ? " and \(ids.count - ids.first.count) more" : ""
        return [
            lacking.isEmpty
                ? nil : "the export leaves out pending work, which a backup keeps; " + lacking.joined(separator: ", "),
            ids.count == 0 ? nil : "too large to import again: \(ids.first.joined(separator: ", ").escaped)\(more)",
        ].compactMap(\.self)
    }
}
