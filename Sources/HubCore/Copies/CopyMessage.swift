// SPDX-License-Identifier: Apache-2.0

/// What nodes tell each other about the copies of a hub's children.
package enum CopyMessage: Hashable, Sendable {
    /// The sender keeps copies of these kinds. `asks`: and wants to know whether the receiver does.
    case keeps([ProcessKind], asks: Bool)
    /// Hold this state of the child, which runs on the sender: the one of this number under its epoch.
    case state(ChildID, FoundCopy)
    /// The sender holds it.
    case held(ChildID, Epoch, number: UInt64)
    /// These run on the sender, which needs no copies of them there.
    case dropped([ChildID])
    /// The sender holds copies of these that an earlier host gave it, or of which it has not heard for long.
    case holds([ChildID])
    /// These are about to begin on the sender: who has a copy?
    case wanted([ChildID])
    case found(ChildID, FoundCopy)
    /// The sender has no copies of these: it was asked, or dropped them because it takes the children for stopped.
    case lacks([ChildID])
    case store(StoreMessage)
}

/// The state of a child that a node kept for another one.
package struct FoundCopy: Hashable, Sendable {
    package var state: HandedState
    /// Counts the states that its activation gave.
    package var number: UInt64
    /// Since it was given.
    package var age: Duration
    /// What the child is made from, if it may sleep: whoever wakes it knows nothing else of it.
    package var child: Child?

    package init(state: HandedState, number: UInt64, age: Duration = .zero, child: Child? = nil) {
        self.state = state
        self.number = number
        self.age = age
        self.child = child
    }

    /// What a stop under this stamp leaves: whatever was kept of the child before counts for nothing.
    package static func erased(at stop: Stamp) -> FoundCopy {
        let epoch = Epoch(stop)
        let gate = GateCopy(epoch: epoch, version: 0, since: epoch)
        return FoundCopy(state: HandedState(bytes: [], stateVersion: 0, gate: gate), number: .max)
    }

    package var isErased: Bool { number == .max && !hasState }

    /// A kind without state has instances elsewhere, and nothing to tell them.
    package var hasState: Bool { state.stateVersion > 0 }

    /// Whether it is the later one of two: of the later activation, then the one given last.
    package func isNewer(than other: FoundCopy) -> Bool {
        state.gate.epoch == other.state.gate.epoch ? number > other.number : state.gate.epoch > other.state.gate.epoch
    }
}
