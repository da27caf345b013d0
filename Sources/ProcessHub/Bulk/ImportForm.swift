// SPDX-License-Identifier: Apache-2.0

internal import Foundation
internal import HubCore
internal import HubWire

/// Checks the rows of an import against a kind of entity, and turns each into an id and a state.
///
/// A property that a row lacks is left out of the encoded state too. Each entity then takes it from its own initial state,
/// which may have a fresh `UUID`.
struct ImportForm<E: Entity> {
    typealias Imported = (id: ChildID, state: StateImport)

    private let kind: ProcessKind
    private let codec: Codec
    private let options: ImportOptions
    private let keyColumn: String
    /// Has the settings for all rows.
    private let decoder: ImportDecoder
    /// The properties of the initial state; `nil` unless it is a struct.
    private var initial: [String: StateJSON]?
    /// Those without which the type cannot be decoded.
    private var required: [String: StateJSON] = [:]
    /// The properties that the type reads, by their ``RowReader/name(ofColumn:)``.
    private var properties: [String: [String]] = [:]

    init(_ kind: ProcessKind, initial state: E.State?, for batch: ImportBatch, on node: Node) throws {
        self.kind = kind
        codec = node.calls.stateCodec
        options = batch.options ?? ImportOptions()
        keyColumn = options.keyHeader
        let numbers: NumberText.Convention =
            options.decimalMark.map { $0 == .point ? .point : .comma }
            ?? (batch.delimiter ?? "," == "," ? .likelyPoint : .unknown)
        decoder = ImportDecoder(
            json: .null, actorSystem: node.actorSystem, numbers: numbers, zone: try options.zone(),
            spellUUID: options.uuidCase.map { spelling in { spelling.spell($0) } })
        guard case .object(let values)? = state.flatMap({ try? StateJSON(encoding: $0) }) else { return }
        initial = values
        required = values.filter { name, _ in
            (try? E.State(from: decoder(of: .object(values.filter { $0.key != name }), .strict))) == nil
        }
        let probe = decoder(of: .object(values), .strict)
        _ = try? E.State(from: probe)
        properties = Dictionary(grouping: probe.audit.asked.sorted(), by: RowReader.name(ofColumn:))
    }

    private func decoder(of json: StateJSON, _ reading: ImportDecoder.Reading) -> ImportDecoder {
        var fresh = decoder.reading(json, reading)
        fresh.audit = ImportDecoder.Audit()
        return fresh
    }

    /// Throws if the JSON has a property that the state, which was decoded from it, lacks. A decoder skips such a key.
    private func checkUnread(in decoder: ImportDecoder, of state: E.State) throws {
        guard !decoder.audit.unread.isEmpty else { return }
        let known = try StateJSON(encoding: state).keyPaths().union((initial ?? [:]).keys)
        if let unknown = decoder.audit.unread.subtracting(known).min() {
            throw StateJSON.fault("there is no property \(unknown.capped(bytes: Limits.shownBytes)) in this release")
        }
    }

    /// Returns a key as the program spells it.
    private func spelled(_ key: String, isExported: Bool = false) throws -> String {
        guard isExported || options.uuidCase != nil || key == options.spelled(key: key, in: .upper) else {
            let why = "has a UUID in lower case, and Swift's uuidString is in upper case"
            let advice = "say which the program uses, with --uuid-case upper or lower"
            throw StateJSON.fault("\(keyColumn): \"\(key.capped(bytes: 64))\" \(why); \(advice)")
        }
        return options.spelled(key: key)
    }

    /// - Parameter missing: the paths of the properties that were taken from the initial state.
    private func entity(_ key: String, _ state: E.State, without missing: [[String]]) throws -> Imported {
        guard !key.isEmpty else { throw StateJSON.fault("\(keyColumn): it is empty") }
        let id = ChildID(entity: key, of: kind)
        do {
            try id.validate()
            try key.checkComposed("it")
        } catch { throw StateJSON.fault("\(keyColumn): \(error.message)") }
        var bytes = try codec.encode(state)
        if !missing.isEmpty {
            let tree = try ValueTree(decoding: bytes, limits: ValueLimits(elements: Limits.stateBytes))
            bytes = missing.reduce(tree) { $0.removing($1[...]) }.encoded
        }
        return (id, try StateImport(bytes, stateVersion: E.stateVersion))
    }
}

// MARK: - Lines of an export

