// SPDX-License-Identifier: Apache-2.0

/// Marks a property of an ``Entity`` that is not saved, such as a cache.
///
/// The property has its initial value again after a sleep, a move or a restart. A call that throws does not undo a
/// change of it.
@propertyWrapper
public struct Transient<Value>: Unsaved {
    /// The property's value.
    public var wrappedValue: Value

    /// Wraps the property's initial value.
    public init(wrappedValue: Value) { self.wrappedValue = wrappedValue }
}

extension Transient: Sendable where Value: Sendable {}

/// Recognizes a ``Transient`` of any value.
protocol Unsaved {}
