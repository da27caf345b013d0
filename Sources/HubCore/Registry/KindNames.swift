// SPDX-License-Identifier: Apache-2.0

/// Interns kind names, so that a row stores only a number.
struct KindNames: Equatable, Sendable {
    private var names: [ProcessKind] = []
    private var numbers: [ProcessKind: UInt16] = [:]

    static let none = UInt16.max

    subscript(number: UInt16) -> ProcessKind { names[Int(number)] }

    /// - Returns: `nil` if ``Limits/kindsPerHub`` is exceeded, as with a misbehaving peer.
    mutating func number(of kind: ProcessKind) -> UInt16? {
        if let number = numbers[kind] { return number }
        guard names.count < Limits.kindsPerHub else { return nil }
        let number = UInt16(names.count)
        names.append(kind)
        numbers[kind] = number
        return number
    }
}
