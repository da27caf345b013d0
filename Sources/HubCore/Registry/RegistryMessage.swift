// SPDX-License-Identifier: Apache-2.0

/// A message that synchronizes the registries of two nodes. All are idempotent, because they may be lost, duplicated,
/// delayed or reordered.
///
/// ``Registry`` explains copies, exchanges (here called rounds) and the horizon. Each change of a slice has a sequence
/// number, and a resync transfers the whole slice.
package struct RegistryMessage: Equatable, Sendable {
    /// The start time that identifies the sender's run of the hub. Messages to or from an earlier run are ignored.
    package var birth: Stamp
    package var body: Body

    package init(birth: Stamp, body: Body) {
        self.birth = birth
        self.body = body
    }

    /// Large cases are `indirect`, because messages are copied often.
    package enum Body: Equatable, Sendable {
        /// Desired entries and copies that changed.
        indirect case delta(Delta)
        case received(Receipt)
        /// Starts an exchange with the sender's summary.
        case compare(Summary)
        /// The reply to `compare`: the responder's summary, and its bucket digests if the total digests differ.
        case compared(Summary, buckets: [BucketDigest])
        case keys(BucketKeys)
        /// The reply to `keys`: the entries that the initiator lacks, should send and should drop.
        indirect case differences(BucketDifferences)
        /// The entries requested in `differences`.
        case desiredEntries([DesiredChild])
        /// The exchange with this number has compared everything and is done.
        case completed(round: UInt64, horizon: Stamp)
        /// Requests a slice from this number on.
        case sliceWanted(HubBoot, from: UInt64)
        /// The sender cannot reach this member, and asks the receiver to relay its changes through an exchange.
        case relayAsked(NodeName)
        /// A message that only a newer version knows; it is dropped.
        case unknown(UInt8)
    }
}

extension RegistryMessage {
    /// The number of rows that the receiver must process, at least 1.
    package var rows: Int {
        switch body {
        case .delta(let delta): 1 + delta.desiredEntries.count + (delta.slice?.rows.count ?? 0) + delta.loose.count
        case .received(let receipt): 1 + receipt.covered.count
        case .compare(let summary): 1 + summary.slices.count
        case .compared(let summary, let buckets): 1 + summary.slices.count + buckets.count / 64
        case .keys(let keys): keys.buckets.reduce(1) { $0 + 1 + $1.keys.count }
        case .differences(let differences):
            1 + differences.desiredEntries.count + differences.wanted.count + differences.covered.count
        case .desiredEntries(let desiredEntries): 1 + desiredEntries.count
        case .completed, .sliceWanted, .relayAsked, .unknown: 1
        }
    }
}

// MARK: - Deltas

/// A batch of desired entries, and rows of one slice in order.
///
/// Each entry comes with the sender's own copy of the child: in `slice`, or in `loose` if the range might leave a gap.
/// So no peer sees that a child should run without seeing that its owner is already starting it.
package struct Delta: Equatable, Sendable {
    /// The number that the receipt refers to.
    package var number: UInt64
    package var desiredEntries: [DesiredChild]
    package var slice: SliceRange?
    /// Out-of-order rows of the sender's own slice.
    package var loose: [SliceRow]
    /// Whether the receipt may be delayed and sent with another message.
    package var mayDelayReceipt: Bool

    package init(
        number: UInt64, desiredEntries: [DesiredChild] = [], slice: SliceRange? = nil, loose: [SliceRow] = [],
        mayDelayReceipt: Bool = false
    ) {
        self.number = number
        self.desiredEntries = desiredEntries
        self.slice = slice
        self.loose = loose
        self.mayDelayReceipt = mayDelayReceipt
    }
}

/// The rows of a slice whose latest change is above `from` and at most `to`.
package struct SliceRange: Hashable, Sendable {
    package var hubBoot: HubBoot
    package var from: UInt64
    package var to: UInt64
    /// The last number of the slice when this was written.
    package var top: UInt64
    /// Removals up to this number are omitted. A receiver that is behind it must resync from 0.
    package var trimmed: UInt64
    /// Ordered by number.
    package var rows: [SliceRow]

    package init(hubBoot: HubBoot, from: UInt64, to: UInt64, top: UInt64, trimmed: UInt64, rows: [SliceRow]) {
        self.hubBoot = hubBoot
        self.from = from
        self.to = to
        self.top = top
        self.trimmed = trimmed
        self.rows = rows
    }
}

package struct SliceRow: Hashable, Sendable {
    package var child: ChildID
    /// The number of the copy's latest change.
    package var number: UInt64
    /// `nil` if the copy was removed.
    package var copy: Copy?

    package init(child: ChildID, number: UInt64, copy: Copy?) {
        self.child = child
        self.number = number
        self.copy = copy
    }
}

