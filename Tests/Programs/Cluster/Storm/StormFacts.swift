// SPDX-License-Identifier: Apache-2.0

// The messages between `cluster-program storm`, a chaos test, and the nodes that it launches as subprocesses. `number` matches
// a report to its command.

/// A command from the parent to a storm node, sent as one line of JSON.
enum StormFact: Codable, Hashable, Sendable {
    case start(number: Int, ids: [String])
    case stop(number: Int, ids: [String])
    /// Crash these children, wherever they run.
    case crash(ids: [String])
    /// Report the registry, and which of these children and of the registered ones run locally.
    case survey(number: Int, ids: [String])
}

/// A report from a node to the parent, sent as one line of JSON.
enum StormNews: Codable, Hashable, Sendable {
    case listening(address: String)
    /// The node's list of members has changed; these are the ones that run the hub.
    case sees([String])
    case answered(number: Int, [StormAnswer])
    case surveyed(number: Int, StormSurvey)
    case failed(String)
}

struct StormAnswer: Codable, Hashable, Sendable {
    enum Outcome: Codable, Hashable, Sendable {
        /// The change succeeded and is held by this many nodes.
        case done(holders: Int)
        /// It did not happen, and will not.
        case notDone
        case unknown
    }

    let id: String
    let outcome: Outcome
}

/// One node's registry and local instances.
struct StormSurvey: Codable, Hashable, Sendable {
    /// The host of each child; empty if it is not running.
    let known: [String: String]
    /// The children that actually run in this process.
    let here: [String]
}
