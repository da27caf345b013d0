// SPDX-License-Identifier: Apache-2.0

internal import Foundation
internal import HubCore

/// Derives the *shape* of `Codable` types, their encoded structure, for the schema by which two releases are compared.
///
/// It needs no values. It reads a type's runtime metadata, and uses `CodingProbe` to see what the type's `init(from:)`
/// first asks of a decoder. If both match a conformance that Swift would synthesize, the type is described. Otherwise
/// it is recorded as unknown.
struct ShapeReader {
    private static let scalars: [(type: any Any.Type, scalar: TypeShape.ScalarType)] = [
        (Bool.self, .bool), (String.self, .string), (Double.self, .double), (Float.self, .float),
        (Int.self, .int), (Int8.self, .int8), (Int16.self, .int16), (Int32.self, .int32), (Int64.self, .int64),
        (UInt.self, .uint), (UInt8.self, .uint8), (UInt16.self, .uint16), (UInt32.self, .uint32),
        (UInt64.self, .uint64), (Int128.self, .int128), (UInt128.self, .uint128),
        (Date.self, .date), (Data.self, .data), (UUID.self, .uuid), (URL.self, .url), (Decimal.self, .decimal),
        (Duration.self, .duration), (Void.self, .void), (Never.self, .never), (EventCursor.self, .string),
    ]
    private static let standardModules = [
        "Swift.", "Foundation.", "FoundationEssentials.", "FoundationInternationalization.",
    ]

    private var names: [ObjectIdentifier: String] = [:]
    private var takenNames = TypeShape.reservedNames
    /// The types that have a name in the schema, but are not described yet.
    private var pending: ArraySlice<(type: any Any.Type, name: String)> = []
    private var described: [SchemaDeclaration] = []

    /// The shape of a type, and a schema with only the types that it refers to.
    static func describe(_ type: any Any.Type) -> (shape: TypeShape, schema: ReleaseSchema) {
        var reader = ShapeReader()
        let shape = reader.shape(of: type)
        return (shape, reader.schema(of: []))
    }

    /// Returns a type's shape. A type that is neither a scalar nor a container is only named here, and `schema(of:)`
    /// describes it later.
    mutating func shape(of type: any Any.Type) -> TypeShape {
        if let known = Self.scalars.first(where: { $0.type == type }) { return .scalar(known.scalar) }
        if let name = names[ObjectIdentifier(type)] { return .named(name) }
        if let process = type as? any HubProcess.Type { return .process(process.kind.rawValue) }
        let text = TypeText(type)
        if text.description == "HubClient.Nothing" { return .scalar(.nothing) }
        // A generic type can nest itself without end.
        let isBounded = text.depth <= Limits.schemaTypes.depth && names.count < Limits.schemaTypes.count
        if isBounded, let (sort, arguments) = Self.container(type) {
            return .container(sort, arguments.map { shape(of: $0) })
        }
        let name = reserve(text.withoutModules)
        names[ObjectIdentifier(type)] = name
        if isBounded { pending.append((type, name)) } else { described.append(SchemaDeclaration(.unknown, name)) }
        return .named(name)
    }

    /// Describes all types that the shapes so far refer to, directly or not, and returns the complete schema.
    mutating func schema(of declarations: [SchemaDeclaration]) -> ReleaseSchema {
        while let (type, name) = pending.popFirst() {
            let declaration = declaration(of: type, named: name) ?? Self.unknown(type, named: name)
            described.append(declaration)
        }
        return ReleaseSchema(declarations + described)
    }

    /// Makes a name unique with a numeric suffix, because types of different modules or files may share a name.
    private mutating func reserve(_ name: String) -> String {
        var candidate = name
        var number = 1
        while !takenNames.insert(candidate).inserted {
            number += 1
            candidate = "\(name)_\(number)"
        }
        return candidate
    }

    /// The sort of container and its element types; `nil` if the type is no known container.
    private static func container(_ type: any Any.Type) -> (TypeShape.Container, [any Any.Type])? {
        if let type = type as? any ShapeContainer.Type { return type.container }
        // A `Deque` and its like are encoded as an array is.
        guard let collection = type as? any (RangeReplaceableCollection & Decodable).Type,
            !(type is any ShapeDeclaring.Type), TypeLayout(type).isOfValueModule,
            case .unkeyed? = try? CodingProbe.request(of: collection)
        else { return nil }
        return (.array, [collection.elementType])
    }

