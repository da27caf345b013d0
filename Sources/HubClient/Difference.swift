// SPDX-License-Identifier: Apache-2.0

package import Foundation

/// The event `difference`, which stands for a list's next `snapshot` in a stream that asks for it.
///
/// It builds the bytes of that event's data from those of the list's last snapshot in the same stream. So it works for
/// any JSON, and stays small when a row changes, moves, comes or goes.
package struct Difference: Codable, Equatable, Sendable {
    /// `count` bytes of the old data, beginning at `from`, and then a text. Both end between characters.
    package struct Part: Codable, Equatable, Sendable {
        package var from: Int
        package var count: Int
        package var text = ""

        package init(from: Int, count: Int) {
            self.from = from
            self.count = count
        }
    }

    package let parts: [Part]
    /// The 32-bit FNV-1a hash of the new data.
    package let check: UInt32

    package init(_ parts: [Part], giving new: [UInt8]) {
        self.parts = parts
        check = Wire.hash(new)
    }

    /// Returns the new data, or `nil` if the difference was not made for `old`.
    package func applied(to old: Data) -> Data? {
        var new = Data()
        for part in parts {
            guard (0...old.count).contains(part.from), (0...old.count - part.from).contains(part.count) else {
                return nil
            }
            new += old.dropFirst(part.from).prefix(part.count)
            new += Data(part.text.utf8)
            if new.count > ClientLimits.answerBytes { return nil }
        }
        return Wire.hash(Array(new)) == check ? new : nil
    }
}
