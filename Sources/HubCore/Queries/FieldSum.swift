// SPDX-License-Identifier: Apache-2.0

/// Adds the values of a field: integers and decimals exactly, however many digits that takes.
package struct FieldSum: Sendable {
    /// The sum of the digits at each power of ten.
    private var columns: [Int: Int] = [:]
    /// The sum of the floating-point values. It is also NaN if a decimal is.
    package private(set) var number = 0.0

    package init() {}

    package mutating func add(_ value: FieldValue) {
        switch value {
        case .integer(let integer): add(.decimal(String(integer)))
        case .number(let other): number += other
        case .decimal("NaN"): number = .nan
        case .decimal(let text):
            let sign = text.utf8.first == UInt8(ascii: "-") ? -1 : 1
            let digits = text.utf8.compactMap { Character(Unicode.Scalar($0)).wholeNumberValue }
            let fraction = text.utf8.drop { $0 != UInt8(ascii: ".") }.dropFirst().count
            for (exponent, digit) in digits.reversed().enumerated() where digit != 0 {
                columns[exponent - fraction, default: 0] += sign * digit
            }
        case .none, .bool, .date, .text, .list: break
        }
    }

    /// The exact sum, without leading or trailing zeros.
    package var digits: String { digits(sign: 1) ?? "-" + (digits(sign: -1) ?? "") }

    /// Returns the digits of the sum multiplied by `sign`; `nil` if that is negative.
    private func digits(sign: Int) -> String? {
        let lowest = min(0, columns.keys.min() ?? 0)
        var carry = 0
        var reversed: [String] = []
        // No carry has more digits than an `Int`.
        for exponent in lowest...max(0, columns.keys.max() ?? 0) + 20 {
            let total = carry + sign * columns[exponent, default: 0]
            let digit = (total % 10 + 10) % 10
            carry = (total - digit) / 10
            reversed.append(String(digit))
        }
        if carry < 0 { return nil }
        let fraction = reversed.prefix(-lowest).drop { $0 == "0" }.reversed().joined()
        let whole = reversed.dropFirst(-lowest).reversed().drop { $0 == "0" }.joined()
        return (whole.isEmpty ? "0" : whole) + (fraction.isEmpty ? "" : "." + fraction)
    }
}