    /// Declares a type whose encoding is not known by its stored properties, so that a change to those still shows.
    private static func unknown(_ type: any Any.Type, named name: String) -> SchemaDeclaration {
        let layout = TypeLayout(type)
        let parts = layout.properties + (layout.cases ?? []).map { (name: $0.name, type: $0.payload ?? Void.self) }
        // Leave out the private properties of another library's type, which would only add noise to a comparison.
        let own = layout.isOfValueModule ? [] : parts
        return SchemaDeclaration(
            .unknown, name, own.map { SchemaEntry(.stored, $0.name, value: TypeText($0.type).withoutModules) })
    }

    /// Describes a type as a struct, an enum or an alias, by the container that its `init(from:)` asks for.
    ///
    /// - Returns: `nil` if the type cannot be described.
    private mutating func declaration(of type: any Any.Type, named name: String) -> SchemaDeclaration? {
        if let declaring = type as? any ShapeDeclaring.Type { return alias(name, of: declaring.shape) }
        guard let decodable = type as? any Decodable.Type else { return nil }
        let layout = TypeLayout(type)
        let text = TypeText(type).description
        if Self.standardModules.contains(where: text.hasPrefix) {
            return text.contains("<") ? nil : SchemaDeclaration(.standard, name)
        }
        // A subclass also has what its superclass encodes.
        if layout.isSubclass { return nil }
        guard let request = try? CodingProbe.request(of: decodable) else { return nil }
        switch (request, layout.cases) {
        case (.nothing, nil) where layout.isStruct && layout.properties.isEmpty: return SchemaDeclaration(.struct, name)
        case (.keyed(let keys), nil): return structure(decodable, named: name, keys: keys)
        case (.keyed(let keys), let cases?): return enumeration(decodable, named: name, keys: keys, cases: cases)
        case (.single(let content), nil):
            let inner = (type as? any RawRepresentable.Type).map { [$0.rawType] } ?? layout.properties.map(\.type)
            return inner.count == 1 && inner[0] == content && layout.enumDescriptor == nil
                ? alias(name, of: content) : nil
        case (.single(let content), _?):
            guard let type = type as? any RawRepresentable.Type, type.rawType == content else { return nil }
            return type.rawCases.map { SchemaDeclaration(.enum, name, $0) }
        default: return nil
        }
    }

    private mutating func alias(_ name: String, of content: any Any.Type) -> SchemaDeclaration {
        SchemaDeclaration(.alias, name, [SchemaEntry(.value, shapes: [shape(of: content)])])
    }

    /// Describes a struct or class; `nil` if its keys, or the first value that it decodes, do not match its properties.
    private mutating func structure(_ type: any Decodable.Type, named name: String, keys: any CodingKey.Type)
        -> SchemaDeclaration?
    {
        let stored = TypeLayout(type).properties
        guard let properties = Self.properties(under: keys, among: stored) else { return nil }
        switch (try? CodingProbe.request(of: type, upTo: .firstKey)) ?? .other {
        case .nothing, .presence: break
        case .value(let asked, let key):
            guard let first = properties.first(where: { $0.key == key }), first.type == asked,
                Self.wrapped(by: first, in: type) == nil
            else { return nil }
        default: return nil
        }
        return SchemaDeclaration(type is any Growing.Type ? .growing : .struct, name, entries(properties, of: type))
    }

    /// Describes an enum that is encoded under its cases' names; `nil` if its keys do not match its cases.
    private mutating func enumeration(
        _ type: any Decodable.Type, named name: String, keys: any CodingKey.Type, cases: [TypeLayout.Case]
    ) -> SchemaDeclaration? {
        guard let keys = keys.namedKeys else { return nil }
        var payloads: [(key: String, properties: [Property])] = []
        for key in keys {
            guard let own = cases.first(where: { $0.name == key.name }),
                case .keyed(let inner)? = try? CodingProbe.request(of: type, upTo: .payload(of: key.text)),
                let properties = Self.properties(under: inner, among: Self.values(in: own, keys: inner))
            else { return nil }
            payloads.append((key.text, properties))
        }
        let entries = payloads.map { key, properties in
            if properties.isEmpty { return SchemaEntry(.case, key) }
            let payload = SchemaDeclaration(.struct, reserve("\(name).\(key)"), self.entries(properties, of: type))
            described.append(payload)
            return SchemaEntry(.case, key, shapes: [.named(payload.name)])
        }
        return SchemaDeclaration(.enum, name, entries)
    }
}

// MARK: - Properties

