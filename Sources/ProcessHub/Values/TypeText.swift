// SPDX-License-Identifier: Apache-2.0

/// The full name of a type, as in `Shop.Cart`.
///
/// Strips the addresses that the runtime prints for private contexts. They differ between nodes and are not useful.
struct TypeText: CustomStringConvertible {
    let description: String

    init(_ type: any Any.Type) {
        var text = String(reflecting: type)
        while let start = text.firstRange(of: "(unknown context at $"),
            let end = text[start.upperBound...].firstRange(of: ").")
        {
            text.removeSubrange(start.lowerBound..<end.upperBound)
        }
        description = text
    }
}
