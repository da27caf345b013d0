// SPDX-License-Identifier: Apache-2.0

/// The one place where the bytes of a user's file become text. Editors save UTF-8 or UTF-16, and may begin with a
/// byte-order mark. It takes a piece at a time, because an import may be a pipe, and larger than memory.
package struct TextDecoder: Sendable {
    /// The file's first two bytes, which tell its encoding; `nil` until a character has been read.
    private var start: [UInt8]?
    /// The beginning of a character that the next piece completes.
    private var rest: [UInt8] = []

    package init() {}

    /// The text of a whole file; `nil` if it is none.
    package static func text(of file: some Sequence<UInt8>) -> String? {
        var decoder = TextDecoder()
        return decoder.text(of: Array(file), isLast: true)
    }

    /// The characters that a piece completes. If it is no text, this returns `nil` and changes nothing.
    package mutating func text(of piece: [UInt8], isLast: Bool) -> String? {
        let bytes = rest + piece
        let first = start ?? Array(bytes.prefix(2))
        for held in isLast ? 0...0 : first.count < 2 ? bytes.count...bytes.count : 0...min(3, bytes.count) {
            guard var text = Self.decode(bytes.dropLast(held), ofFileThatBegins: first) else { continue }
            rest = bytes.suffix(held)
            if start == nil, let character = text.unicodeScalars.first {
                start = first
                if character == "\u{FEFF}" { text.unicodeScalars.removeFirst() }
            }
            return text
        }
        return nil
    }

    private static func decode(_ bytes: [UInt8], ofFileThatBegins start: [UInt8]) -> String? {
        // Without a mark, the first character is ASCII, so one of its two bytes is zero.
        let isBigEndian = start == [0xFE, 0xFF] || start.first == 0
        guard isBigEndian || start == [0xFF, 0xFE] || start.last == 0 else {
            return String(validating: bytes, as: UTF8.self)
        }
        let units = stride(from: 1, to: bytes.count, by: 2).map { (index: Int) -> UInt16 in
            let (high, low) = (UInt16(bytes[index]), UInt16(bytes[index - 1]))
            return high << 8 | low
        }
        guard 2 * units.count == bytes.count else { return nil }
        return String(validating: isBigEndian ? units.map(\.byteSwapped) : units, as: UTF16.self)
    }
}