extension ImportForm {
    func entity(inJSON line: String) throws -> Imported {
        let parts = try Self.parts(of: line)
        let extra = parts.keys.filter { !["key", "state", "stateVersion"].contains($0) }.min()
        // A table may have a column "state" too.
        let isNested = if case .object? = parts["state"] { true } else { parts["stateVersion"] != nil }
        let mayBeColumn = properties["state"] != nil || !options.namedHeaders.isEmpty
        guard let json = parts["state"], !mayBeColumn || (extra == nil && isNested) else {
            let names = parts.keys.sorted()
            let columns = try columns(in: names, isWholeTable: false)
            guard names.indices.allSatisfy(columns.isNamed) else { throw StateJSON.fault("a column has no name") }
            return try entity(try key(in: parts), cells: names.compactMap { parts[$0] }, under: columns)
        }
        if let extra {
            let rule = #"a line with "state" may only have "key" and "stateVersion" besides"#
            throw StateJSON.fault("\(rule), and not \"\(extra.capped(bytes: 64))\"")
        }
        guard options.namedHeaders.isEmpty else {
            throw StateJSON.fault(#"--column and --skip are for tables, and not for a line with "state""#)
        }
        let key = try spelled(key(in: parts), isExported: parts["stateVersion"] != nil)
        guard let written = parts["stateVersion"] else { return try entity(key, json, isExported: false) }
        guard case .literal(let digits) = written, let version = Int(digits), version >= 0 else {
            throw StateJSON.fault("stateVersion: it must be a whole number")
        }
        guard version <= E.stateVersion else {
            let why = "the state has version \(version), and this release of \(kind) only \(E.stateVersion)"
            throw StateJSON.fault("stateVersion: \(why); import it through a node of the newer release")
        }
        if version < E.stateVersion, let state = try migrate(json, from: version) {
            return try entity(key, state, without: [])
        }
        let renamed = E.formerProperties.reduce(json) { $0.moving($1.path.split(separator: ".")[...], to: $1.newName) }
        return try entity(key, renamed, isExported: true)
    }

    private static func parts(of line: String) throws -> [String: StateJSON] {
        let json: StateJSON
        do { json = try StateJSON(parsing: line.utf8) } catch {
            let signs = line.filter { !$0.isWhitespace }
            let hints = [
                (signs.last != "}", "put each entity on one line. Or is the file cut off?"),
                (signs.contains(#"\\""#), #"did \copy double the backslashes? Export JSON with psql -At"#),
                (
                    [":NaN", ":Infinity", ":-Infinity"].contains { signs.contains($0) },
                    "put NaN and Infinity in quotes"
                ),
                (signs.contains(",}") || signs.contains(",]"), "is there a comma after the last item?"),
            ]
            let why = "invalid JSON\(error.message.drop { $0 != ":" })"
            throw StateJSON.fault(hints.first(where: \.0).map { "\(why); \($1)" } ?? why)
        }
        guard case .object(let parts) = json else { throw StateJSON.fault("each entity must be a JSON object") }
        return parts
    }

    private func key(in parts: [String: StateJSON]) throws -> String {
        if let key = StateJSON.key(in: parts, column: keyColumn) { return key }
        let why =
            switch StateJSON.value(in: parts, column: keyColumn) {
            case nil: "a line needs it, with a text or a whole number"
            case .object(let inner)?:
                "it is an object\(inner.keys.min().map { " with \"\($0.capped(bytes: 64))\"" } ?? ""); "
                    + "put the text or the whole number that it holds in its place"
            case .array?: "it is a list, and must be a text or a whole number"
            case .literal(let word)?, .string(let word)?:
                "it is \(word.capped(bytes: 64)), and must be a text or a whole number"
            }
        throw StateJSON.fault("\(keyColumn): \(why)")
    }

    /// - Returns: `nil` if the kind has no `migrate`, so that the rules for added and removed properties apply.
    private func migrate(_ json: StateJSON, from version: Int) throws -> E.State? {
        do {
            return try E.migrate(EncodedState(version: version, exported: json, in: decoder.actorSystem))
        } catch is NoMigration {
            return nil
        } catch {
            throw StateJSON.fault("migrate(_:) cannot convert version \(version): \(StateImport.reason(for: error))")
        }
    }

    /// - Parameter isExported: whether a nested struct may have gained a property since, as that of a stored state may.
    private func entity(_ key: String, _ written: StateJSON, isExported: Bool) throws -> Imported {
        var json = written
        var missing: [[String]] = []
        if case .object(let values) = json {
            missing = required.keys.filter { values[$0] == nil }.map { [$0] }
            json = .object(values.merging(required) { own, _ in own })
        }
        // The loop ends, because each round adds another property of the initial state.
        while true {
            let decoder = decoder(of: json, .lenient)
            do {
                let state = try decoder.decode(E.State.self)
                try checkUnread(in: decoder, of: state)
                return try entity(key, state, without: missing)
            } catch DecodingError.keyNotFound(let key, let context) where isExported {
                let steps = (context.codingPath + [key]).map(\.stringValue)
                let path = steps.joined(separator: ".")
                guard context.codingPath.allSatisfy({ $0.intValue == nil }), !missing.contains(steps),
                    let value = StateJSON.object(initial ?? [:])[path]
                else { throw DecodingError.keyNotFound(key, context) }
                try json.set(path, to: value)
                missing.append(steps)
            }
        }
    }
}

// MARK: - Rows of a table

extension ImportForm {
    struct Columns {
        var key: Int
        /// For each column, its property. The key's column may have none, and one without a name has none.
        var properties: [String?] = []
        var skipped: Set<Int> = []

