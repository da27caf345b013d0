// SPDX-License-Identifier: Apache-2.0

internal import HubCore

#if canImport(FoundationEssentials)
    internal import FoundationEssentials
#else
    internal import Foundation
#endif

/// A part of an entity's state that queries can compare and sort by.
///
/// See <doc:Queries>.
public struct Field<State>: @unchecked Sendable {  // A key path does not change.
    let name: String
    let path: PartialKeyPath<State>
    /// `nil` if a field cannot have the type.
    let shape: FieldShape?
    let value: (State) -> FieldValue

    /// Declares a field. The hub's initializer throws if its name or type is not allowed.
    ///
    /// - Parameters:
    ///   - name: what it is stored and shown as. Give it a new name when its meaning changes.
    ///   - path: leads to a `String`, `Bool`, `Date`, `UUID`, an integer or a floating-point number, or to a
    ///     `RawRepresentable`, an optional or a collection of one. It may be computed, from the state alone.
    ///   - other: the name of another field. A query for one value of this field, sorted by that one, then reads only
    ///     its page, however many entities have the value.
    public init<Value>(_ name: String, _ path: KeyPath<State, Value>, sortedBy other: String? = nil) {
        let form = FieldForm<Value>.known
        var shape = form?.shape
        shape?.name = name
        shape?.sortedBy = other
        (self.name, self.path, self.shape) = (name, path, shape)
        value = { form?.value($0[keyPath: path]) ?? .none }
    }
}

/// The checked fields of a kind.
final class FieldTable<State>: Sendable {
    let declared: [Field<State>]
    let set: FieldSet

    init(_ fields: [Field<State>], of kind: ProcessKind) throws(HubError) {
        if let field = fields.first(where: { $0.shape == nil }) {
            let why =
                "\(kind): the field \(field.name) is a \(TypeText(type(of: field.path).valueType)), but must be a String, "
                + "Bool, Date, UUID or number, or a RawRepresentable, an optional or a collection of one"
            throw HubError(.invalidConfiguration, why, outcome: .notExecuted)
        }
        (declared, set) = (fields, try FieldSet(fields.compactMap(\.shape), of: kind))
    }

    func values(of state: State) -> [FieldValue] { declared.map { $0.value(state) } }
}

/// How the values of a type become those of a field.
struct FieldForm<Value> {
    var shape: FieldShape
    let value: (Value) -> FieldValue

    /// `nil` if they cannot.
    static var known: FieldForm? {
        let form: Any? =
            switch Value.self {
            case is String.Type: FieldForm<String>(shape: .init(.text)) { .text($0) }
            case is Int.Type: FieldForm<Int>(shape: .init(.integer)) { .integer(Int128($0)) }
            case is Double.Type: FieldForm<Double>(shape: .init(.number)) { .number($0) }
            case is Bool.Type: FieldForm<Bool>(shape: .init(.bool)) { .bool($0) }
            case is Date.Type: FieldForm<Date>(shape: .init(.date)) { .date($0.timeIntervalSinceReferenceDate) }
            case is UUID.Type: FieldForm<UUID>(shape: .init(.uuid)) { .text($0.uuidString) }
            case let type as any FixedWidthInteger.Type: FieldForms.of(integer: type)
            case let type as any BinaryFloatingPoint.Type: FieldForms.of(number: type)
            case let type as any OptionalField.Type: type.fieldForm
            case let type as any RawRepresentable.Type: FieldForms.of(raw: type)
            case let type as any Collection.Type: FieldForms.of(collection: type)
            default: nil
            }
        return form as? FieldForm
    }
}

/// Each function returns the ``FieldForm`` of its type, if there is one.
private enum FieldForms {
    static func of<Value: FixedWidthInteger>(integer _: Value.Type) -> Any? {
        Value.bitWidth > 64 ? nil : FieldForm<Value>(shape: .init(.integer)) { .integer(Int128($0)) }
    }

    static func of<Value: BinaryFloatingPoint>(number _: Value.Type) -> Any? {
        FieldForm<Value>(shape: .init(.number)) { .number(Double($0)) }
    }

    static func of<Value: RawRepresentable>(raw _: Value.Type) -> Any? {
        guard let form = FieldForm<Value.RawValue>.known else { return nil }
        return FieldForm<Value>(shape: form.shape) { form.value($0.rawValue) }
    }

    static func of<Value: Collection>(collection _: Value.Type) -> Any? {
        guard var form = FieldForm<Value.Element>.known, !form.shape.isList else { return nil }
        form.shape.isList = true
        return FieldForm<Value>(shape: form.shape) { [form] in .list($0.map(form.value)) }
    }
}

private protocol OptionalField {
    static var fieldForm: Any? { get }
}

extension Optional: OptionalField {
    fileprivate static var fieldForm: Any? {
        guard var form = FieldForm<Wrapped>.known else { return nil }
        form.shape.isOptional = true
        return FieldForm<Self>(shape: form.shape) { [form] in
            $0.map(form.value) ?? (form.shape.isList ? .list([]) : .none)
        }
    }
}
