// SPDX-License-Identifier: Apache-2.0

internal import Foundation

// The forms in which PostgreSQL writes arrays and bytes.

extension StateJSON {
    /// PostgreSQL's arrays have no more dimensions.
    private static let dimensions = 6

    /// Reads an array such as `{a,"b c",NULL}` as a list of texts.
    init?(postgresArray text: String) {
        var rest = Array(text.utf8)[...]
        guard rest.first == UInt8(ascii: "{"), let list = Self.element(from: &rest, depth: 0), rest.isEmpty else {
            return nil
        }
        self = list
    }

    private static func element(from rest: inout ArraySlice<UInt8>, depth: Int) -> StateJSON? {
        func take(_ sign: Unicode.Scalar) -> Bool { rest.first == UInt8(ascii: sign) && rest.popFirst() != nil }
        if take("{") {
            var values: [StateJSON] = []
            while !take("}") {
                guard depth < dimensions, values.isEmpty || take(","),
                    let value = element(from: &rest, depth: depth + 1)
                else { return nil }
                values.append(value)
            }
            return .array(values)
        }
        guard take("\"") else {
            // PostgreSQL quotes an element that has one of these, so whatever has one here is not its array.
            let word = String(decoding: rest.prefix { !"{},\"\\ \t\r\n".utf8.contains($0) }, as: UTF8.self)
            rest = rest.dropFirst(word.utf8.count)
            return word.isEmpty ? nil : word.uppercased() == "NULL" ? .null : .string(word)
        }
        var bytes: [UInt8] = []
        while !take("\"") {
            _ = take("\\")
            guard let byte = rest.popFirst() else { return nil }
            bytes.append(byte)
        }
        return .string(String(decoding: bytes, as: UTF8.self))
    }
}

extension Data {
    /// Reads a `bytea` such as `\x00ff`.
    init?(postgresBytes text: String) {
        guard text.utf8.starts(with: #"\x"#.utf8) else { return nil }
        let digits: [Int] = text.utf8.dropFirst(2).compactMap { Character(Unicode.Scalar($0)).hexDigitValue }
        guard digits.count == text.utf8.count - 2, digits.count.isMultiple(of: 2) else { return nil }
        func byte(at index: Int) -> UInt8 {
            let (high, low): (Int, Int) = (digits[index], digits[index + 1])
            return UInt8(16 * high + low)
        }
        self.init(stride(from: 0, to: digits.count, by: 2).map(byte))
    }
}