        /// Whether the header or the options say what a column is for.
        func isNamed(_ index: Int) -> Bool {
            index == key || skipped.contains(index) || (index < properties.count && properties[index] != nil)
        }
    }

    /// Checks the header of a CSV file, or the names in a flat row of JSON, which may lack some columns.
    func columns(in header: [String], isWholeTable: Bool = true) throws -> Columns {
        guard let key = RowReader.index(of: keyColumn, among: header) else {
            throw StateJSON.fault("there is no column \"\(keyColumn)\"; name the keys' column with --key")
        }
        guard initial != nil else {
            throw StateJSON.fault(#"columns need a state that is a struct; write lines with "key" and "state""#)
        }
        let (names, named) = try applyOptions(to: header, isWholeTable: isWholeTable)
        var skipped = named
        var seen: Set<String> = []
        var unknown: [String] = []
        let found = try names.enumerated().map { index, text -> String? in
            let name = RowReader.name(ofColumn: text)
            if name.isEmpty || skipped.contains(index) { return nil }
            let column = "\"\(text.capped(bytes: 64))\""
            let like = properties[name] ?? []
            let property = like.count == 1 ? like[0] : like.first { $0 == text }
            if property == nil, index != key, name != RowReader.name(ofColumn: names[key]) {
                if options.skippedColumns?.contains("*") == true, text == header[index] {
                    skipped.insert(index)
                } else {
                    unknown.append(column)
                }
            } else if !seen.insert(property ?? name).inserted {
                throw StateJSON.fault("the column \(column) is there twice")
            }
            return property
        }
        guard let first = unknown.first else { return Columns(key: key, properties: found, skipped: skipped) }
        let known = properties.values.joined().sorted().joined(separator: ", ").capped(bytes: 256)
        let others = unknown.count > 1 ? ". The same goes for \(unknown.dropFirst().joined(separator: ", "))" : ""
        let advice = "rename it with --column HEADER=property, or leave it out with --skip HEADER"
        throw StateJSON.fault("the column \(first) is no property of \(kind), which has: \(known); \(advice)\(others)")
    }

    /// The columns' names after the renames, and the indices of those that are left out.
    private func applyOptions(to header: [String], isWholeTable: Bool) throws -> (names: [String], skipped: Set<Int>) {
        func indices(of wanted: String) throws -> [Int] {
            let name = RowReader.name(ofColumn: wanted)
            let like = header.indices.filter { RowReader.name(ofColumn: header[$0]) == name }
            guard !like.isEmpty || !isWholeTable || wanted == "*" else {
                throw StateJSON.fault("--column or --skip names \"\(wanted.capped(bytes: 64))\", which is no column")
            }
            return header.contains(wanted) ? like.filter { header[$0] == wanted } : like
        }
        var names = header
        for (old, new) in (options.columns ?? [:]).sorted(by: { $0.key < $1.key }) {
            for index in try indices(of: old) { names[index] = new }
        }
        return (names, Set(try (options.skippedColumns ?? []).flatMap(indices)))
    }

    func entity(in row: RowReader.Row, of batch: ImportBatch, under columns: Columns) throws -> Imported {
        let header = batch.header?.cells ?? []
        let width = 1 + (columns.properties.indices.last(where: columns.isNamed) ?? 0)
        guard row.cells.count >= width else {
            throw StateJSON.fault("it has \(row.cells.count) cells, and the header \(width)")
        }
        if let stray = row.cells.indices.first(where: { !row.cells[$0].isEmpty && !columns.isNamed($0) }) {
            throw StateJSON.fault("cell \(stray + 1) has no header; name or remove its column, or quote its text")
        }
        let quoted = Set(row.quoted ?? [])
        // Databases put a text in quotes if it looks like their null. Where all is in quotes, they tell nothing.
        let quotesAll = batch.header?.quoted?.count ?? 0 >= header.count && quoted.count >= width
        let cells = try row.cells.prefix(width).enumerated().map { index, text -> StateJSON in
            guard let name = index == columns.key ? keyColumn : columns.properties[index] else { return .null }
            func fault(_ why: String) -> HubError { StateJSON.fault("\(name): \"\(text.capped(bytes: 64))\" \(why)") }
            let mayBeNull = quotesAll || !quoted.contains(index)
            if mayBeNull, text == options.null ?? "" { return ImportDecoder.emptyCell }
            if mayBeNull, options.null == nil, ["NULL", "null", #"\N"#].contains(text) {
                throw fault("may be a database's null; pass --null '\(text)' if it is, or --null '' if it is a text")
            }
            if !quoted.contains(index),
                let doubt = text.doubt(isKey: index == columns.key, hasTabs: batch.delimiter == "\t")
            {
                throw fault("\(doubt), or put it in quotes")
            }
            return .string(text)
        }
        if zip(header, row.cells).allSatisfy({ RowReader.name(ofColumn: $0) == RowReader.name(ofColumn: $1) }) {
            throw StateJSON.fault("it repeats the header; remove it")
        }
        let key = cells[columns.key] == ImportDecoder.emptyCell ? "" : row.cells[columns.key]
        return try entity(key, cells: cells, under: columns)
    }

    private func entity(_ key: String, cells: [StateJSON], under columns: Columns) throws -> Imported {
        var values: [String: StateJSON] = [:]
        for case (let property?, let cell) in zip(columns.properties, cells) { values[property] = cell }
        let decoder = decoder(of: .object(values.merging(initial ?? [:]) { own, _ in own }), .table)
        let state = try E.State(from: decoder)
        try checkUnread(in: decoder, of: state)
        return try entity(spelled(key), state, without: required.keys.filter { values[$0] == nil }.map { [$0] })
    }
}

extension String {
    /// Why this cell, which has no quotes, may not mean what it says, and what to do; `nil` if it does.
    fileprivate func doubt(isKey: Bool, hasTabs: Bool) -> String? {
        if hasTabs, zip(utf8, utf8.dropFirst()).contains(where: { $0 == 0x5C && #"\bfnrtv"#.utf8.contains($1) }) {
            return "may have an escape of a database's text format; export the table as CSV"
        }
        guard isKey else { return nil }
        let ends = [unicodeScalars.first, unicodeScalars.last].compactMap(\.self)
        if ends.contains(where: { $0.properties.isWhitespace || $0 == "\u{FEFF}" || $0 == "\u{200B}" }) {
            return "begins or ends with a space; remove that"
        }
        if contains("E+"), NumberText(self) ?? NumberText(self, mark: ",") != nil {
            return "is a number that a spreadsheet has rounded; export it as text"
        }
        let isSum =
            first?.isUppercase == true && ["total", "totals", "subtotal", "grand total", "sum"].contains(lowercased())
        let isCount = hasPrefix("(") && (hasSuffix(" row)") || hasSuffix(" rows)"))
        return isSum || isCount ? "may begin a row of totals; remove the row" : nil
    }
}

extension StateJSON {
    /// The key of a line; `nil` unless it has a text or a whole number in that column.
    static func key(in parts: [String: StateJSON], column: String) -> String? {
        switch value(in: parts, column: column) {
        case .string(let text)?: return text
        case .literal(let digits)? where Int128(digits) != nil: return digits
        default: return nil
        }
    }

