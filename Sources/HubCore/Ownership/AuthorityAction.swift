// SPDX-License-Identifier: Apache-2.0

/// Who grants the ownership of a hub's children.
package enum AuthorityKind: UInt8, Hashable, Sendable, CaseIterable {
    /// Nobody but the node itself: it owns whatever it begins.
    case local = 0
    /// An ``Authority``. It is asked by an effect, and its answer is an event that may come late, for several questions at once,
    /// or be a refusal.
    case asked = 1
}

/// What ownership asks of an ``Authority``.
package enum AuthorityAction: Hashable, Sendable {
    /// May these activations begin here?
    case claim([OwnershipClaim])
    /// These activations are over, or gave their children away.
    case release([OwnershipClaim])
}

package enum AuthorityAnswer: Hashable, Sendable {
    case granted([InstanceID])
    /// They are somebody else's, for so long at least: what has begun ends, what has not may be tried again then.
    case refused([InstanceID], wait: Duration)
    /// An activation of this later epoch was granted before: they may be claimed again under a higher one.
    case outdated([InstanceID], by: Epoch)
    /// Nothing may be activated until the authority is back, and what is active must stop admitting calls.
    case lost
    case regained
    /// These were refused, and their children may be free now: they need not wait any longer.
    case freed([InstanceID])
}
