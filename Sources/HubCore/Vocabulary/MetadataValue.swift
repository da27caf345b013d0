// SPDX-License-Identifier: Apache-2.0

/// A value in a child's metadata, which can be compared, shown to an operator and sent to any node.
///
/// Unlike with `Double`, two NaN values are equal, so a child's metadata always equals itself.
public enum MetadataValue: Hashable, Codable, Sendable {
    /// Text, which a string literal creates.
    case string(String)
    /// A whole number, which an integer literal creates. It never equals a `double`.
    case integer(Int64)
    /// A floating-point number, which a literal such as `1.0` creates.
    case double(Double)
    /// A flag, which `true` or `false` creates.
    case bool(Bool)
    /// Values in order, which may be of different types.
    case list([MetadataValue])
    /// Values by key, which a dictionary literal creates.
    case map([String: MetadataValue])
}

extension MetadataValue {
    /// Returns whether both have the same case and value; NaN equals NaN.
    public static func == (left: MetadataValue, right: MetadataValue) -> Bool {
        switch (left, right) {
        case (.string(let left), .string(let right)): left == right
        case (.integer(let left), .integer(let right)): left == right
        case (.double(let left), .double(let right)): left == right || (left.isNaN && right.isNaN)
        case (.bool(let left), .bool(let right)): left == right
        case (.list(let left), .list(let right)): left == right
        case (.map(let left), .map(let right)): left == right
        default: false
        }
    }

    public func hash(into hasher: inout Hasher) {
        switch self {
        case .string(let value): hasher.combine(value)
        case .integer(let value): hasher.combine(value)
        case .double(let value): hasher.combine(value.isNaN ? .nan : value)
        case .bool(let value): hasher.combine(value)
        case .list(let values): hasher.combine(values)
        case .map(let values): hasher.combine(values)
        }
    }
}

extension MetadataValue: ExpressibleByStringLiteral, ExpressibleByIntegerLiteral, ExpressibleByFloatLiteral,
    ExpressibleByBooleanLiteral, ExpressibleByArrayLiteral, ExpressibleByDictionaryLiteral
{
    public init(stringLiteral value: String) { self = .string(value) }
    public init(integerLiteral value: Int64) { self = .integer(value) }
    public init(floatLiteral value: Double) { self = .double(value) }
    public init(booleanLiteral value: Bool) { self = .bool(value) }
    public init(arrayLiteral elements: MetadataValue...) { self = .list(elements) }
    /// Creates a map in which the last value of a repeated key wins.
    public init(dictionaryLiteral elements: (String, MetadataValue)...) {
        self = .map(Dictionary(elements) { _, last in last })
    }
}
