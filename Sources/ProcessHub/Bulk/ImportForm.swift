// SPDX-License-Identifier: Apache-2.0

internal import Foundation
internal import HubCore
internal import HubWire

/// Checks the rows of an import against a kind of entity, and turns each into an id and a state.
///
/// A property that a row lacks is left out of the encoded state too. Each entity then takes it from its own initial state,
/// which may have a fresh `UUID`.
struct ImportForm<E: Entity> {
    private let kind: ProcessKind
    private let codec: Codec
    private let actorSystem: HubActorSystem
    private let initial: StateJSON?
    private let initialPaths: Set<String>
    /// The properties of the initial state without which the type cannot be decoded.
    private var required: [String: StateJSON] = [:]

    init(_ kind: ProcessKind, initial state: E.State?, on node: Node) {
        self.kind = kind
        codec = node.calls.stateCodec
        actorSystem = node.actorSystem
        initial = state.flatMap { try? StateJSON(encoding: $0) }
        guard case .object(let properties)? = initial else {
            initialPaths = []
            return
        }
        initialPaths = Set(properties.keys)
        required = properties.filter { name, _ in !fits(properties.filter { $0.key != name }) }
    }

    private func fits(_ properties: [String: StateJSON]) -> Bool {
        (try? StateJSON.object(properties).decoded(in: actorSystem) as E.State) != nil
    }

    /// Reads a line of an export.
    func entity(inJSON line: String) throws -> (id: ChildID, state: StateImport) {
        let parsed: StateJSON
        do {
            parsed = try StateJSON(parsing: line.utf8)
        } catch {
            let why = error.message.replacingOccurrences(of: " in line 1", with: "")
            throw StateJSON.fault(line.last { !$0.isWhitespace } == "}" ? why : "\(why); is the file cut off?")
        }
        guard case .object(let parts) = parsed, parts.count == 2, case .string(let key)? = parts["key"],
            var json = parts["state"]
        else { throw StateJSON.fault("a line needs \"key\" with a string, \"state\", and nothing else") }
        var missing: [String] = []
        if case .object(let properties) = json {
            missing = required.keys.filter { properties[$0] == nil }
            json = .object(properties.merging(required) { own, _ in own })
        }
        let state = try decode(json)
        try json.checkProperties(knownTo: state, or: initialPaths)
        return try entity(key, state, without: missing)
    }

    private func decode(_ json: StateJSON) throws(HubError) -> E.State {
        do {
            return try json.decoded(in: actorSystem)
        } catch {
            // Foundation gives no path for some mistakes, so find the property by trying each alone.
            guard case .object(let properties) = json,
                let name = properties.keys.sorted().first(where: {
                    !fits(required.merging([$0: properties[$0] ?? .null]) { $1 })
                }),
                !error.message.hasPrefix(name)
            else { throw error }
            throw StateJSON.fault("\(name): \(error.message)")
        }
    }

    /// Checks the header of a CSV file, and returns the names of its columns.
    func columns(in header: [String]) throws -> [String] {
        let names = header.map(CellDecoder.name(ofColumn:))
        guard names.contains("key") else {
            throw StateJSON.fault("the first line must be a header with the column \"key\", or JSON")
        }
        let decoder = CellDecoder([:], initial: initial, actorSystem: actorSystem)
        _ = try E.State(from: decoder)
        var seen: Set<String> = []
        for (name, text) in zip(names, header) where !name.isEmpty {
            let column = "the column \"\(text.capped(bytes: 64))\""
            guard seen.insert(name).inserted else { throw StateJSON.fault("\(column) is there twice") }
            guard name == "key" || decoder.knownColumns.contains(name) else {
                let known = decoder.knownColumns.sorted().joined(separator: ", ")
                throw StateJSON.fault("\(column) is no property of \(kind), which has: \(known)")
            }
        }
        return names
    }

    /// Reads a row of CSV.
    func entity(inCells cells: [String], under columns: [String]) throws -> (id: ChildID, state: StateImport) {
        guard cells.count > columns.lastIndex(where: { !$0.isEmpty }) ?? 0 else {
            throw StateJSON.fault("it has \(cells.count) cells, and the header \(columns.count)")
        }
        var named: [String: String] = [:]
        for (index, cell) in cells.enumerated() {
            if index < columns.count, !columns[index].isEmpty {
                named[columns[index]] = cell
            } else if !cell.isEmpty {
                throw StateJSON.fault("cell \(index + 1) has no header; put text with a delimiter in quotes")
            }
        }
        guard let key = named["key"], !key.isEmpty else { throw StateJSON.fault("key: it is empty") }
        let state = try E.State(from: CellDecoder(named, initial: initial, actorSystem: actorSystem))
        return try entity(key, state, without: required.keys.filter { named[CellDecoder.name(ofColumn: $0)] == nil })
    }

    private func entity(_ key: String, _ state: E.State, without missing: [String]) throws -> (
        id: ChildID, state: StateImport
    ) {
        let id = ChildID(entity: key, of: kind)
        do { try id.validate() } catch { throw StateJSON.fault("key: \(error.message)") }
        var bytes = try codec.encode(state)
        if !missing.isEmpty,
            case .map(let entries) = try ValueTree(decoding: bytes, limits: ValueLimits(elements: Limits.stateBytes))
        {
            bytes = ValueTree.map(entries.filter { entry in !missing.contains { entry.key == .text($0) } }).encoded
        }
        return (id, try StateImport(bytes, stateVersion: E.stateVersion))
    }
}
