// SPDX-License-Identifier: Apache-2.0

internal import HubCore
internal import HubWire

/// A request from one member to another outside the state machines, or the answer to it. Listings, queries, backups,
/// restores and deploys use it. Every request is idempotent.
///
/// It is a topic and a list of ``StoredState`` values. For topics that are not about states, those values are only
/// rows, whose contents `InquiryPayloads.swift` defines.
struct StoreInquiry: Sendable {
    /// The raw values go over the wire, so they never change.
    enum Topic: UInt8 {
        /// The next page of the member's store, after the given id if there is one.
        case page
        /// Like `page`, but only the *heads*: the states' metadata without their bytes.
        case heads
        /// The heads and tombstones of the given ids.
        case find
        /// The current, in-memory state of a process that runs on the member.
        case live
        case save
        /// Write to the store that these processes should run, without starting them yet.
        case desire
        /// Note in the store that the hub has processes that may sleep, and so exist only in the store.
        case sleepers
        /// Which of these kinds the member knows. See ``KindQuestion``.
        case kinds
        /// Start the processes that a restore has written with `desire`.
        case recall
        /// Let these restored, sleeping processes wake again. A restore has saved their states without the times at
        /// which they are next due, and the given heads have those times.
        case release
        /// Begin, renew or end a backup's pause of sends. See ``PauseRequest``.
        case lease
        /// Adopt and store this ``RestoreStatus``, if there is one. The answer is the member's own.
        case restoreStatus
        /// Drop the sends of these stopped processes; without ids, of all.
        case discard
        /// Keep these processes as they are now, for the running backups. See ``PinRequest``.
        case pin
        /// All members have pinned this process, so it may now hand its undelivered sends to its outbox drainer.
        case free
        /// The properties that the entities' states have had in the releases that the member knows of.
        case shapes = 32
        /// The entities of a kind in the member's registry. See ``EntitiesQuestion``.
        case entities = 40
        case manifest = 44
        /// Discard the states of these processes that were set aside, and their histories in a directory.
        case discardAside = 48
        /// The member's jobs. See ``DeclaredJob``.
        case jobs = 72
        /// How long the member keeps the history of each kind. See ``HistoryRetention``.
        case historyTimes
        /// The member's backfills. See ``DeclaredJob``.
        case backfills = 78
        /// A page of the children with a tag. See ``TagQuestion``.
        case tagged = 84
        /// What the member's registry says about these children and a tag. See ``TagCensus/Entry``.
        case tagEntries
        /// A page of the ids whose states have changed in the member's directory.
        case changes = 88
        /// The whole states of the given ids.
        case states
        /// The successful answer to any request. Its rows depend on the request's topic.
        case answer = 128
        /// The request has failed. The value of the only row is the reason.
        case failure
    }

    /// The reason that every release gives for a topic that it lacks.
    static let unknownTopic = "its release does not know the request"

    let topic: Topic
    var states: [StoredState] = []

    init(_ topic: Topic, _ states: [StoredState] = []) {
        self.topic = topic
        self.states = states
    }

    init(_ topic: Topic, about children: some Sequence<ChildID>) {
        self.init(topic, children.map { StoredState(child: $0, version: []) })
    }

    init(failure why: String) { self.init(.failure, [StoredState(child: "why", version: [], value: Array(why.utf8))]) }

    /// Decodes a message. Returns `nil` if it is malformed, or has a topic that only a later release knows.
    init?(_ bytes: [UInt8]) {
        guard let topic = bytes.first.flatMap(Topic.init),
            let states = try? StoredForm.states(in: Array(bytes.dropFirst()))
        else { return nil }
        self.init(topic, states)
    }

    static func isAnswer(_ bytes: [UInt8]) -> Bool { bytes.first ?? 0 >= Topic.answer.rawValue }

    func bytes() throws(WireFault) -> [UInt8] {
        var writer = ByteWriter()
        writer.u8(topic.rawValue)
        try writer.storedStates(states)
        return writer.bytes
    }
}

extension StoredState {
    /// Encodes a snapshot of a process's state. An erased state becomes a tombstone, whose value is empty.
    init(_ child: ChildID, _ copy: FoundCopy) throws(WireFault) {
        let value = copy.isErased ? [] : try StoredForm.bytes(of: copy, at: Clock.wallMilliseconds())
        self.init(child: child, version: copy.version, value: value)
    }

    /// A placeholder for a record that cannot be decoded. Its value is invalid too, so the receiver treats it alike.
    init(undecodable child: ChildID, version: [UInt8]) { self.init(child: child, version: version, value: [.max]) }

    /// Decodes the snapshot of a process's state that this value holds.
    func copy() throws(WireFault) -> FoundCopy? {
        try StoredForm.copy(from: value, version: version, at: Clock.wallMilliseconds())
    }
}
