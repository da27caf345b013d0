// SPDX-License-Identifier: Apache-2.0

/// What a field of one entity holds.
package enum FieldValue: Equatable, Sendable {
    case none
    case bool(Bool)
    /// From `Int64.min` to `UInt64.max`.
    case integer(Int128)
    case number(Double)
    /// Seconds since 2001, as Foundation counts them.
    case date(Double)
    case text(String)
    case list([FieldValue])

    package static let secondsBefore2001 = 978_307_200.0

    /// The value itself, or those of a collection.
    var elements: [FieldValue] { if case .list(let elements) = self { elements } else { [self] } }

    /// A number that is not finite counts as `none`.
    package var finite: FieldValue {
        switch self {
        case .number(let number), .date(let number): number.isFinite ? self : .none
        default: self
        }
    }
}

// MARK: - In an index

// The bytes of values sort like the values, and none is the beginning of another. They are ASCII from `!` to `~`, so a
// space can separate them, and neither a database's encoding nor its collation has a say. They are stored, and so can
// never change.
extension FieldValue {
    /// Above the bytes of `none`, and below those of all other values.
    static let first = UInt8(ascii: "\"")
    /// Above all bytes of values.
    static let last: UInt8 = 0x7F

    var bytes: [UInt8] {
        var bytes: [UInt8] = []
        write(to: &bytes)
        return bytes
    }

    func write(to bytes: inout [UInt8]) {
        switch self {
        case .none, .list: bytes.append(UInt8(ascii: "!"))
        case .bool(let value): bytes.append(UInt8(ascii: value ? "t" : "f"))
        case .integer(let value):
            bytes.append(UInt8(ascii: value < 0 ? "n" : "p"))
            bytes.append(hex: UInt64(truncatingIfNeeded: value), digits: 16)
        case .number(let value), .date(let value):
            let bits = value == 0 ? 0 : value.bitPattern
            bytes.append(UInt8(ascii: "d"))
            bytes.append(hex: bits >> 63 == 0 ? bits | 1 << 63 : ~bits, digits: 16)
        case .text(let text):
            bytes.append(UInt8(ascii: "s"))
            for byte in text.utf8.prefix(Limits.fieldText.stored) {
                if byte <= UInt8(ascii: "#") {
                    bytes += [UInt8(ascii: "#"), byte + 0x30]
                } else if byte >= UInt8(ascii: "~") {
                    bytes.append(UInt8(ascii: "~"))
                    bytes.append(hex: UInt64(byte), digits: 2)
                } else {
                    bytes.append(byte)
                }
            }
            bytes.append(UInt8(ascii: "!"))
        }
    }
}

// MARK: - As JSON

extension FieldValue {
    /// A date is its seconds since 1970.
    func write(json bytes: inout [UInt8]) {
        switch finite {
        case .none: bytes += "null".utf8
        case .bool(let value): bytes += (value ? "true" : "false").utf8
        case .integer(let value): bytes += (Int(exactly: value).map { String($0) } ?? String(value)).utf8
        case .number(let value): bytes += value.description.utf8
        case .date(let value): bytes += (value + Self.secondsBefore2001).description.utf8
        case .text(let text):
            bytes.append(UInt8(ascii: "\""))
            for byte in text.cut(toBytes: Limits.fieldText.stored).utf8 {
                if byte == 0 {
                    // PostgreSQL's JSON has no NUL.
                    bytes += "\u{FFFD}".utf8
                    continue
                }
                guard byte < 0x20 || byte == UInt8(ascii: "\"") || byte == UInt8(ascii: "\\") else {
                    bytes.append(byte)
                    continue
                }
                bytes += "\\u".utf8
                bytes.append(hex: UInt64(byte), digits: 4)
            }
            bytes.append(UInt8(ascii: "\""))
        case .list(let elements):
            bytes.append(UInt8(ascii: "["))
            for (place, element) in elements.enumerated() {
                if place > 0 { bytes.append(UInt8(ascii: ",")) }
                element.write(json: &bytes)
            }
            bytes.append(UInt8(ascii: "]"))
        }
    }
}

extension [UInt8] {
    mutating func append(hex number: UInt64, digits: Int) {
        for place in (0..<digits).reversed() {
            let digit = UInt8(truncatingIfNeeded: number &>> UInt64(4 * place)) & 15
            append(digit + (digit < 10 ? 0x30 : 0x57))
        }
    }
}
