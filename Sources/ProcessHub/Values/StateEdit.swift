// SPDX-License-Identifier: Apache-2.0

internal import HubCore
internal import HubWire

/// An operator's change to an entity's state. The entity's host decodes it, so the values need only fit the release
/// that runs the entity.
package struct StateEdit: Codable, Sendable {
    /// The library's methods that take an edit. `previewMethod` shows the result without applying it.
    static let previewMethod: MethodName = "(previewEdit)"
    static let method = MethodName(PastCall.edit)
    /// The event that stands for an edit among an entity's events. No CBOR value begins with this byte.
    static let event: [UInt8] = [0xFF]

    /// The edit is refused unless the state still has this revision, a hash of its JSON.
    package var revision: String?
    /// JSON by path. The empty path is the whole state, and an empty text removes a key.
    package var values: [String: String]
    /// To undo an earlier edit: the id under which the state before that edit was kept.
    var aside: String?
    /// To return to an earlier state: a time in the entity's history.
    private var asOf: UInt64?
    /// The same, as 1.6 sends it with an edit that also has `values`.
    private var asOfWithValues: UInt64?
    /// Whether to go back although secrets are lost.
    package var force: Bool?
    /// Expected values by path, like `values`. If set, the edit requires these values instead of a revision.
    private(set) var expected: [String: String]?
    /// Stands for `values` and `expected` if the state's type may lack the property.
    private(set) var stored: StoredChange?

    struct StoredChange: Codable, Sendable {
        let path: String
        let stateVersion: Int
        /// The present value as JSON; empty if there is none.
        let expected: String
        let value: [UInt8]?
    }

    package var time: UInt64? { asOf ?? asOfWithValues }
    var isRevert: Bool { expected != nil || stored != nil }

    package init(_ values: [String: String] = [:], revision: String? = nil) {
        self.values = values
        self.revision = revision
    }

    /// Makes this edit restore the state at `time`, in nanoseconds since 1970, like the id of a history entry. Its
    /// `values` are set after that.
    package mutating func goBack(to time: UInt64) { asOf = time }

    init(_ change: StoredChange) {
        self.init()
        stored = change
    }

    init(changing path: String, from old: StateJSON?, to new: StateJSON?) {
        self.init([path: new?.text ?? ""])
        expected = [path: old?.text ?? ""]
    }

    /// Returns whether the state is still the one that the edit was made for.
    func fits(_ state: StateJSON, withRevision actual: String) -> Bool {
        if let expected { return expected.allSatisfy { path, value in (state[path]?.text ?? "") == value } }
        return revision == nil || revision == actual
    }
}

package struct EditResult: Codable, Sendable {
    package var revision: String
    package var difference: StateDifference
    /// The state as JSON, after a preview without values.
    package var state: String?
    /// The id of the state that was replaced.
    package var setAside: String?
    /// The secrets that an earlier state comes back without.
    package var lostSecrets: [String]?
}
