// SPDX-License-Identifier: Apache-2.0

extension String {
    /// A number that is padded with zeros, so that the texts sort like the numbers.
    package init(_ number: some BinaryInteger, radix: Int = 10, digits: Int) {
        let text = String(number, radix: radix)
        self = String(repeating: "0", count: Swift.max(0, digits - text.utf8.count)) + text
    }
}
