// SPDX-License-Identifier: Apache-2.0

/// A replication message between members of a hub.
package enum CopyMessage: Hashable, Sendable {
    /// The sender keeps copies of these kinds. If `asks`, the receiver replies with its own.
    case keeps([ProcessKind], asks: Bool)
    /// Asks the receiver to hold a snapshot of a child that runs on the sender.
    case state(ChildID, FoundCopy)
    /// Acknowledges a snapshot.
    case held(ChildID, Epoch, number: UInt64)
    /// These children run on the sender, which no longer needs the receiver's copies.
    case dropped([ChildID])
    /// The sender holds copies of these children that came from an earlier host or have had no recent update.
    case holds([ChildID])
    /// Requests copies of children that are about to start on the sender.
    case wanted([ChildID])
    case found(ChildID, FoundCopy)
    /// The sender has no copies of these children. Sent in reply to `wanted`, or after dropping them as stopped.
    case lacks([ChildID])
    case store(StoreMessage)
}

/// The state of a child that a node kept for another one.
package struct FoundCopy: Hashable, Sendable {
    package var state: HandedState
    /// The snapshot's sequence number within its activation.
    package var number: UInt64
    /// The time since the snapshot was taken.
    package var age: Duration
    /// The specification of a child that may sleep, which is needed to wake it.
    package var child: Child?

    package init(state: HandedState, number: UInt64, age: Duration = .zero, child: Child? = nil) {
        self.state = state
        self.number = number
        self.age = age
        self.child = child
    }

    /// A tombstone that supersedes all states from before the stop.
    package static func erased(at stop: Stamp) -> FoundCopy {
        let epoch = Epoch(stop)
        let gate = GateCopy(epoch: epoch, version: 0, since: epoch)
        return FoundCopy(state: HandedState(bytes: [], stateVersion: 0, gate: gate), number: .max)
    }

    package var isErased: Bool { number == .max && !hasState }

    /// `false` for a tombstone, and for a kind whose replicas receive no state.
    package var hasState: Bool { state.stateVersion > 0 }

    /// Whether this copy should replace the state from a move. Compares by epoch, then by finished turns.
    package func supersedes(_ moved: GateCopy?) -> Bool {
        moved.map { (state.gate.epoch, state.gate.version) > ($0.epoch, $0.version) } ?? true
    }

    /// Compares by epoch, then by snapshot number.
    package func isNewer(than other: FoundCopy) -> Bool {
        state.gate.epoch == other.state.gate.epoch ? number > other.number : state.gate.epoch > other.state.gate.epoch
    }
}
