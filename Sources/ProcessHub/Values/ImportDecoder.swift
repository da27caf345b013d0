// SPDX-License-Identifier: Apache-2.0

internal import Distributed
internal import Foundation
internal import HubCore
internal import HubWire

/// Decodes the values of an import. Unlike `JSONDecoder`, it refuses a number that would change, and it can read a text
/// as the type of its property, which is all that a cell of CSV needs.
struct ImportDecoder: Decoder, SingleValueDecodingContainer {
    enum Reading {
        /// Only what an export writes.
        case strict
        /// Also a text that spells the value.
        case lenient
        /// Also a number for a text, because a table's column need not have the property's type.
        case table
    }

    /// What a type has done with the properties of the JSON.
    final class Audit {
        /// The top-level properties that the type has asked for.
        var asked: Set<String> = []
        /// The values that it has not read, as ``StateJSON/keyPaths(after:)`` names them.
        var unread: Set<String> = []
    }

    /// A cell without content: `nil` for an optional, and otherwise an empty text.
    static let emptyCell = StateJSON.literal("")

    var json: StateJSON
    let actorSystem: any Sendable
    var reading = Reading.strict
    var numbers = NumberText.Convention.likelyPoint
    var zone: DateText.Zone?
    /// Respells a text that is a UUID.
    var spellUUID: ((String) -> String)?
    var audit = Audit()
    var codingPath: [any CodingKey] = []
    /// The start of the paths in ``Audit/unread``.
    var place = ""
    var owner: (any Any.Type)?

    var userInfo: [CodingUserInfoKey: Any] { [.actorSystemKey: actorSystem] }

    func reading(_ json: StateJSON, _ reading: Reading) -> ImportDecoder {
        var other = self
        other.json = json
        other.reading = reading
        return other
    }

    func decodeNil() -> Bool { json == .null || json == Self.emptyCell }
    func decode(_ type: Int128.Type) throws -> Int128 { try value(type) }
    func decode(_ type: UInt128.Type) throws -> UInt128 { try value(type) }
    func decode<Value: Decodable>(_ type: Value.Type) throws -> Value { try value(type) }

    /// The strict reading comes first, so that a type which takes both `5` and `"5"` gets what was written.
    private func value<Value: Decodable>(_ type: Value.Type) throws -> Value {
        if reading == .strict { return try read(type) }
        if let value = try? reading(json, .strict).read(type) { return value }
        guard case .string(let text) = json else { return try read(type) }
        let word = text.trimmingCharacters(in: .whitespaces)
        if word.isEmpty, let value = try? reading(.null, .strict).read(type) { return value }
        if type is any RawRepresentable.Type {
            for name in [word, word.lowercased()] {
                if let value = try? reading(.string(name), .strict).read(type) { return value }
            }
        }
        guard word.utf8.first.map("\"[{".utf8.contains) == true,
            let inner = (try? StateJSON(parsing: word.utf8)) ?? StateJSON(postgresArray: word)
        else { return try reading(.string(word), reading).read(type) }
        var decoder = reading(inner, .lenient)
        decoder.numbers = .point
        return try decoder.value(type)
    }

    private func read<Value: Decodable>(_ type: Value.Type) throws -> Value {
        do {
            if let leaf = try leaf(type), let value = leaf as? Value { return value }
        } catch let fault as NumberText.Fault {
            throw mismatch(type, fault.reason)
        } catch let fault as DateText.Fault {
            throw mismatch(type, fault.rawValue + (fault == .noZone ? ", or pass --time-zone" : ""))
        }
        var owned = self
        owned.owner = type
        do { return try Value(from: owned) } catch DecodingError.dataCorrupted where isWord(for: type) {
            throw mismatch(type)
        }
    }

    /// Whether the standard library's error would leave out the text, or show it without quotes.
    private func isWord(for type: any Any.Type) -> Bool {
        reading != .strict && (type is any RawRepresentable.Type || type is UUID.Type)
    }

    /// An error that a type's own initializer can catch, as it would catch that of any decoder.
    private func mismatch(_ type: any Any.Type, _ advice: String = "", named name: String? = nil) -> DecodingError {
        let shown =
            switch json {
            case Self.emptyCell: "an empty cell"
            case .string(let text): "\"\(text.capped(bytes: 64))\""
            case .literal(let text): text.capped(bytes: 64)
            case .array: "a list"
            case .object: "an object"
            }
        let why = "\(shown) is not a valid \(name ?? "\(type)")\(advice.isEmpty ? "" : ": ")\(advice)"
        let context = DecodingError.Context(codingPath: codingPath, debugDescription: why)
        return json == .null ? .valueNotFound(type, context) : .typeMismatch(type, context)
    }
}

