// SPDX-License-Identifier: Apache-2.0

/// What an operator has typed to find processes. It matches any text that contains it, whatever the case.
package struct TextSearch: Hashable, Sendable {
    /// In lower case.
    package let text: String
    private let bytes: [UInt8]

    package init(_ text: String) {
        self.text = text.lowercased()
        bytes = Array(self.text.utf8)
    }

    /// Compares ASCII by its bytes, because `String.contains` is ten times slower, and a search tests every process.
    package func matches(_ other: String) -> Bool {
        var other = other
        let found = other.withUTF8 { all -> Bool? in
            guard all.allSatisfy({ $0 < 0x80 }) else { return nil }
            guard all.count >= bytes.count else { return false }
            return (0...all.count - bytes.count).contains { start in
                bytes.indices.allSatisfy { Self.lowercased(all[start + $0]) == bytes[$0] }
            }
        }
        return found ?? other.lowercased().contains(text)
    }

    private static func lowercased(_ byte: UInt8) -> UInt8 { byte &- UInt8(ascii: "A") < 26 ? byte | 0x20 : byte }
}
