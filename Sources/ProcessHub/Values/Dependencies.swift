// SPDX-License-Identifier: Apache-2.0

/// The values that a hub gives to its processes and hooks on one node, such as a database pool, keyed by their types.
///
/// The key may be a protocol, so that a test can pass a fake. To pass two values of one type, wrap each in a type of
/// its own.
public struct Dependencies: Sendable {
    private(set) var values: [ObjectIdentifier: any Sendable] = [:]

    /// The value for a type; `nil` if there is none.
    public subscript<Value: Sendable>(_ type: Value.Type) -> Value? {
        get { values[ObjectIdentifier(type)].flatMap { $0 as? Value } }
        set { values[ObjectIdentifier(type)] = newValue.map { $0 as any Sendable } }
    }

}
