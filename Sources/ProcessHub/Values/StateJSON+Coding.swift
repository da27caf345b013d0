// SPDX-License-Identifier: Apache-2.0

internal import Distributed
internal import Foundation
internal import HubCore
internal import HubWire

// Converts between a `Codable` state and the `StateJSON` tree that operators read and edit, without losing precision.

extension StateJSON {
    /// Encodes a value as a JSON tree. Unlike `JSONEncoder`, this sorts sets and keeps every digit of a date. So equal
    /// states have equal JSON, and an edit changes only what the operator has changed.
    package init(encoding value: some Encodable) throws {
        let root = TreeEncoder(depth: 0)
        try root.encode(value)
        self = root.json
    }

    /// - Throws: ``HubError`` that says which value does not fit the type.
    func decoded<Value: Decodable>(in actorSystem: any Sendable) throws(HubError) -> Value {
        let decoder = JSONDecoder()
        decoder.userInfo[.actorSystemKey] = actorSystem
        decoder.nonConformingFloatDecodingStrategy = .convertFromString(
            positiveInfinity: "Infinity", negativeInfinity: "-Infinity", nan: "NaN")
        decoder.dateDecodingStrategy = .custom { decoder in
            let value = try decoder.singleValueContainer()
            if (try? value.decode(String.self)) == nil,
                let seconds = try? value.decode([String: Double].self)[Date.secondsKey]
            {
                return Date(timeIntervalSinceReferenceDate: seconds)
            }
            return try DateText.date(in: value)
        }
        do {
            return try decoder.decode(Value.self, from: Data(bytes(indent: nil)))
        } catch DecodingError.dataCorrupted(let context) where context.codingPath.isEmpty {
            // Foundation reports 1.5 for an Int as malformed JSON, without a coding path.
            let number = "a number does not fit its type, such as a fraction or too large a number"
            throw Self.fault(Self.isAboutNumber(context) ? number : context.debugDescription)
        } catch {
            throw Self.fault((error as? DecodingError)?.words ?? "the state's type refuses it: \(error)")
        }
    }

    /// Whether two states would be stored as the same. It shows whether a state has survived its way through JSON.
    static func isSame<State: Encodable>(_ first: State, _ second: State) throws -> Bool {
        let exact = ValueEncoder(leaves: .decimalsAsText, limits: ValueLimits(elements: Limits.stateBytes)).sorting
        return try exact.encode(first) == exact.encode(second)
    }

    /// Compares the error with one that a fraction causes, because Foundation's words may differ between platforms.
    private static func isAboutNumber(_ context: DecodingError.Context) -> Bool {
        let sample = Result { try JSONDecoder().decode(Int.self, from: Data("1.5".utf8)) }
        guard case .failure(DecodingError.dataCorrupted(let known)) = sample else { return false }
        return known.debugDescription == context.debugDescription
    }

    fileprivate init(number: some BinaryFloatingPoint) {
        self =
            number.isFinite
            ? .literal("\(number)") : .string(number.isNaN ? "NaN" : number > 0 ? "Infinity" : "-Infinity")
    }
}

extension Date {
    /// The key of the object that represents a date which ISO 8601 cannot express exactly.
    static let secondsKey = "secondsSince2001"

    /// With the fewest digits that give the same date again.
    fileprivate var json: StateJSON {
        let seconds = timeIntervalSinceReferenceDate
        if seconds.magnitude < 1e11 {
            let whole = Date(timeIntervalSinceReferenceDate: seconds.rounded(.down))
            let start = Date.ISO8601FormatStyle().format(whole).dropLast()
            for scale in [1, 1e3, 1e6, 1e9] {
                let digits = String(Int64(scale + (timeIntervalSince(whole) * scale).rounded())).dropFirst()
                let text = "\(start)\(digits.isEmpty ? "" : ".")\(digits)Z"
                if (try? DateText.date(text)) == self { return .string(text) }
            }
        }
        return .object([Self.secondsKey: StateJSON(number: seconds)])
    }
}

/// A collection that may encode itself as a list in any order.
private protocol Unordered {
    /// How many values of that list belong to one element.
    static var valuesPerElement: Int { get }
}

extension Set: Unordered { fileprivate static var valuesPerElement: Int { 1 } }
extension Dictionary: Unordered { fileprivate static var valuesPerElement: Int { 2 } }

private final class TreeEncoder: Encoder, SingleValueEncodingContainer {
    private let depth: Int
    private var whole: StateJSON?
    private var elements: [TreeEncoder]?
    private var properties: [String: TreeEncoder] = [:]

    init(depth: Int) { self.depth = depth }

    var json: StateJSON { whole ?? elements.map { .array($0.map(\.json)) } ?? .object(properties.mapValues(\.json)) }
    var codingPath: [any CodingKey] { [] }
    var userInfo: [CodingUserInfoKey: Any] { [:] }

    func encodeNil() { whole = .null }
    // In each sort of container, the default implementations for these two types throw.
    func encode(_ value: Int128) { whole = .literal("\(value)") }
    func encode(_ value: UInt128) { whole = .literal("\(value)") }

