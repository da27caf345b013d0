// SPDX-License-Identifier: Apache-2.0

extension String {
    /// The form that `==` and `<` compare (NFC). Foundation's may follow another version of Unicode.
    package var composed: String {
        // Nothing below U+0300 changes.
        utf8.allSatisfy { $0 < 0xCC } ? self : String(decoding: _nfcCodeUnits, as: UTF8.self)
    }
}