    fileprivate static func value(in parts: [String: StateJSON], column: String) -> StateJSON? {
        let names = parts[column] == nil ? parts.keys.sorted() : [column]
        return RowReader.index(of: column, among: names).flatMap { parts[names[$0]] }
    }

    /// Renames the property at a path, or drops it, as a ``FormerProperty`` does in a stored state.
    fileprivate func moving(_ path: ArraySlice<Substring>, to name: String?) -> StateJSON {
        guard let step = path.first.map(String.init) else { return self }
        let rest = path.dropFirst()
        switch self {
        case .array(let values) where step == "*": return .array(values.map { $0.moving(rest, to: name) })
        case .object(let values) where step == "*": return .object(values.mapValues { $0.moving(rest, to: name) })
        case .object(var values):
            if !rest.isEmpty {
                values[step] = values[step]?.moving(rest, to: name)
            } else if name.flatMap({ values[$0] }) == nil, let value = values.removeValue(forKey: step), let name {
                values[name] = value
            }
            return .object(values)
        default: return self
        }
    }
}

extension ValueTree {
    fileprivate func removing(_ path: ArraySlice<String>) -> ValueTree {
        guard case .map(let entries) = self, let step = path.first else { return self }
        return .map(
            entries.compactMap { entry in
                guard entry.key == .text(step) else { return entry }
                return path.count == 1 ? nil : Entry(entry.key, entry.value.removing(path.dropFirst()))
            })
    }
}
