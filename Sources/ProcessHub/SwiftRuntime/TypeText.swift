// SPDX-License-Identifier: Apache-2.0

/// The full name of a type, as in `Shop.Cart`.
///
/// Strips the addresses that the runtime prints for private contexts. They differ between nodes and are not useful.
package struct TypeText: CustomStringConvertible {
    package let description: String

    package init(_ type: any Any.Type) {
        var text = String(reflecting: type)
        while let start = text.firstRange(of: "(unknown context at $"),
            let end = text[start.upperBound...].firstRange(of: ").")
        {
            text.removeSubrange(start.lowerBound..<end.upperBound)
        }
        description = text
    }

    /// The name alone, as in `Cart`.
    static func unqualified(_ type: any Any.Type) -> String { _typeName(type, qualified: false) }
}
