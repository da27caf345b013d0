// SPDX-License-Identifier: Apache-2.0

package import Foundation
package import ProcessHub

// The admin API's response bodies for states, backups and edits, shared by the server and `phub`.

/// A state of a process. The state itself is in the field `state`, which only the server encodes.
struct StateAnswer: Encodable {
    let id: String
    let hub: String
    let kind: String
    /// `instance`, `store` or `setAside`.
    let source: String
    let version: Int
    /// How many method calls the state has gone through.
    let turns: UInt64
    let state: Value

    struct Value: Encodable {
        let value: any Encodable
        func encode(to encoder: any Encoder) throws {
            var container = encoder.singleValueContainer()
            try container.encode(value)
        }
    }
}

/// What is *set aside* for an operator to decide: states that lost a conflict with a diverged copy or were replaced,
/// messages whose delivery keeps failing (*stuck sends*), and those that were given up (*dead letters*).
package struct AsidesAnswer: Codable, Sendable {
    package var states: [Entry]
    package var stuckSends: [ShownStuckSend]?
    package var deadLetters: [ShownDeadLetter]?
    package var hasMoreDeadLetters: Bool?
    /// Why the dead letters of some hub are missing.
    package var deadLettersFault: String?
    /// A member that did not answer, so that its stuck sends are missing.
    package var silent: String?

    package struct Entry: Codable, Sendable {
        package var id: String
        package var hub: String
        package var process: String
        package var kind: String
        package var epoch: String
        package var turns: Int
        /// What replaced the state (`edit` or `restore`) and when; `nil` if it lost to a state that had diverged from
        /// it.
        package var replacedBy: String?
        package var replacedAt: String?
    }
}

package struct StoresAnswer: Codable, Sendable {
    /// The hubs that have a store.
    package var hubs: [String]
    /// The hubs that refuse calls because a restore is unfinished.
    package var restoring: [String]
    package var cluster: String
    /// The hubs that allow transactions.
    package var withTransactions: [String]
}

/// The response to pausing, or resuming, the delivery of messages during a backup.
package struct HoldAnswer: Codable, Sendable {
    /// Always empty. The `phub` of 1.6 requires it.
    var earlier: [String] = []
}

/// The response to closing a hub to callers for a restore.
package struct CloseAnswer: Codable, Sendable {
    package var wasClosed: Bool
    /// Always empty. The `phub` of 1.6 requires it.
    var earlier: [String] = []
}

/// The response to stopping one page of a hub's processes for a restore. `next` is the cursor of the next page.
package struct ClearAnswer: Codable, Sendable {
    @Nullable package var next: String?
}

/// The response to reopening a hub to callers after a restore.
package struct OpenAnswer: Codable, Sendable {
    package var wasClosed: Bool
}

package struct BackupPageAnswer: Codable, Sendable {
    package var batches: [Data]
    package var unreadable: [String]
    @Nullable package var next: String?
}

package struct ExistingAnswer: Codable, Sendable {
    package var ids: [String]
}

package struct RestoreAnswer: Codable, Sendable {
    package var outcome = "executed"
    package var processes: Int
}

package struct EditAnswer: Codable, Sendable {
    /// `notExecuted` after a preview, or if nothing differs.
    package let outcome: String
    /// A digest of the state, with which an edit detects concurrent changes.
    package let revision: String
    package let difference: StateDifference
    /// The id under which the replaced state is kept, so that it can be put back.
    package let setAside: String?
    /// The secrets that an earlier state comes back without.
    package let lostSecrets: [String]?

    init(_ result: EditResult) {
        lostSecrets = result.lostSecrets
        outcome = result.setAside == nil ? "notExecuted" : "executed"
        revision = result.revision
        difference = result.difference
        setAside = result.setAside
    }
}

package struct DiscardAnswer: Codable, Sendable {
    package var outcome = "executed"
    package var states: Int
}
