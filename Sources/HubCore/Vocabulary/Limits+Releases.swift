// SPDX-License-Identifier: Apache-2.0

// The bounds of what a hub does to read the data of its earlier releases.
extension Limits {
    /// The most properties that are recorded for one state type, and how deeply they may be nested.
    package static let shape = (properties: 2_000, depth: 8)
    /// How long a starting node waits for a silent member, or delays a query, to learn which properties earlier releases
    /// had (``PropertyHistory``).
    package static let historyWait: Duration = .seconds(2)
    /// How often a hub looks for new members, and how many of them it asks for their record of releases.
    package static let releaseRound = (pause: Duration.seconds(1), members: 3)
    /// How often a call is retried because its host's release lacks the method, and the pause between retries.
    package static let methodRetries = (count: 8, pause: Duration.milliseconds(50))
    /// How long a send whose method no member has may hold back the sends behind it. It outlasts a quick restart of the
    /// only node that has the method.
    package static let absentMethod: Duration = .seconds(15)
    /// How long a type's `init(from:)` may take to ask for its keys, and how much longer a second run may take before
    /// the first counts as holding a lock. Both are waited for in steps, so that a pause of the program does not count.
    package static let codingProbe = (answer: Duration.seconds(10), lock: Duration.seconds(1), steps: 100)
    /// An entity is *pinned* to a node if it moved there for a new method. After the deploy, a node unpins this many at
    /// a time.
    package static let unpinning = 64
    /// How long the first and the last attempts may take to find out whether a new kind is a renamed type.
    package static let kindCheck = Duration.seconds(1)...Duration.seconds(60)
    /// The pages, and their length, that a starting node reads to find the kinds in its store.
    package static let kindSearch = (pages: 128, length: 8)
    /// For how many processes a node remembers why it cannot decode their states.
    package static let unreadableStates = 32_768
    /// How long a caller's node caches why a process is down, and for how many processes it asks in one request.
    package static let downtimeInquiry = (lifetime: Duration.seconds(1), processes: 256)
    /// The most distinct reasons for one kind in the report of a release check, and the example ids for each.
    package static let releaseReport = (reasons: 20, examples: 3)
    /// The types that a schema describes, and how deep their generic arguments may nest. Any more are unknown.
    package static let schemaTypes = (count: 10_000, depth: 8)
    /// How often a schema makes an entity's initial state, to find the values that differ each time.
    package static let initialSamples = 16
    /// The size of a schema's file, and how deep the containers in one of its lines may be nested.
    package static let schemaFile = (bytes: 16 << 20, depth: 100)
    /// How many bytes of one type's encoded values a test cluster checks against its schema. Each value counts as at
    /// least `least`.
    package static let comparedValues = (bytes: 128 << 10, least: 512)
}