extension ShapeReader {
    private typealias Property = (key: String, type: any Any.Type)
    private typealias Stored = [(name: String, type: any Any.Type)]

    /// Pairs each coding key with the stored property of the same name. A property with a wrapper is stored under that
    /// name with a leading underscore.
    ///
    /// - Returns: `nil` if a key has no property.
    private static func properties(under keys: any CodingKey.Type, among stored: Stored) -> [Property]? {
        guard let keys = keys.namedKeys else { return nil }
        let properties = keys.compactMap { key in
            (stored.first { $0.name == key.name } ?? stored.first { $0.name == "_\(key.name)" })
                .map { Property(key.text, $0.type) }
        }
        return properties.count == keys.count && properties.allSatisfy { $0.type is any Decodable.Type }
            ? properties : nil
    }

    /// The associated values of a case, under the names that Swift gives their keys.
    private static func values(in own: TypeLayout.Case, keys: any CodingKey.Type) -> Stored {
        guard let payload = own.payload else { return [] }
        // The metadata of a single value has no label.
        guard TypeLayout(payload).isTuple else { return (keys.namedKeys ?? []).prefix(1).map { ($0.name, payload) } }
        return TypeLayout(payload).fields.enumerated().map { index, field in
            (field.name.isEmpty || field.name.hasPrefix(".") ? "_\(index)" : field.name, field.type)
        }
    }

    /// The wrapped type of an optional property, whose key may be missing; `nil` for any other property.
    ///
    /// A property whose type is a generic parameter always needs its key, even if the argument is an optional.
    private static func wrapped(by property: Property, in owner: any Any.Type) -> (any Any.Type)? {
        guard let (sort, arguments) = (property.type as? any ShapeContainer.Type)?.container, sort == .optional,
            !TypeText(owner).description.contains(TypeText(property.type).description)
        else { return nil }
        return arguments.first
    }

    private mutating func entries(_ properties: [Property], of owner: any Any.Type) -> [SchemaEntry] {
        properties.sorted { $0.key < $1.key }.map { property in
            let wrapped = Self.wrapped(by: property, in: owner)
            let shape = shape(of: wrapped ?? property.type)
            return SchemaEntry(wrapped == nil ? .required : .optional, property.key, shapes: [shape])
        }
    }
}

extension CodingKey {
    /// Each case's name, and the text that it is encoded as; `nil` unless the keys are an enum.
    fileprivate static var namedKeys: [(name: String, text: String)]? {
        TypeLayout.namedValues(of: self)?.map { ($0.name, $0.value.stringValue) }
    }
}

extension RawRepresentable {
    fileprivate static var rawType: any Any.Type { RawValue.self }

    /// `nil` unless it is an enum without associated values, whose raw values are strings or numbers.
    fileprivate static var rawCases: [SchemaEntry]? {
        guard RawValue.self == String.self || RawValue.self is any Numeric.Type else { return nil }
        return TypeLayout.namedValues(of: self)?.map { name, value in
            let raw = "\(value.rawValue)"
            return SchemaEntry(RawValue.self == String.self ? .string : .number, raw, value: raw == name ? nil : name)
        }
    }
}

/// A generic type whose encoding the schema knows.
private protocol ShapeContainer {
    static var container: (TypeShape.Container, [any Any.Type]) { get }
}

extension Optional: ShapeContainer {
    fileprivate static var container: (TypeShape.Container, [any Any.Type]) { (.optional, [Wrapped.self]) }
}

extension Array: ShapeContainer {
    fileprivate static var container: (TypeShape.Container, [any Any.Type]) { (.array, [Element.self]) }
}

extension Set: ShapeContainer {
    fileprivate static var container: (TypeShape.Container, [any Any.Type]) { (.set, [Element.self]) }
}

extension Range: ShapeContainer {
    fileprivate static var container: (TypeShape.Container, [any Any.Type]) { (.range, [Bound.self]) }
}

extension ClosedRange: ShapeContainer {
    fileprivate static var container: (TypeShape.Container, [any Any.Type]) { (.closedRange, [Bound.self]) }
}

extension SendAnswer: ShapeContainer {
    fileprivate static var container: (TypeShape.Container, [any Any.Type]) { (.sendAnswer, [Value.self]) }
}

extension Dictionary: ShapeContainer {
    fileprivate static var container: (TypeShape.Container, [any Any.Type]) {
        (Key.self is any CodingKeyRepresentable.Type ? .dictionary : .pairs, [Key.self, Value.self])
    }
}
