// SPDX-License-Identifier: Apache-2.0

internal import HubCore

// The reports, events and samples that nodes exchange for the dashboard and the admin API. Times are milliseconds since
// 1970. Nodes of different releases exchange these values, so a new field must be optional.

/// One node's current load and problems.
package struct NodeReport: Codable, Sendable {
    /// The CPU usage of its OS process, in cores.
    package var cores: Double
    package var memoryBytes: Int
    /// How long writes wait for the store, in seconds; `nil` without a store.
    package var storeLag: Double?
    /// Why the last write to the store failed.
    package var storeFault: String?
    /// Whether the node is on a side of a partition that may not run processes.
    package var isPartitioned: Bool
    package var dead: [DeadNode]
    /// The processes that fail most, and how many fail in all.
    package var failing: [ProcessFailure]
    package var failingCount: Int
    package var busiest: [ProcessLoad]
    package var queues: [ProcessLoad]
    package var events: [PastEvent]
    /// Some of the stalled processes. `failingCount` includes all of them.
    package var stalled: [ProcessStall]?
    /// A sentence for each new kind that is refused, because it may be a renamed type.
    package var orphans: [String]?
    /// By hub, the types of activity that the node has had work for.
    package var activities: [String: [ActivityLoad]]?
    /// Why the node has lately refused calls.
    package var overloads: [Overload]?
    /// Some of the nodes that use its store without being members of its cluster.
    package var strangers: [String]?
    package var methods: [MethodLoad]?
    package var releases: [ReleaseStart]?
    /// A few failures of each sort, and the number of those left out.
    package var failingWork: [FailingWork]?
    package var moreFailingWork: Int?
    package var gateway: [EndpointLoad]?
    package var bulkWork: [BulkWork]?
    package var badRequests: [BadRequest]?
}

/// The steps of an import, an erasure or a backfill that one node has lately performed.
package struct BulkWork: Codable, Hashable, Sendable {
    package let hub: String
    /// Such as "an import of Order".
    package let name: String
    /// The entities that are done, and those that have failed.
    package var done = 0
    package var failed = 0
    /// The end of the last step.
    package var time: Int64 = 0
    package var hasEnded = false
}

/// Background work that keeps failing, such as a timer, a call in an outbox or a job, whose errors no caller may see.
package struct FailingWork: Codable, Hashable, Sendable {
    package enum Sort: String, CaseIterable, Sendable { case state, job, timer, send, activity, list, gateway }

    package let hub: String
    /// The process's id. For a live list, it is the name of the list's kind, or the name that clients use if the list
    /// fails in a gateway.
    package let id: String
    /// The name of a ``Sort``, or of one that only a later release has.
    package let sort: String
    /// What fails, and its last error.
    package private(set) var text: String

    package init(_ sort: Sort, of id: ProcessID, _ text: String) {
        hub = id.hub.rawValue
        self.id = id.child.rawValue
        self.sort = sort.rawValue
        self.text = text.capped(bytes: ObservationLimits.errorBytes)
    }

    package func with(text: String) -> FailingWork {
        var work = self
        work.text = text
        return work
    }

    /// Selects what to show: one entry for each process and sort, and only a few of each sort, so that many failures of
    /// one sort cannot hide the others.
    package static func shown(_ all: [FailingWork]) -> (shown: [FailingWork], more: Int) {
        var seen: Set<[String]> = []
        let distinct = all.filter { seen.insert([$0.hub, $0.id, $0.sort]).inserted }
        let sorts: [String: [FailingWork]] = Dictionary(grouping: distinct, by: \.sort)
        var shown: [FailingWork] = []
        for (_, work) in sorts.sorted(by: { $0.key < $1.key }) {
            let sorted = work.sorted { $0.id < $1.id }
            shown += sorted.prefix(ObservationLimits.failingOfSort)
        }
        return (shown, distinct.count - shown.count)
    }
}

/// One reason for which a node refuses calls.
package struct Overload: Codable, Hashable, Sendable {
    enum Limit: String, CaseIterable { case processor, database, process }

    /// The name of a limit.
    package var limit: String
    /// The same in plain words.
    package var text: String

    init(_ limit: Limit, _ process: ProcessID?) {
        self.limit = limit.rawValue
        switch limit {
        case .processor: text = "its processor is the limit"
        case .database: text = "the database is the limit"
        case .process: text = "one process is the limit: \(process?.description ?? "")"
        }
    }
}

