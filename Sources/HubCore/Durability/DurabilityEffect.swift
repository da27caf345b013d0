// SPDX-License-Identifier: Apache-2.0

/// What a ``DurabilityMachine`` asks for. No effect is waited for; slow work comes back as a ``DurabilityEvent``.
///
/// A state *dominates* another if it has all of the other's updates. Two states *fork* if neither does.
/// The *roster* lists the nodes that may hold states, and a *directory* is a node's own store on disk.
package enum DurabilityEffect: Sendable {
    case send(CopyMessage, to: NodeName)
    case sendStates([StoredState], request: UInt64, to: NodeName)
    case store(StoreTicket, StoreRequest)
    /// Post ``DurabilityEvent/workContinued`` soon. Until then, questions to members are collected into one message.
    case continueWork

    // MARK: To instances

    /// Take a snapshot between two turns, and report it with ``DurabilityEvent/took(_:_:changed:isLast:)``.
    case snapshot(SnapshotStreamID)
    /// Whether the instance's replies will wait for snapshots, so that a turn should take one as it ends.
    case expectSnapshots(SnapshotStreamID, Bool)
    /// Send these replies, or fail them.
    case release(SnapshotStreamID, [Ticket], CopyLoss?)
    /// The decision about an instance whose state cannot be saved: it restarts for this reason, or keeps running if the
    /// reason is `nil`.
    case judged(SnapshotStreamID, revertsFor: String?)
    /// Run the kind's `resolveConflict` for each of `theirs`, and report with ``DurabilityEvent/merged(_:_:)``.
    indirect case merge(UInt64, Child, mine: HandedState, theirs: [HandedState])
    /// Look up these children in the registry, and report with ``DurabilityEvent/described(_:)``.
    case describe([ChildID])
    case startStandbys([StartOrder])
    case giveStandby(InstanceID, HandedState)
    case endStandby(InstanceID, isStopped: Bool)

    // MARK: To the hub's machine

    /// The instance may now save under this epoch. With `isEmpty`, no state with an update was found. This comes before
    /// the first reply that needs a save. It may be left out if the instance began after its fence, from a state with
    /// updates.
    case fenced(InstanceID, isEmpty: Bool)
    /// The instance cannot save, because this higher epoch was promised. Repeated until it ends or is renewed.
    case outranked(InstanceID, by: Epoch)
    /// The instance's state does not dominate one that was found, or an operator restores one, so it must restart.
    /// `isErased`: what was found is a stop, and no later state.
    case outdated(InstanceID, isErased: Bool = false)
    /// Wake a sleeping child, whose stored states fork.
    case wake(ChildID)

    // MARK: Answers

    indirect case recovered(Ticket, Recovery)
    /// The state that a moving instance sends to its new host, with its ancestry (``Lineage``) added; `nil` if it must
    /// not move because it may be outdated.
    case labelled(Ticket, HandedState?)
    /// The standby whose actor the new primary takes over, if any.
    case promoted(Ticket, InstanceID?)
    /// A user's request has ended, with `nil` on success.
    case finished(Ticket, Unfinished?)
    case tell(DurabilityNote)
}

/// Why a call that was executed is not acknowledged.
package enum CopyLoss: Equatable, Sendable {
    case ended
    case partitioned
    case notStored(String)
    /// The state cannot be saved, and the process returns to its last saved one.
    case reverted(String)
}

/// Where and why a request stopped.
package struct Unfinished: Error, Equatable, Sendable {
    package let child: ChildID
    package let why: String

    package init(child: ChildID, why: String) {
        self.child = child
        self.why = why
    }
}

/// The answer to a request for a process's state, from a starting instance or a lookup.
package enum Recovery: Sendable {
    /// Start from this snapshot, or empty. With `isUnbroken`, it includes every acknowledged update, and no partial
    /// one.
    case run(FoundCopy?, isUnbroken: Bool, Fenced)
    /// The state that came with the move is the right one.
    case keepOwn(Fenced)
    case found(FoundCopy?)
    /// For readers of events: too few nodes have the newest state on disk. `confirmed` is an earlier state that enough
    /// nodes have.
    case unconfirmed(FoundCopy, confirmed: FoundCopy?)
    case retry(above: Epoch)
    /// The newest state may be out of reach, so the process must not start.
    case unreachable(String)
}

/// What a decided fence gives its instance: the state to start from, the lineage to write, and who has answered.
package struct Fenced: Equatable, Sendable {
    var startingCopy: FoundCopy?
    var lineage: Lineage
    var reach: Reach
    var restoring: Restoring?
    /// Whether `startingCopy` is what a shared store had after the fence was set.
    var isStored = false
}

/// A member's request to restore a state that was set aside.
struct Restoring: Equatable, Sendable {
    let peer: NodeName
    let number: UInt64
}

