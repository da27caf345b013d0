// SPDX-License-Identifier: Apache-2.0

// The admin API's response bodies for errors, nodes and processes. The server and `phub` share them, and `openapi.yaml`
// documents them. An `…Answer` is a whole body, and a `Shown…` type is the JSON form of one thing in it.

package struct FaultAnswer: Codable, Sendable {
    package var error: Fault

    package struct Fault: Codable, Sendable {
        package var code: String
        package var message: String
        /// `executed`, `notExecuted` or `unknown`.
        package var outcome: String

        package init(code: String, message: String, outcome: String) {
            self.code = code
            self.message = message
            self.outcome = outcome
        }
    }
}

package struct NodesAnswer: Codable, Sendable {
    package var nodes: [ShownNode]
    /// What the token of the request allows: `read` or `all`.
    package var access: String?
    /// The nodes that this node saw die, until they return or are dismissed.
    package var dead: [ShownDeadNode]?
}

package struct ShownNode: Codable, Hashable, Sendable {
    package var name: String
    @Nullable package var zone: String?
    /// The node's label `version`.
    @Nullable package var version: String?
    /// The node's capacity relative to the others, which decides its share of the processes.
    package var weight: Double
    /// `inService`, `draining`, `cordoned`, or `damped` while it is given no processes because it keeps leaving and
    /// rejoining.
    package var service: String
    /// The number of processes on the node, in total and by kind.
    package var processes: Int
    package var kinds: [String: Int]
    package var address: String?
    package var isSelf: Bool
    package var labels: [String: String]?
    /// Only in an overview: whether the node answered, and its health.
    package var isAnswering: Bool?
    package var health: ShownHealth?
}

package struct ProcessesAnswer: Codable, Sendable {
    package var processes: [ShownProcess]
    /// The last id, if more follow.
    @Nullable package var next: String?
    /// The number of matches across all pages.
    package var total: Int
    /// A member that did not answer, so that its entities may be missing.
    package var silent: String?
}

package struct ShownProcess: Codable, Hashable, Sendable {
    package var id: String
    package var kind: String
    package var hub: String
    /// The host, if the process is running.
    @Nullable package var node: String?
    @Nullable package var epoch: String?
    package var state: ProcessState
    /// The failure count. See ``RestartSettings``.
    package var failures: Int
    package var tags: [String]
    package var metadata: [String: JSONValue]
    package var parent: String?
    /// `true` if it has failed too often, and waits for a restart. Its state is `failing`, which 1.6 knows.
    package var hasGivenUp: Bool?
    /// The last failure, even if the process runs again. Listings leave out this and the following properties.
    package var failure: ShownFailure?
    /// Why the process may not run after a trap (a fatal error in its code), and whether that is a quarantine.
    /// Listings have the latter too.
    package var held: String?
    package var isQuarantined: Bool?
    /// What the process waits for, if it has long been unable to start or to commit.
    package var stalled: String?
    package var replicas: [ShownReplica]?
    /// The first of its children by id, and the number of all, if it has any.
    package var children: [String]?
    package var childCount: Int?
    /// The labels that its node must have, if any.
    package var requires: [String: String]?
    /// Its timers and outgoing messages. If they could not be read, `pendingFault` says why.
    package var pending: ShownPending?
    package var pendingFault: String?
    /// When the snapshot that is in the store was taken.
    package var lastSaved: String?
    /// Only for the full-access token.
    package var arguments: JSONValue?
}

package enum ProcessState: String, Codable, Hashable, Sendable, CaseIterable {
    /// Accepting calls.
    case running
    /// Not running at the moment: being started, moved or restarted.
    case waiting
    /// Not running because it failed. It will be retried, unless it has given up.
    case failing
    /// Only in the store, until a call wakes it.
    case asleep
}

/// The result of a mutating request.
package struct ChangeAnswer: Codable, Sendable {
    package var outcome = "executed"
    package var process: ShownProcess?
    /// After a restart, whether the process began again from its arguments.
    package var startsOver: Bool?
    /// For an erasure, whether the hub had anything of the process.
    package var hadData: Bool?
    /// For a backfill, which is halted instead of stopped: `false` if it had sent all its calls already.
    package var isHalted: Bool?
}

package struct DrainAnswer: Codable, Sendable {
    package var outcome = "executed"
    /// How many processes moved.
    package var moved: Int
    /// How many processes remain on this node.
    package var left: Int
    /// The first of the remaining processes, with reasons.
    package var failed: [Failure]
    /// How many processes had deferred their moves for longer than the drain could wait; `nil` from 2.0.
    package var overruled: Int?

    package struct Failure: Codable, Sendable {
        package var hub: String
        package var id: String
        package var why: String
    }
}

/// Encodes `nil` as null instead of omitting the key.
@propertyWrapper
package struct Nullable<Value: Codable & Hashable & Sendable>: Codable, Hashable, Sendable {
    package var wrappedValue: Value?

    package init(wrappedValue: Value?) { self.wrappedValue = wrappedValue }

    package init(from decoder: any Decoder) throws {
        let container = try decoder.singleValueContainer()
        wrappedValue = container.decodeNil() ? nil : try container.decode(Value.self)
    }

    package func encode(to encoder: any Encoder) throws {
        var container = encoder.singleValueContainer()
        if let wrappedValue { try container.encode(wrappedValue) } else { try container.encodeNil() }
    }
}

/// All processes that have a tag, awake or asleep.
package struct TaggedAnswer: Codable, Hashable, Sendable {
    /// `nil` if no hub has any.
    package let hub: String?
    package let ids: [String]
    /// The sleepers that may have the tag, because their stored data cannot be decoded.
    package let unreadable: [String]
}
