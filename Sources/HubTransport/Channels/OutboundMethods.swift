// SPDX-License-Identifier: Apache-2.0

package import HubCore
package import HubWire

/// Numbers the methods that one connection calls, so that a call carries a number in place of the kind's and method's
/// names. A number is assigned on first use and never revoked.
package struct OutboundMethods: Sendable {
    private struct Key: Hashable {
        let kind: ProcessKind
        let method: MethodName
    }

    private var numbers: [Key: UInt32] = [:]
    /// A cache indexed by the sender's ordinals, to avoid hashing.
    private var numbersByOrdinal: [UInt32?] = []
    private var order: [Key] = []

    package init() {}

    package var count: Int { order.count }

    /// Returns a method's number. The first use writes its definition frame, which must precede the call.
    ///
    /// - Returns: `nil` if the connection has run out of numbers, or a name is invalid.
    /// - Parameter ordinal: the sender's local index of the method, stable while the sender runs.
    package mutating func number(
        of method: @autoclosure () -> MethodName, kind: ProcessKind, ordinal: Int, definingIn writer: inout ByteWriter
    ) -> UInt32? {
        if numbersByOrdinal.indices.contains(ordinal), let known = numbersByOrdinal[ordinal] { return known }
        guard let number = number(of: method(), kind: kind, definingIn: &writer) else { return nil }
        guard (0..<3 * Limits.methodsPerConnection).contains(ordinal) else { return number }
        while numbersByOrdinal.count <= ordinal { numbersByOrdinal.append(nil) }
        numbersByOrdinal[ordinal] = number
        return number
    }

    /// Returns a method's number. The first use writes its definition frame, which must precede the call.
    ///
    /// - Returns: `nil` if the connection has run out of numbers, or a name is invalid.
    package mutating func number(
        of method: MethodName, kind: ProcessKind, definingIn writer: inout ByteWriter
    ) -> UInt32? {
        let key = Key(kind: kind, method: method)
        if let known = numbers[key] { return known }
        guard order.count < Limits.methodsPerConnection else { return nil }
        let number = UInt32(order.count)
        do {
            try writer.frame(.defineMethod, MethodDefinition(number, kind: kind, method: method))
        } catch {
            return nil
        }
        numbers[key] = number
        order.append(key)
        return number
    }

    /// Removes the numbers from `count` on, after their definition frames were discarded.
    mutating func rollBack(to count: Int) {
        guard order.count > count else { return }
        while order.count > count { numbers[order.removeLast()] = nil }
        numbersByOrdinal = numbersByOrdinal.map { number in number.flatMap { $0 < count ? $0 : nil } }
    }
}
