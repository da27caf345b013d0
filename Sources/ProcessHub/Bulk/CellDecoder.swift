// SPDX-License-Identifier: Apache-2.0

internal import Foundation
internal import HubCore

/// Decodes a flat state from a row of CSV. The type of each property decides whether its cell is text, a number or JSON.
final class CellDecoder: Decoder {
    /// The cells by their ``name(ofColumn:)``.
    private let cells: [String: String]
    /// The initial state, for the properties that have no column.
    private let initial: StateJSON?
    private let actorSystem: any Sendable
    /// The columns that the type has asked for.
    private(set) var knownColumns: Set<String> = []

    init(_ cells: [String: String], initial: StateJSON?, actorSystem: any Sendable) {
        self.cells = cells
        self.initial = initial
        self.actorSystem = actorSystem
    }

    /// A header without letter case, spaces, hyphens and underscores, so that `Is late` names `isLate`.
    static func name(ofColumn header: String) -> String {
        header.lowercased().filter { !$0.isWhitespace && $0 != "-" && $0 != "_" }
    }

    var codingPath: [any CodingKey] { [] }
    var userInfo: [CodingUserInfoKey: Any] { [:] }

    private static var notFlat: HubError { StateJSON.fault("CSV needs a state that is a struct; use JSON lines") }

    func container<Key>(keyedBy _: Key.Type) -> KeyedDecodingContainer<Key> { .init(Properties<Key>(row: self)) }
    func unkeyedContainer() throws -> any UnkeyedDecodingContainer { throw Self.notFlat }
    func singleValueContainer() throws -> any SingleValueDecodingContainer { throw Self.notFlat }

    private func cell(for key: some CodingKey) -> String? {
        let name = Self.name(ofColumn: key.stringValue)
        knownColumns.insert(name)
        return cells[name]
    }

    private func value<Value: Decodable>(of cell: String) throws -> Value {
        if Value.self == String.self, let text = cell as? Value { return text }
        let word = cell.trimmingCharacters(in: .whitespaces)
        if Value.self == Bool.self {
            let flags = ["true": true, "yes": true, "1": true, "false": false, "no": false, "0": false]
            if let flag = flags[word.lowercased()] as? Value { return flag }
        }
        if let type = Value.self as? any FixedWidthInteger.Type, let number = type.init(word, radix: 10) as? Value {
            return number
        }
        // Databases write a space between the day and the time.
        for text in [cell, Value.self == Date.self ? word.replacingOccurrences(of: " ", with: "T") : word] {
            if let value: Value = try? StateJSON.string(text).decoded(in: actorSystem) { return value }
        }
        guard let json = try? StateJSON(parsing: word.utf8), let value: Value = try? json.decoded(in: actorSystem)
        else {
            let example =
                Value.self == Date.self
                ? ", such as 2030-01-31T12:00:00Z" : Value.self is any Numeric.Type ? ", such as 1234" : ""
            throw StateJSON.fault("\"\(cell.capped(bytes: 64))\" is not a valid \(Value.self)\(example)")
        }
        if let value = value as? any Encodable { try json.checkProperties(knownTo: value) }
        return value
    }

    private struct Properties<Key: CodingKey>: KeyedDecodingContainerProtocol {
        let row: CellDecoder
        var codingPath: [any CodingKey] { [] }
        var allKeys: [Key] { [] }

        func contains(_ key: Key) -> Bool { row.cell(for: key) != nil || row.initial?[key.stringValue] != nil }
        func decodeNil(forKey key: Key) -> Bool {
            row.cell(for: key)?.isEmpty ?? (row.initial?[key.stringValue] ?? .null == .null)
        }

        func decode<Value: Decodable>(_: Value.Type, forKey key: Key) throws -> Value {
            do {
                if let cell = row.cell(for: key) { return try row.value(of: cell) }
                guard let initial = row.initial?[key.stringValue] else { throw StateJSON.fault("it has no column") }
                return try initial.decoded(in: row.actorSystem)
            } catch let error as HubError {
                throw StateJSON.fault("\(key.stringValue): \(error.message)")
            }
        }

        func nestedContainer<Inner>(keyedBy _: Inner.Type, forKey _: Key) throws -> KeyedDecodingContainer<Inner> {
            throw CellDecoder.notFlat
        }
        func nestedUnkeyedContainer(forKey _: Key) throws -> any UnkeyedDecodingContainer { throw CellDecoder.notFlat }
        func superDecoder() throws -> any Decoder { throw CellDecoder.notFlat }
        func superDecoder(forKey _: Key) throws -> any Decoder { throw CellDecoder.notFlat }
    }
}

extension StateJSON {
    /// Throws if this JSON has a property that `value`, which was decoded from it, lacks. A decoder skips such a key.
    func checkProperties(knownTo value: some Encodable, or others: Set<String> = []) throws {
        let own = keyPaths().subtracting(others)
        if own.isEmpty { return }
        if let unknown = own.subtracting(try StateJSON(encoding: value).keyPaths()).min() {
            throw Self.fault("there is no property \(unknown.capped(bytes: Limits.shownBytes)) in this release")
        }
    }
}