/// The members that have answered the fences of an epoch. Only they are sent its states.
struct Reach: Equatable, Sendable {
    /// Members that arrived up to this count of arrivals were asked.
    var arrivals: UInt64 = 0
    /// Those of them that have not answered. This node's name stands for its store.
    var missed: Set<NodeName> = []
}

/// What the machine reports, mostly for the log.
package enum DurabilityNote: Equatable, Sendable {
    /// The child goes on although these members may have a newer state, or cannot save its copies.
    case uncleanFailover(ChildID, without: [NodeName])
    /// These members from before this node's restart have not returned yet.
    case waitsFor([NodeName])
    /// These members left the roster although some states may have been only there.
    case gaveUp([NodeName])
    /// This node's directory lacks writes that it has acknowledged.
    case directoryWentBack
    case merged(ChildID, states: Int)
    case setAside(AsideEntry)
    /// The shared store has refused a replaced instance's last changes. No reply has acknowledged them.
    case refusedStateDropped
    /// A state that was set aside is lost, because too many are kept in memory.
    case asideDropped(AsideEntry)
    case tooFewNodes(processes: Int)
    case repaired(copied: Int)
    case repairFailed(String)
    case unsavable(ChildID, why: String, reverts: Bool)
    /// Pass ``SavingEvent/doubted`` to the hub's machine.
    case storeDoubted
    /// See ``WriteSentinels``.
    case storeWentBack
}

// MARK: - The store

/// An arrow names the ``StoreAnswer`` that a request gets.
package enum StoreRequest: Sendable {
    /// → `done`, `refused` or `failed`. A failed write is retried and answered again. One that a later write replaces
    /// in the queue is not answered.
    case saveState(ChildID, FoundCopy)
    /// Writes a tombstone for the child's states up to this time.
    case erase(ChildID, at: Stamp)
    /// → `states`, including those that wait to be written, unless it `skipsQueue`. The journal of a state that `known`
    /// dominates is not read.
    case loadStates([ChildID], known: [ChildID: Lineage.Point] = [:], skipsQueue: Bool = false)
    /// Records in a shared store that lower epochs may acknowledge nothing. With `expires`, the record is written as a
    /// tombstone, which the store removes in time.
    case saveFence(ChildID, Epoch, expires: Bool)
    /// → `fence`
    case loadFence(ChildID)
    /// `floor` is the lowest epoch that this node accepts after a restart.
    case saveRoster(RosterNews, floor: Epoch)
    case saveWriteCounts([WriteCount])
    /// Records that the hub has children that sleep when idle.
    case noteSleepers
    /// → `page`. The first page waits for queued writes.
    case listStates(after: ChildID?)
    /// → `versions`
    case loadVersions([ChildID])
    /// Decodes the records in a ``StoreMessage/states(request:_:)``, and loads this node's. → `compared`
    case compare([UInt8])
    /// Writes records from another store, without retrying.
    case adopt([StoredState])
    /// Saves a state that was set aside, or with `nil` discards it.
    case saveAside(String, FoundCopy?)
    /// → `aside`
    case loadAside(String)
}

package enum StoreAnswer: Sendable {
    case done
    /// The store has a later version.
    case refused
    case failed(String)
    /// `faults` says why the states of some children cannot be read.
    case states([ChildID: FoundCopy], faults: [ChildID: String] = [:])
    case fence(Epoch)
    case page([StoredState])
    case versions([ChildID: [UInt8]])
    case compared([(record: StoredState, offered: FoundCopy, stored: FoundCopy?)])
    case aside(FoundCopy?)
}

/// Why the store was asked. It comes back with the answer, so the machine keeps nothing for a request.
package enum StoreTicket: Equatable, Sendable {
    case none
    case ownState(SnapshotStreamID, Epoch, number: UInt64)
    /// As `ownState`. In place of `done`, the store may answer with the fence that it had when the write took effect.
    case checkedState(SnapshotStreamID, Epoch, number: UInt64)
    /// A read of the fence for a reply that needs no save.
    case recheck(SnapshotStreamID, Epoch)
    case heldState(HeldState)
    /// The save of the lowest epoch that this node accepts after a restart.
    case floor(Epoch)
    case writeCount(replicaStore: UInt64, UInt64)
    /// The read of states that answers a batch of fence questions.
    case reading(UInt64)
    /// A step of a fence in a shared store. In place of `done`, the store may answer with the state that it had when
    /// the write took effect.
    case fence(UInt64)
    /// This case and the next three are the steps of a ``Repair``.
    case page(UInt64)
    case offered([StoredState], by: NodeName, request: UInt64)
    case sent(by: NodeName, request: UInt64)
    case adopted(by: NodeName, request: UInt64, forks: [ChildID])
    case setAside(fence: UInt64, String)
    case asideFor(NodeName)
    case user(Ticket)
}

/// A snapshot of another node's instance that this node is writing to its directory.
package struct HeldState: Hashable, Sendable {
    let child: ChildID
    let host: NodeName
    let epoch: Epoch
    let number: UInt64
}