    func encode<Value: Encodable>(_ value: Value) throws {
        guard StateJSON.allows(depth: depth) else {
            throw HubError(.tooLarge, "the state is nested deeper than \(StackFloor.jsonDepth)", outcome: .notExecuted)
        }
        whole = Self.leaves[ObjectIdentifier(Value.self)]?(value)
        if whole != nil { return }
        try value.encode(to: self)
        guard elements != nil, let width = (Value.self as? any Unordered.Type)?.valuesPerElement,
            let values = elements?.map(\.json)
        else {
            return
        }
        let starts = stride(from: 0, to: values.count, by: width).map { (values[$0].text, $0) }
        whole = .array(starts.sorted { $0.0 < $1.0 }.flatMap { values[$0.1...].prefix(width) })
    }

    private typealias Leaf = (type: ObjectIdentifier, json: @Sendable (Any) -> StateJSON?)

    private static func leaf<Value: SendableMetatype>(_ json: @escaping @Sendable (Value) -> StateJSON) -> Leaf {
        (ObjectIdentifier(Value.self), { ($0 as? Value).map(json) })
    }

    private static func leaf<Number: BinaryInteger & SendableMetatype>(_: Number.Type) -> Leaf {
        leaf { (number: Number) in .literal(number.description) }
    }

    /// The types that `JSONDecoder` reads itself. Trying a cast to each would take most of an export's time.
    private static let leaves = Dictionary(
        uniqueKeysWithValues: [
            leaf { (text: String) in .string(text) },
            leaf { (flag: Bool) in .literal(flag.description) },
            leaf { (number: Double) in StateJSON(number: number) },
            leaf { (number: Float) in StateJSON(number: number) },
            leaf { (number: Decimal) in number.isNaN ? .string("NaN") : .literal(number.description) },
            leaf { (date: Date) in date.json },
            leaf { (data: Data) in .string(data.base64EncodedString()) },
            leaf { (url: URL) in .string(url.absoluteString) },
            leaf(Int.self), leaf(Int8.self), leaf(Int16.self), leaf(Int32.self), leaf(Int64.self), leaf(Int128.self),
            leaf(UInt.self), leaf(UInt8.self), leaf(UInt16.self), leaf(UInt32.self), leaf(UInt64.self),
            leaf(UInt128.self),
        ] as [Leaf])

    func singleValueContainer() -> any SingleValueEncodingContainer { self }
    func container<Key>(keyedBy _: Key.Type) -> KeyedEncodingContainer<Key> { .init(Keyed<Key>(tree: self)) }

    func unkeyedContainer() -> any UnkeyedEncodingContainer {
        if elements == nil { elements = [] }
        return Unkeyed(tree: self)
    }

    private func property(_ name: String) -> TreeEncoder {
        let tree = properties[name] ?? TreeEncoder(depth: depth + 1)
        properties[name] = tree
        return tree
    }

    private func nextElement() -> TreeEncoder {
        let tree = TreeEncoder(depth: depth + 1)
        elements?.append(tree)
        return tree
    }

    private struct Keyed<Key: CodingKey>: KeyedEncodingContainerProtocol {
        let tree: TreeEncoder
        var codingPath: [any CodingKey] { [] }

        func encodeNil(forKey key: Key) { tree.property(key.stringValue).encodeNil() }
        func encode(_ value: some Encodable, forKey key: Key) throws {
            try tree.property(key.stringValue).encode(value)
        }
        func encode(_ value: Int128, forKey key: Key) { tree.property(key.stringValue).encode(value) }
        func encode(_ value: UInt128, forKey key: Key) { tree.property(key.stringValue).encode(value) }
        func superEncoder() -> any Encoder { tree.property("super") }
        func superEncoder(forKey key: Key) -> any Encoder { tree.property(key.stringValue) }

        func nestedContainer<Inner>(keyedBy type: Inner.Type, forKey key: Key) -> KeyedEncodingContainer<Inner> {
            superEncoder(forKey: key).container(keyedBy: type)
        }

        func nestedUnkeyedContainer(forKey key: Key) -> any UnkeyedEncodingContainer {
            superEncoder(forKey: key).unkeyedContainer()
        }
    }

    private struct Unkeyed: UnkeyedEncodingContainer {
        let tree: TreeEncoder
        var codingPath: [any CodingKey] { [] }
        var count: Int { tree.elements?.count ?? 0 }

        func encodeNil() { tree.nextElement().encodeNil() }
        func encode(_ value: some Encodable) throws { try tree.nextElement().encode(value) }
        func encode(_ value: Int128) { tree.nextElement().encode(value) }
        func encode(_ value: UInt128) { tree.nextElement().encode(value) }
        func superEncoder() -> any Encoder { tree.nextElement() }
        func nestedUnkeyedContainer() -> any UnkeyedEncodingContainer { superEncoder().unkeyedContainer() }

        func nestedContainer<Inner>(keyedBy type: Inner.Type) -> KeyedEncodingContainer<Inner> {
            superEncoder().container(keyedBy: type)
        }
    }
}
