// SPDX-License-Identifier: Apache-2.0

internal import HubCore

@_silgen_name("swift_reflectionMirror_recursiveCount")
private func fieldCount(of type: any Any.Type) -> Int

/// - Parameter facts: receives the field's name, a function that frees it, and two flags.
@_silgen_name("swift_reflectionMirror_recursiveChildMetadata")
private func fieldType(of type: any Any.Type, at index: Int, facts: UnsafeMutableRawPointer) -> any Any.Type

/// Reads the keys under which a type encodes its properties, without a value of the type.
///
/// A value would need a process's initializer, which must not run only because a node starts.
enum PropertyPaths {
    /// The sorted paths, as in `address.zip`. They lead into structs and optionals, and not into collections.
    ///
    /// - Returns: `nil` unless the type's keys are an enum, or if it has too many.
    static func of(_ type: any Decodable.Type) -> [String]? {
        var paths: [String] = []
        add(type, under: "", depth: 1, to: &paths)
        return paths.isEmpty && keys(of: type) == nil || paths.count > Limits.shape.properties ? nil : paths.sorted()
    }

    private static func add(_ type: any Decodable.Type, under prefix: String, depth: Int, to paths: inout [String]) {
        guard depth <= Limits.shape.depth, paths.count <= Limits.shape.properties, let (owner, names) = keys(of: type)
        else { return }
        let types = fields(of: owner)
        for name in names {
            paths.append(prefix + name)
            guard let inner = types[name] as? any Decodable.Type else { continue }
            add(inner, under: prefix + name + ".", depth: depth + 1, to: &paths)
        }
    }

    private static func keys(of type: any Decodable.Type) -> (owner: any Any.Type, names: [String])? {
        do {
            _ = try type.init(from: KeyProbe(owner: type))
            // A struct without properties asks for nothing.
            return kind(of: type) == structKind && fieldCount(of: type) == 0 ? (type, []) : nil
        } catch {
            return (error as? KeyProbe.Stop)?.keys
        }
    }

    private static func fields(of type: any Any.Type) -> [String: any Any.Type] {
        guard kind(of: type) == structKind else { return [:] }
        var fields: [String: any Any.Type] = [:]
        for index in 0..<fieldCount(of: type) {
            // The name of a struct's field is a constant of the binary.
            var facts: (name: UnsafePointer<CChar>?, UInt, UInt, UInt) = (nil, 0, 0, 0)
            let field = withUnsafeMutablePointer(to: &facts) { fieldType(of: type, at: index, facts: $0) }
            if let name = facts.name { fields[String(cString: name)] = field }
        }
        return fields
    }

    private static let (structKind, enumKind): (UInt, UInt) = (0x200, 0x201)

    private static func kind(of type: any Any.Type) -> UInt { metadata(of: type).load(as: UInt.self) }
    private static func metadata(of type: any Any.Type) -> UnsafeRawPointer {
        unsafeBitCast(type, to: UnsafeRawPointer.self)
    }

    /// The cases of an enum without payloads are the numbers from 0, and its descriptor counts them.
    fileprivate static func names<Key: CodingKey>(of type: Key.Type) -> [String]? {
        guard kind(of: type) == enumKind, MemoryLayout<Key>.size <= 2 else { return nil }
        let descriptor = metadata(of: type).load(fromByteOffset: MemoryLayout<UInt>.size, as: UnsafeRawPointer.self)
        guard descriptor.load(fromByteOffset: 20, as: UInt32.self) & 0xFF_FFFF == 0 else { return nil }
        return (0..<descriptor.load(fromByteOffset: 24, as: UInt32.self)).map { number in
            withUnsafeBytes(of: number.littleEndian) { $0.load(as: Key.self) }.stringValue
        }
    }
}

/// Ends a type's `init(from:)` at its first request, so that no code sees a made-up value.
private struct KeyProbe: Decoder, SingleValueDecodingContainer {
    struct Stop: Error {
        var keys: (owner: any Any.Type, names: [String])?
    }

    let owner: any Any.Type
    var depth = 0
    var codingPath: [any CodingKey] { [] }
    var userInfo: [CodingUserInfoKey: Any] { [:] }

    func container<Key: CodingKey>(keyedBy type: Key.Type) throws -> KeyedDecodingContainer<Key> {
        throw Stop(keys: PropertyPaths.names(of: type).map { (owner, $0) })
    }

    func unkeyedContainer() throws -> any UnkeyedDecodingContainer { throw Stop() }
    func singleValueContainer() -> any SingleValueDecodingContainer { self }
    func decodeNil() -> Bool { false }

    /// An optional, or another wrapper, has the keys of its content. A scalar ends at the limit.
    func decode<T: Decodable>(_ type: T.Type) throws -> T {
        guard depth < Limits.shape.depth else { throw Stop() }
        return try T(from: KeyProbe(owner: type, depth: depth + 1))
    }
}
