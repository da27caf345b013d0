// SPDX-License-Identifier: Apache-2.0

/// A message between the source and the target of a move. The move's id is the target's future epoch.
///
/// The other steps (prepared, committed, running) have no messages. The nodes publish them in their slices.
package enum MoveMessage: Hashable, Sendable {
    /// Offers a child. With `makesFirst`, the target creates a hidden instance while the source still serves.
    /// `ownsState` says whether a rollback of its start erases its state; an earlier release does not tell.
    case offered(ChildID, Epoch, makesFirst: Bool, ownsState: Bool? = nil)
    /// The target is in service, knows the kind and has reserved capacity. `isMade`: the hidden instance is ready.
    case accepted(ChildID, Epoch, isMade: Bool)
    /// Either side rejects or aborts the move. This epoch never runs.
    case declined(ChildID, Epoch)
    /// The state for the hidden instance, from the sealed one.
    case state(ChildID, Epoch, HandedState)
}