/// A process that has long been unable to start or to commit.
package struct ProcessStall: Codable, Hashable, Sendable {
    package var hub: String
    package var id: String
    package var node: String
    /// A ``Stall/Work``.
    package var work: String
    package var seconds: Int
    package var awaited: String

    package var text: String {
        switch Stall.Work(rawValue: work) {
        case .move: "It has deferred its move from \(node) for \(seconds) s, which waits for \(awaited)."
        case .transaction: "It has been in a transaction on \(node) for \(seconds) s, which waits for \(awaited)."
        case .failedAttempt:
            "A transaction gave up waiting for \(awaited) on \(node), \(seconds) s ago. Its caller may repeat it."
        default: "It has been unable to \(work) on \(node) for \(seconds) s: it waits for \(awaited)."
        }
    }
}

/// A member that was declared dead and has not returned.
package struct DeadNode: Codable, Hashable, Sendable {
    package var name: String
    package var incarnation: String
    package var time: Int64
    package var why: String
}

/// The last failure of a process.
package struct ProcessFailure: Codable, Hashable, Sendable {
    package var hub: String
    package var id: String
    package var node: String
    package var error: String
    package var time: Int64
    /// The failure count. See ``RestartSettings``.
    package var count: Int
    /// When the next instance starts, if the process waits for that.
    package var retry: Int64?
}

/// How busy a process is.
package struct ProcessLoad: Codable, Hashable, Sendable {
    package var hub: String
    package var id: String
    package var kind: String
    package var node: String
    package var callsPerSecond: Double
    /// The seconds that its methods run, or its `run()` computes, in each second.
    package var busy: Double
    /// The calls that wait for their turn.
    package var waiting: Int

    /// Ranks processes with many calls and those with slow ones together: a millisecond weighs as much as a call.
    package var weight: Double { callsPerSecond + busy * 1_000 }
}

/// The statistics of one type of activity on one node.
package struct ActivityLoad: Codable, Hashable, Sendable {
    package let name: String
    package let limit: Int
    package var running = 0
    /// The processes that wait for permission to start an attempt.
    package var waiting = 0
    /// The attempts that have failed since the last one that answered.
    package var failuresInARow = 0
    package var lastError: String?
    /// The attempts that have answered, with a value or a registered error, and those that have not.
    package var succeeded = 0
    package var failed = 0
    /// When an attempt has last answered, and last failed.
    package var lastAnswer: Int64?
    package var lastFailure: Int64?
    /// The attempts that have thrown ``RetryLater``.
    package var postponed: Int?
    /// The attempts that have ended in the last five minutes, and their seconds.
    package var timed: Int?
    package var mean: Double?
    package var p99: Double?
}

/// Something that happened to a node, to a process, or to several processes in a row.
package struct PastEvent: Codable, Hashable, Sendable {
    package enum Sort: String, Sendable, CaseIterable {
        case joined, left, died, partitioned, reunited, deployed
        case started, restarted, recovered, moved, notMoved, ended, failed, trapped, quarantined, duplicated, edited
        case gaveUp
    }

    /// The name of a ``Sort``, or of one that only a later release has.
    package var sort: String
    package var time: Int64
    package var node: String
    package var hub: String?
    /// The process, or the last of several.
    package var id: String?
    package var count = 1
    /// An error, a cause, the target of a move, a release, or the name of an editor's token.
    package var detail: String?
    /// Set if several nodes report the event. It is the same on each, so that duplicates can be removed.
    package var key: String?
}

/// The measurements of one node for one sampling interval, or *step*.
package struct NodeSample: Codable, Hashable, Sendable {
    package struct Kind: Codable, Hashable, Sendable {
        package var kind: String
        package var calls: Int
        package var errors: Int
        /// The mean and the 99th percentile of the time in methods, in seconds; `nil` if no timed call ended.
        package var mean: Double?
        package var p99: Double?
    }

    package var node: String
    /// The end of the step, and its length.
    package var time: Int64
    package var seconds: Double
    package var cores: Double
    package var memoryBytes: Int
    /// The processes that moved away, or were taken over from a lost node.
    package var moves: Int
    package var storeLag: Double?
    package var kinds: [Kind]
}

/// What one node knows of the past of one process.
package struct ProcessPast: Codable, Sendable {
    package var failure: ProcessFailure?
    package var events: [PastEvent]
    package var stall: ProcessStall?
}

/// The result of draining a member.
package struct DrainSummary: Codable, Sendable {
    package struct Failure: Codable, Sendable {
        package var hub: String
        package var id: String
        package var why: String
    }

    package var moved: Int
    package var left: Int
    /// The first of the processes that are left.
    package var failed: [Failure]
    /// How many deferrals have ended early; `nil` from a member that runs 2.0.
    package var overruled: Int?
}