// MARK: - Texts, numbers and dates

extension ImportDecoder {
    private static let flags = [
        "true": true, "t": true, "yes": true, "y": true, "1": true,
        "false": false, "f": false, "no": false, "n": false, "0": false,
    ]

    private static let specials: [String: Double] = ["NaN": .nan, "Infinity": .infinity, "-Infinity": -.infinity]

    /// - Returns: `nil` if the type decodes itself.
    private func leaf(_ type: any Any.Type) throws -> Any? {
        let text: String? = if case .string(let text) = json { text } else { json == Self.emptyCell ? "" : nil }
        let literal: String? = if case .literal(let word) = json, !decodeNil() { word } else { nil }
        let spelled = literal ?? (reading == .strict ? nil : text)
        func need<Value>(_ value: Value?, _ advice: String = "") throws -> Value {
            guard let value else { throw mismatch(type, decodeNil() ? "the property is not optional" : advice) }
            return value
        }
        func number(isWhole: Bool = false, isExact: Bool = false) throws -> NumberText {
            let word = try need(decodeNil() ? nil : spelled)
            let number = try NumberText(word, in: literal == nil ? numbers : .point, isWhole: isWhole)
            if isExact { try number.checkDigits(isTyped: literal != nil) }
            return number
        }
        let special =
            (text.flatMap { Self.specials[$0] }) ?? spelled.flatMap { ["inf": .infinity, "-inf": -.infinity][$0] }
        switch type {
        case is String.Type:
            if let text, let spellUUID, UUID(uuidString: text) != nil { return spellUUID(text) }
            return try need(text ?? (reading == .table ? literal : nil), "put it in quotes")
        case is Bool.Type:
            let flag =
                reading == .strict ? literal.flatMap { Bool($0) } : spelled.flatMap { Self.flags[$0.lowercased()] }
            return try need(flag, "write true or false")
        case is Double.Type: return try special ?? number().float(Double.self)
        case is Float.Type: return try special.map { Float($0) } ?? number().float(Float.self)
        case is Decimal.Type: return try spelled == "NaN" ? Decimal.nan : number(isExact: true).decimal()
        case is Date.Type:
            if case .object(let parts) = json, parts.count == 1, let seconds = parts[Date.secondsKey] {
                return Date(timeIntervalSinceReferenceDate: try reading(seconds, .strict).read(Double.self))
            }
            return try DateText.date(need(decodeNil() ? nil : text, DateText.Fault.form.rawValue), in: zone)
        case is Data.Type:
            return try need(
                text.flatMap { Data(base64Encoded: $0) } ?? spelled.flatMap(Data.init(postgresBytes:)),
                "write it in Base64")
        case is URL.Type: return try need(text.flatMap { URL(string: $0) })
        case let type as any FixedWidthInteger.Type: return try number(isWhole: true, isExact: true).integer(type)
        default: return nil
        }
    }
}

// MARK: - Objects and lists

extension ImportDecoder {
    func singleValueContainer() -> any SingleValueDecodingContainer { self }

