// SPDX-License-Identifier: Apache-2.0

extension Dictionary {
    /// Reads a part of a large value in place. The subscript would copy all of it.
    @inline(__always)
    func read<Part>(_ key: Key, _ part: (Value) -> Part?) -> Part? { index(forKey: key).flatMap { part(values[$0]) } }
}