package struct Receipt: Equatable, Sendable {
    /// The birth of the hub boot that sent the delta.
    package var to: Stamp
    package var number: UInt64
    /// The receiver's position in the delta's slice.
    package var slice: SlicePosition?
    /// Entries that were rejected as older than the receiver's horizon. The delta's sender drops them too.
    package var covered: [DesiredKey]

    package init(to: Stamp, number: UInt64, slice: SlicePosition?, covered: [DesiredKey]) {
        self.to = to
        self.number = number
        self.slice = slice
        self.covered = covered
    }
}

/// How much of a slice the receiver of a delta has applied.
package struct SlicePosition: Equatable, Sendable {
    package var hubBoot: HubBoot
    package var number: UInt64
    /// Whether the range left a gap, so that the sender must rewind to `number`.
    package var isGap: Bool
    /// Whether `number` is the progress of a resync that the sender can continue.
    package var isWhole: Bool

    package init(hubBoot: HubBoot, number: UInt64, isGap: Bool, isWhole: Bool) {
        self.hubBoot = hubBoot
        self.number = number
        self.isGap = isGap
        self.isWhole = isWhole
    }
}

// MARK: - Exchanges

package struct Summary: Equatable, Sendable {
    package var round: UInt64
    package var horizon: Stamp
    /// Whether the sender has had its own first exchange.
    package var isReady: Bool
    /// Whether the sender gossips: it sends changes to a few members and relays those it receives.
    package var relaysChanges: Bool
    /// Whether the sender may run unregistered children.
    package var hasHashRange = false
    /// `false` up to ProcessHub 1.6.
    package var knowsParents = false
    /// `false` up to ProcessHub 2.0.
    package var knowsStarts = false
    package var digest: UInt64
    package var slices: [SliceSummary]

    package init(
        round: UInt64, horizon: Stamp, isReady: Bool, relaysChanges: Bool = false, digest: UInt64,
        slices: [SliceSummary]
    ) {
        self.round = round
        self.horizon = horizon
        self.isReady = isReady
        self.relaysChanges = relaysChanges
        self.digest = digest
        self.slices = slices
    }
}

package struct SliceSummary: Equatable, Sendable {
    package var hubBoot: HubBoot
    package var number: UInt64
    /// The slice's hash at `number`.
    package var hash: UInt64

    package init(hubBoot: HubBoot, number: UInt64, hash: UInt64) {
        self.hubBoot = hubBoot
        self.number = number
        self.hash = hash
    }
}

package struct BucketDigest: Equatable, Sendable {
    package var digest: UInt64
    package var count: UInt32

    package init(digest: UInt64, count: UInt32) {
        self.digest = digest
        self.count = count
    }
}

/// A desired entry without its content, which is enough to tell which of two entries is newer.
package struct DesiredKey: Equatable, Sendable {
    package var id: ChildID
    package var version: DesiredChild.Version
    package var desired: Desired

    package init(id: ChildID, version: DesiredChild.Version, desired: Desired) {
        self.id = id
        self.version = version
        self.desired = desired
    }
}

package struct BucketKeys: Equatable, Sendable {
    package var round: UInt64
    package var horizon: Stamp
    package var buckets: [Bucket]

    package init(round: UInt64, horizon: Stamp, buckets: [Bucket]) {
        self.round = round
        self.horizon = horizon
        self.buckets = buckets
    }

    package struct Bucket: Equatable, Sendable {
        package var index: UInt16
        package var keys: [DesiredKey]

        package init(index: UInt16, keys: [DesiredKey]) {
            self.index = index
            self.keys = keys
        }
    }
}

/// The responder's reply to ``BucketKeys``: the entries that the initiator lacks (`desiredEntries`), should send
/// (`wanted`), and should drop as older than the responder's horizon (`covered`).
package struct BucketDifferences: Equatable, Sendable {
    package var round: UInt64
    package var equal: [UInt16]
    /// Buckets that are to be compared again.
    package var unequal: [UInt16]
    package var desiredEntries: [DesiredChild]
    package var wanted: [ChildID]
    package var covered: [DesiredKey]

    package init(
        round: UInt64, equal: [UInt16] = [], unequal: [UInt16] = [], desiredEntries: [DesiredChild] = [],
        wanted: [ChildID] = [],
        covered: [DesiredKey] = []
    ) {
        self.round = round
        self.equal = equal
        self.unequal = unequal
        self.desiredEntries = desiredEntries
        self.wanted = wanted
        self.covered = covered
    }
}
