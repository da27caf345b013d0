// SPDX-License-Identifier: Apache-2.0

internal import Distributed
internal import Foundation

@_silgen_name("swift_reflectionMirror_recursiveCount")
private func fieldCount(of type: any Any.Type) -> Int

/// - Parameter facts: receives the field's name, a function that frees it, and two flags.
@_silgen_name("swift_reflectionMirror_recursiveChildMetadata")
private func fieldType(of type: any Any.Type, at index: Int, facts: UnsafeMutableRawPointer) -> any Any.Type

@_silgen_name("swift_reflectionMirror_recursiveChildOffset")
private func fieldOffset(of type: any Any.Type, at index: Int) -> Int

/// Reads a type's stored properties and enum cases from Swift's runtime metadata, without a value of the type.
struct TypeLayout {
    private enum Kind: UInt {
        case structure = 0x200, enumeration, optional
        case tuple = 0x301
    }

    /// Byte offsets in an enum's type descriptor.
    private enum Descriptor {
        static let caseTable = 16
        /// Only the low 24 bits are the count.
        static let payloadCaseCount = 20
        static let emptyCaseCount = 24
    }

    /// Byte offsets in the table of an enum's cases, which is a header and then one record for each case.
    private enum CaseTable {
        static let count = 12
        static let firstRecord = 16
        static let recordBytes = 12
        static let typeInRecord = 4
        static let nameInRecord = 8
    }

    /// The collections of these modules have value semantics, although they keep their content in an object.
    private static let valueModules = [
        "Swift.", "Foundation.", "FoundationEssentials.", "FoundationInternationalization.", "__C.", "HubCore.",
        "ProcessHub.", "OrderedCollections.", "DequeModule.", "HashTreeCollections.",
    ]

    /// The types of Swift and Foundation that have value semantics, although their properties do not show it.
    private static let knownValues: [any Any.Type] = [
        Bool.self, Character.self, Unicode.Scalar.self, Duration.self, Data.self, Date.self, UUID.self, URL.self,
        Decimal.self, TimeZone.self, Locale.self, Calendar.self, DateComponents.self,
    ]

    private let type: any Any.Type

    init(_ type: any Any.Type) { self.type = type }

    private var metadata: UnsafeRawPointer { unsafeBitCast(type, to: UnsafeRawPointer.self) }
    private var kind: Kind? { Kind(rawValue: metadata.load(as: UInt.self)) }
    var isStruct: Bool { kind == .structure }
    var isTuple: Bool { kind == .tuple }
    var isSubclass: Bool { (type as? AnyClass).flatMap { _getSuperclass($0) } != nil }
    var isOfValueModule: Bool { Self.valueModules.contains(where: String(reflecting: type).hasPrefix) }

    /// Empty unless it is a struct or a tuple.
    var fields: [(name: String, type: any Any.Type)] { type is AnyClass ? [] : properties }

    /// Like ``fields``, but also of a class.
    var properties: [(name: String, type: any Any.Type)] { storage.map { ($0.name, $0.type) } }

    /// Like ``properties``, with whether each is a `var`.
    var storage: [(name: String, type: any Any.Type, isVariable: Bool)] {
        guard kind == .structure || kind == .tuple || type is AnyClass else { return [] }
        return (0..<fieldCount(of: type)).map { index in
            // The name of a struct's field is a constant of the binary.
            var facts: (name: UnsafePointer<CChar>?, UInt, isStrong: Bool, isVariable: Bool, UInt)
            facts = (nil, 0, false, false, 0)
            let field = withUnsafeMutablePointer(to: &facts) { fieldType(of: type, at: index, facts: $0) }
            return (facts.name.map { String(cString: $0) } ?? "", field, facts.isVariable)
        }
    }

    /// The distance of a stored property from the address of its object; `nil` if there is none of this name and type.
    func offset(of name: String, as stored: any Any.Type) -> Int? {
        properties.firstIndex { $0.name == name && $0.type == stored }.map { fieldOffset(of: type, at: $0) }
    }

    var enumDescriptor: UnsafeRawPointer? {
        guard kind == .enumeration || kind == .optional else { return nil }
        return metadata.load(fromByteOffset: MemoryLayout<UInt>.size, as: UnsafeRawPointer.self)
    }

    /// Whether a copy of a value may share something with it: an object, a pointer, a closure, or any type that is not
    /// known to be a plain value. References to processes do not count.
    var hasObjects: Bool { plainTypes == nil }

    /// Whether Swift has written the coding of every type in a value, so that its encoding depends on nothing else.
    ///
    /// A hand-written `encode(to:)` that uses the keys which Swift makes cannot be told from that.
    var hasSynthesizedCoding: Bool { plainTypes?.allSatisfy { TypeLayout($0).isCodingSynthesized } == true }

    /// The type, and all that its values hold at any depth; `nil` unless each of them is a plain value.
    private var plainTypes: [any Any.Type]? {
        var found: [ObjectIdentifier: any Any.Type] = [:]
        var open = [type]
        while let next = open.popLast() {
            guard !(next is any DistributedActor.Type), found.updateValue(next, forKey: ObjectIdentifier(next)) == nil
            else { continue }
            // A generic enum can nest itself without end.
            guard found.count < 10_000, let parts = TypeLayout(next).parts else { return nil }
            open += parts
        }
        return Array(found.values)
    }