    func container<Key>(keyedBy _: Key.Type) throws -> KeyedDecodingContainer<Key> {
        guard case .object(let values) = json else {
            throw mismatch([String: Any].self, #"write JSON, such as {"a":1}"#, named: "object")
        }
        for (key, value) in values where value != .null { audit.unread.insert(place + key) }
        return KeyedDecodingContainer(Properties(base: self, values: values))
    }

    func unkeyedContainer() throws -> any UnkeyedDecodingContainer {
        if case .array(let values) = json { return Elements(base: self, values: values) }
        // PostgreSQL's empty array is JSON's empty object.
        if reading != .strict, json == .object([:]) { return Elements(base: self, values: []) }
        throw mismatch([Any].self, #"write JSON, such as ["a","b"]"#, named: "list")
    }

    private func child(_ json: StateJSON, at key: some CodingKey, step: String) -> ImportDecoder {
        var child = reading(json, reading == .table && !codingPath.isEmpty ? .lenient : reading)
        child.codingPath.append(key)
        child.place += "\(step)."
        child.owner = nil
        return child
    }

    private struct Properties<Key: CodingKey>: KeyedDecodingContainerProtocol {
        let base: ImportDecoder
        let values: [String: StateJSON]

        var codingPath: [any CodingKey] { base.codingPath }
        var allKeys: [Key] { values.keys.sorted().compactMap { Key(stringValue: $0) } }

        func contains(_ key: Key) -> Bool { note(key) != nil }
        func decode(_ type: Int128.Type, forKey key: Key) throws -> Int128 { try child(key).value(type) }
        func decode(_ type: UInt128.Type, forKey key: Key) throws -> UInt128 { try child(key).value(type) }
        func decode<Value: Decodable>(_ type: Value.Type, forKey key: Key) throws -> Value {
            try child(key).value(type)
        }

        /// An empty text is `nil` for a number. The two functions below keep it for the types that can hold it.
        func decodeNil(forKey key: Key) throws -> Bool {
            let child = try child(key)
            return child.decodeNil() || (child.reading != .strict && child.json == .string(""))
        }
        func decodeIfPresent(_: String.Type, forKey key: Key) throws -> String? {
            contains(key) ? try child(key).value(String?.self) : nil
        }
        func decodeIfPresent<Value: Decodable>(_: Value.Type, forKey key: Key) throws -> Value? {
            contains(key) ? try child(key).value(Value?.self) : nil
        }

        func nestedContainer<Inner>(keyedBy type: Inner.Type, forKey key: Key) throws -> KeyedDecodingContainer<Inner> {
            try child(key).container(keyedBy: type)
        }
        func nestedUnkeyedContainer(forKey key: Key) throws -> any UnkeyedDecodingContainer {
            try child(key).unkeyedContainer()
        }
        func superDecoder() throws -> any Decoder { try child(PathKey.superclass) }
        func superDecoder(forKey key: Key) throws -> any Decoder { try child(key) }

        private func note(_ key: some CodingKey) -> StateJSON? {
            if codingPath.isEmpty { base.audit.asked.insert(key.stringValue) }
            return values[key.stringValue]
        }

        private func child(_ key: some CodingKey) throws -> ImportDecoder {
            guard let json = try note(key) ?? grown(key) else {
                throw DecodingError.keyNotFound(key, .init(codingPath: codingPath, debugDescription: "it is missing"))
            }
            base.audit.unread.remove(base.place + key.stringValue)
            return base.child(json, at: key, step: key.stringValue)
        }

        /// The default of a `Growing` type, unless an unknown key may be the former name of the missing one.
        private func grown(_ key: some CodingKey) throws -> StateJSON? {
            guard let type = base.owner as? any Growing.Type,
                case .object(let defaults) = try StateJSON(encoding: type.init()),
                values.keys.allSatisfy({ Key(stringValue: $0) != nil || defaults[$0] != nil })
            else { return nil }
            return defaults[key.stringValue]
        }
    }

    private struct Elements: UnkeyedDecodingContainer {
        let base: ImportDecoder
        let values: [StateJSON]
        var currentIndex = 0

        var codingPath: [any CodingKey] { base.codingPath }
        var count: Int? { values.count }
        var isAtEnd: Bool { currentIndex == values.count }

        mutating func decodeNil() -> Bool {
            guard !isAtEnd, values[currentIndex] == .null else { return false }
            currentIndex += 1
            return true
        }
        mutating func decode(_ type: Int128.Type) throws -> Int128 { try next { try $0.value(type) } }
        mutating func decode(_ type: UInt128.Type) throws -> UInt128 { try next { try $0.value(type) } }
        mutating func decode<Value: Decodable>(_ type: Value.Type) throws -> Value { try next { try $0.value(type) } }
        mutating func superDecoder() throws -> any Decoder { try next { $0 } }
        mutating func nestedContainer<Key>(keyedBy type: Key.Type) throws -> KeyedDecodingContainer<Key> {
            try next { try $0.container(keyedBy: type) }
        }
        mutating func nestedUnkeyedContainer() throws -> any UnkeyedDecodingContainer {
            try next { try $0.unkeyedContainer() }
        }

        /// Moves on only if the element was read, so that a type can try again.
        private mutating func next<Value>(_ read: (ImportDecoder) throws -> Value) throws -> Value {
            guard !isAtEnd else {
                let context = DecodingError.Context(codingPath: codingPath, debugDescription: "the list is too short")
                throw DecodingError.valueNotFound(Value.self, context)
            }
            let value = try read(base.child(values[currentIndex], at: PathKey(intValue: currentIndex), step: "*"))
            currentIndex += 1
            return value
        }
    }
}
