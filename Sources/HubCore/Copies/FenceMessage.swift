// SPDX-License-Identifier: Apache-2.0

// The messages of a fence. Before a new instance of a process saves anything, its host asks the members for their
// states of the child, and for a promise to refuse lower epochs. ``ReplicaStoreRoster`` lists the nodes whose answers
// the host needs.

/// Asks a member for its states of a child, and for its promise to refuse those of lower epochs.
package struct FenceQuestion: Equatable, Sendable {
    /// Chosen by the asking node, and repeated in the answer.
    package var number: UInt64
    package var child: ChildID
    /// The epoch to promise. `.none` makes the question a lookup, which asks for no promise.
    package var epoch: Epoch
    /// Identifies a state that the asking node has. The answer leaves out the states whose updates that state includes.
    package var known: Lineage.Point?
    /// `false` asks only whether the promise still holds. A member that is unsure of that sends its states too.
    package var reads = true
    /// The epoch is in use already, and members have changed since its first fence.
    package var isRepeated = false

    package init(number: UInt64, child: ChildID, epoch: Epoch) {
        self.number = number
        self.child = child
        self.epoch = epoch
    }
}

package struct FenceAnswer: Equatable, Sendable {
    package var number: UInt64
    package var verdict: Verdict
    /// How many ``FenceCandidate`` messages belong to the answer. They may arrive before or after it.
    package var states: Int

    package init(number: UInt64, _ verdict: Verdict, states: Int = 0) {
        self.number = number
        self.verdict = verdict
        self.states = states
    }

    package enum Verdict: Equatable, Sendable {
        case promised
        /// The member promises from now on, but may have forgotten a higher promise.
        case unsure
        /// The member has promised this higher epoch.
        case refused(Epoch)
        /// The member cannot read its store.
        case failed
    }
}

/// Accompanies one of the states in a member's answer. `number` is the question's, and `index` counts those states.
package struct FenceCandidate: Equatable, Sendable {
    package var number: UInt64
    /// Tells apart the answers to a question that was sent twice.
    package var serial: UInt64
    package var index: Int
    /// In the answer to a lookup: the member has the state in memory, but not in its directory.
    package var isUnsaved = false

    package init(number: UInt64, serial: UInt64, index: Int) {
        self.number = number
        self.serial = serial
        self.index = index
    }
}

/// A node's memory or directory, which may hold states. A node that comes back without its states is another replica
/// store.
package struct ReplicaStore: Hashable, Comparable, Sendable {
    package var name: NodeName
    package var id: UInt64

    package init(_ name: NodeName, id: UInt64) {
        self.name = name
        self.id = id
    }

    package static func < (left: Self, right: Self) -> Bool { (left.name, left.id) < (right.name, right.id) }
}

/// A counter of the writes to a node's directory, by which members notice that the directory has lost some. The count
/// rises after writes, and members hear of it only once it is saved.
package struct WriteCount: Equatable, Sendable {
    package var replicaStore: UInt64
    /// Random for each boot of the hub.
    package var bootID: UInt64
    /// The count that the boot found in the directory.
    package var start: UInt64
    package var count: UInt64

    package init(replicaStore: UInt64, bootID: UInt64, start: UInt64, count: UInt64) {
        self.replicaStore = replicaStore
        self.bootID = bootID
        self.start = start
        self.count = count
    }
}

/// A node's roster, as it tells it to members and saves it in its directory.
package struct RosterNews: Equatable, Sendable {
    package var own: ReplicaStore
    /// Changes when the members give up on replica stores whose states they could not replace.
    package var era: Stamp
    package var replicaStores: [ReplicaStore]
    /// The ids of replica stores that have left the roster, oldest first.
    package var retired: [UInt64]
    /// The ids of missing or leaving replica stores whose copies the sender no longer needs.
    package var replaced: [UInt64]
    /// The ids of replica stores that handed their states over before they went. They are not saved.
    package var evacuated: [UInt64] = []
    /// What the sender knows of the replica stores' directories. They are saved in a record of their own.
    package var writeCounts: [WriteCount] = []
    /// Whether the sender's directory has got its share of the states. It is not saved.
    package var share = Share.complete

    /// What a directory has of the cluster's states.
    package enum Share: UInt8, Sendable {
        case complete = 0
        /// It is new, or has handed its states over before, and may not have got any since.
        case behind = 1
        /// It was the only directory, and has not yet copied its states to another.
        case sole = 2
    }

    package init(
        own: ReplicaStore, era: Stamp, replicaStores: [ReplicaStore], retired: [UInt64], replaced: [UInt64] = []
    ) {
        self.own = own
        self.era = era
        self.replicaStores = replicaStores
        self.retired = retired
        self.replaced = replaced
    }
}