    /// The types that a value consists of; `nil` if a copy of the value may share something with it.
    private var parts: [any Any.Type]? {
        if let enumDescriptor {
            return Self.payloadCount(in: enumDescriptor) == 0 ? [] : cases?.compactMap(\.payload)
        }
        guard isStruct else { return isTuple ? fields.map(\.type) : nil }
        let name = String(reflecting: type)
        if Self.knownValues.contains(where: { $0 == type }) { return [] }
        if ["HubCore.", "ProcessHub."].contains(where: name.hasPrefix), !name.contains("<") { return [] }
        if isOfValueModule {
            if type is any Numeric.Type { return [] }
            let ownsElements =
                type is any RangeReplaceableCollection.Type || type is any ExpressibleByArrayLiteral.Type
                || type is any ExpressibleByDictionaryLiteral.Type
            if ownsElements, let sequence = type as? any Sequence.Type { return [sequence.elementType] }
        }
        // The runtime lists no properties of a type without reflection data, gives `Void` for a type that it cannot
        // read, and may leave out some of a C struct.
        func isEmpty<Value>(_: Value.Type) -> Bool { MemoryLayout<Value>.size == 0 }
        let parts = fields.map(\.type)
        if parts.isEmpty { return _openExistential(type, do: isEmpty) ? [] : nil }
        return parts.contains { $0 == Void.self } || name.hasPrefix("__C.") ? nil : parts
    }

    private var isCodingSynthesized: Bool {
        guard !isOfValueModule, let decodable = type as? any Decodable.Type else { return isOfValueModule || isTuple }
        switch try? CodingProbe.request(of: decodable) {
        // Swift's own keys have no raw values, and name every property.
        case .keyed(let keys)?:
            return !(keys is any RawRepresentable.Type)
                && TypeLayout(keys).cases.map { $0.count == cases?.count ?? fields.count } == true
        case .single?: return type is any RawRepresentable.Type
        default: return false
        }
    }

    typealias Case = (name: String, payload: (any Any.Type)?)

    /// `nil` unless it is an enum whose cases can be read. Those with payloads come first.
    var cases: [Case]? {
        guard let descriptor = enumDescriptor, let table = Self.target(of: descriptor + Descriptor.caseTable) else {
            return nil
        }
        var cases: [Case] = []
        for index in 0..<Int(table.load(fromByteOffset: CaseTable.count, as: UInt32.self)) {
            let record = table + CaseTable.firstRecord + CaseTable.recordBytes * index
            let start = Self.target(of: record + CaseTable.typeInRecord)
            let payload = start.flatMap { resolve(name: $0.assumingMemoryBound(to: UInt8.self), in: descriptor) }
            if payload == nil, index < Self.payloadCount(in: descriptor) { return nil }
            let name = Self.target(of: record + CaseTable.nameInRecord).map {
                String(cString: $0.assumingMemoryBound(to: CChar.self))
            }
            cases.append((name ?? "", payload))
        }
        return cases.count < Self.payloadCount(in: descriptor) ? nil : cases
    }

    private func resolve(name: UnsafePointer<UInt8>, in descriptor: UnsafeRawPointer) -> (any Any.Type)? {
        var length = 0
        while name[length] != 0 { length += MangledName.length(ofReference: name[length]) ?? 1 }
        // The generic arguments follow the metadata's kind and descriptor.
        let arguments = metadata + 2 * MemoryLayout<UInt>.size
        return _getTypeByMangledNameInContext(
            name, UInt(length), genericContext: descriptor, genericArguments: arguments)
    }

    private static func payloadCount(in descriptor: UnsafeRawPointer) -> Int {
        Int(descriptor.load(fromByteOffset: Descriptor.payloadCaseCount, as: UInt32.self) & 0xFF_FFFF)
    }

    /// The cases of an enum without payloads are the numbers from 0, and its descriptor counts them.
    static func values<Value>(of type: Value.Type) -> [Value]? {
        guard MemoryLayout<Value>.size <= 2, let descriptor = TypeLayout(type).enumDescriptor,
            payloadCount(in: descriptor) == 0
        else { return nil }
        return (0..<descriptor.load(fromByteOffset: Descriptor.emptyCaseCount, as: UInt32.self)).map { number in
            withUnsafeBytes(of: number.littleEndian) { $0.load(as: Value.self) }
        }
    }

    /// Like ``values(of:)``, with the names of the cases.
    static func namedValues<Value>(of type: Value.Type) -> [(name: String, value: Value)]? {
        // An enum of Objective-C has other numbers, and lists no cases.
        guard let descriptor = TypeLayout(type).enumDescriptor, let names = TypeLayout(type).cases?.map(\.name),
            names.count == descriptor.load(fromByteOffset: Descriptor.emptyCaseCount, as: UInt32.self),
            !names.contains("")
        else { return nil }
        return values(of: type).map { zip(names, $0).map { ($0, $1) } }
    }

    /// Follows a relative pointer, which is a 32-bit distance from its own address.
    private static func target(of offset: UnsafeRawPointer) -> UnsafeRawPointer? {
        let distance = offset.load(as: Int32.self)
        return distance == 0 ? nil : offset + Int(distance)
    }
}

extension Sequence {
    static var elementType: any Any.Type { Element.self }
}
