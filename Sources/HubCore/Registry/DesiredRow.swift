// SPDX-License-Identifier: Apache-2.0

/// One child in the ``Registry``'s table: its desired entry, and the head of the chain of its copies, which say where
/// it runs.
struct DesiredRow: Equatable, Sendable {
    /// The hybrid logical timestamp of the entry's write.
    var stamp = Stamp.zero
    var operationID = RequestID(caller: Incarnation(rawValue: 0), sequence: 0)
    var arguments = SmallBytes.none
    var firstCopy = UInt32.none
    /// An index into `extras`.
    var extra = UInt32.none
    /// The kind last seen running, or `none` if this node has only seen the child as stopped.
    var kind = KindNames.none
    /// The number of pins that keep the slot from being freed.
    var pins: UInt16 = 0
    var state = State.none
    var restart = RestartPolicy.permanent
    /// Whether the row is in the registry's `dirty` queue of changes that the hub has yet to handle.
    var isDirty = false
    /// Whether the entry is held back from peers, which also holds back later log entries.
    var isWithheld = false
    /// Whether the child may have a ``Vacancy``: its host removed its copy, and no successor is known.
    var isVacated = false
    /// Whether a peer's start of the child has arrived, and no copy since.
    var awaitsFirstCopy = false
    /// Whether the entry is waiting to be persisted.
    var isUnrecorded = false
    /// Whether the arguments have changed since this node made its instance or its standby.
    var hasNewArguments = false
    /// How much of the row peers are told of.
    var exposure = Exposure.registered

    /// What the entry says. The arrows name the possible next states.
    enum State: UInt8, Hashable, Sendable {
        /// Only copies are known. → stopped, running
        case none = 0
        /// The entry is a tombstone. → running, none
        case stopped = 1
        /// → running, stopped, none
        case running = 2
    }
}

/// The fields of a desired entry that most children leave at their defaults, kept apart so that rows stay small.
struct DesiredExtra: Equatable, Sendable {
    /// The stamp by which the entry is ordered, or zero if that is its own. An entry that changes a running child has
    /// the stamp of the original start, and a start or stop that was decided late has that of its request.
    var since = Stamp.zero
    var metadata: [String: MetadataValue] = [:]
    /// The head of the child's chain in the tag index.
    var tags = UInt32.none
    var shutdown = Limits.childShutdown
    var placedOn: [NodeName] = []
    var revision = 0
    var idle: Duration?
    var requires: [String: String] = [:]
    var cost = 1
    var past = DesiredChild.Past()
    /// At most one element.
    var history: [History] = []

    /// How the entry relates to earlier ones. Only a tombstone's scope is replicated.
    enum History: Equatable, Sendable {
        /// The entry is a tombstone that ends only the instances, and erases only the states, in this scope.
        case scope(StopScope)
        /// This node started the child after a stop, which had erased the saved states up to this time.
        case erased(UInt64)
        /// The entry is a tombstone without a scope, and has replaced another tombstone.
        case widened
    }
}

/// The digest of one desired entry. Stamps are unique, so the stamp identifies the content.
enum DesiredDigest {
    static func of(_ hash: UInt64, _ stamp: Stamp) -> UInt64 {
        Mix.finish(hash ^ Mix.finish(stamp.time ^ Mix.finish(stamp.incarnation.rawValue)))
    }
}
