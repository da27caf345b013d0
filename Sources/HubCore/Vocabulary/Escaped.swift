// SPDX-License-Identifier: Apache-2.0

/// Untrusted text made safe for a log or an error. Everything except printable ASCII is escaped, and the text is
/// truncated after ``Limits/shownBytes`` bytes.
package struct Escaped: Equatable, Sendable, CustomStringConvertible {
    package let description: String

    package init(_ text: some StringProtocol) { self.init(bytes: text.utf8) }

    package init(bytes: some Sequence<UInt8>) {
        var shown = ""
        var left = Limits.shownBytes
        for byte in bytes {
            guard left > 0 else {
                shown += "…"
                break
            }
            left -= 1
            shown += Self.escaped(byte)
        }
        description = shown
    }

    private static func escaped(_ byte: UInt8) -> String {
        switch byte {
        case UInt8(ascii: "\\"): "\\\\"
        case 0x20...0x7E: String(UnicodeScalar(byte))
        default: "\\x" + String(byte, radix: 16, digits: 2)
        }
    }
}

extension String {
    /// The text with escapes for characters that could move the cursor, start a line or change the text direction.
    ///
    /// Always use this to log text from a peer. Escaping is idempotent.
    package var escaped: String {
        if utf8.allSatisfy({ $0 >= 0x20 && $0 < 0x7F }) { return self }  // fast path: printable ASCII
        guard unicodeScalars.contains(where: \.isUnprintable) else { return self }
        var result = ""
        for scalar in unicodeScalars {
            if scalar.isUnprintable {
                result += "\\u{\(String(scalar.value, radix: 16))}"
            } else {
                result.unicodeScalars.append(scalar)
            }
        }
        return result
    }

    /// Lines of JSON with JSON's own escapes for the characters that ``escaped`` replaces, so they have the same value.
    package var escapedAsJSON: String {
        var result = ""
        for scalar in unicodeScalars {
            guard scalar.isUnprintable, scalar != "\n" else {
                result.unicodeScalars.append(scalar)
                continue
            }
            for unit in scalar.utf16 { result += "\\u" + String(unit, radix: 16, digits: 4) }
        }
        return result
    }
}

extension Unicode.Scalar {
    fileprivate var isUnprintable: Bool {
        switch properties.generalCategory {
        case .control, .format, .lineSeparator, .paragraphSeparator, .privateUse, .unassigned: true
        default: false
        }
    }
}
