// SPDX-License-Identifier: Apache-2.0

package import HubCore

extension String {
    /// The form that `==` and `<` compare (NFC). Foundation's may follow another version of Unicode.
    package var composed: String {
        // Nothing below U+0300 changes.
        utf8.allSatisfy { $0 < 0xCC } ? self : String(decoding: _nfcCodeUnits, as: UTF8.self)
    }

    /// Refuses a key or a user's id that is not composed. `==` takes it for the composed one, although the two name
    /// different entities, so a check such as `key == user.id` would let one user reach the other's.
    package func checkComposed(_ noun: String) throws(HubError) {
        guard !composed.utf8.elementsEqual(utf8) else { return }
        let why = "\(noun) is not in Unicode's form NFC; convert it, as precomposedStringWithCanonicalMapping does"
        throw HubError(.invalidName, why, outcome: .notExecuted)
    }
}
