// SPDX-License-Identifier: Apache-2.0

internal import Foundation
internal import HubCore
internal import Synchronization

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

    fileprivate typealias Keys = (owner: any Any.Type, names: [String])

    /// One entry for each type of the program that was asked about.
    private static let known = Mutex<[ObjectIdentifier: Keys?]>([:])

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

    private static func keys(of type: any Decodable.Type) -> Keys? {
        if let keys = known.withLock({ $0[ObjectIdentifier(type)] }) { return keys }
        let answer = KeyProbe.Answer()
        // Only the conformance crosses to the thread, and this one waits for it.
        nonisolated(unsafe) let type = type
        Thread.detachNewThread {
            let isMade = (try? type.init(from: KeyProbe(owner: type, answer: answer))) != nil
            // A struct without properties asks for nothing.
            answer.give(isMade && kind(of: type) == structKind && fieldCount(of: type) == 0 ? (type, []) : nil)
        }
        let keys = answer.wait()
        known.withLock { $0[ObjectIdentifier(type)] = .some(keys) }
        return keys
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
///
/// It ends the thread and does not throw, because the initializer may ask with `try!`.
private struct KeyProbe: Decoder, SingleValueDecodingContainer {
    final class Answer: Sendable {
        private let keys = Mutex<PropertyPaths.Keys?>(nil)
        private let isGiven = DispatchSemaphore(value: 0)

        func give(_ found: PropertyPaths.Keys?) {
            keys.withLock { $0 = found }
            isGiven.signal()
        }

        func wait() -> PropertyPaths.Keys? {
            isGiven.wait()
            return keys.withLock { $0 }
        }
    }

    let owner: any Any.Type
    let answer: Answer
    var depth = 0
    var codingPath: [any CodingKey] { [] }
    /// An initializer may rely on what a real decoder has here.
    var userInfo: [CodingUserInfoKey: Any] { end(with: nil) }

    func container<Key: CodingKey>(keyedBy type: Key.Type) -> KeyedDecodingContainer<Key> {
        end(with: PropertyPaths.names(of: type).map { (owner, $0) })
    }

    func unkeyedContainer() -> any UnkeyedDecodingContainer { end(with: nil) }
    func singleValueContainer() -> any SingleValueDecodingContainer { self }
    func decodeNil() -> Bool { false }

    /// An optional, or another wrapper, has the keys of its content. A scalar ends at the limit.
    func decode<T: Decodable>(_ type: T.Type) -> T {
        if depth < Limits.shape.depth { _ = try? T(from: KeyProbe(owner: type, answer: answer, depth: depth + 1)) }
        end(with: nil)
    }

    private func end(with keys: PropertyPaths.Keys?) -> Never {
        answer.give(keys)
        pthread_exit(nil)
    }
}
