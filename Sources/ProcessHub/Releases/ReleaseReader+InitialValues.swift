// SPDX-License-Identifier: Apache-2.0

internal import HubCore
internal import HubWire

// Lists the initial values of an entity's state for a release's schema. An entity that still has them is not stored, so
// a release that changes one changes that entity.
extension ReleaseReader {
    /// - Returns: an entry for each property outside collections; none if the initializer fails or the kind is no entity.
    func initialValues(of plan: KindPlan) async -> [SchemaEntry] {
        func values<E: Entity>(_: E.Type) async -> [String: String]? {
            guard let child = plan.entity?.spec(of: ChildID(entity: "schema", of: plan.kind)),
                let fresh = (try? await make(child, plan).actor as? E)?.freshState,
                let bytes = calls.stateCodec.comparable(fresh), let tree = ValueTree(state: bytes)
            else { return nil }
            let (shape, schema) = ShapeReader.describe(E.State.self)
            return Dictionary(schema.values(in: tree, of: shape, at: [])) { first, _ in first }
        }
        guard let type = plan.type as? any Entity.Type, var all = await values(type) else { return [] }
        for _ in 1..<Limits.initialSamples {
            guard let next = await values(type) else { return [] }
            for path in Set(all.keys).union(next.keys) where all[path] != next[path] { all[path] = SchemaEntry.varying }
        }
        return all.map { SchemaEntry(.initial, $0.key, value: $0.value) }
    }
}

extension ReleaseSchema {
    /// Takes structs apart, so that adding a property changes no other value.
    fileprivate func values(in tree: ValueTree, of shape: TypeShape, at path: [String]) -> [(String, String)] {
        let name = path.joined(separator: ".")
        if case .container(.optional, let wrapped) = resolved(shape), let inner = wrapped.first {
            return values(in: tree, of: inner, at: path)
        }
        guard case .map(let stored) = tree, let type = type(of: resolved(shape)),
            [.struct, .growing].contains(type.sort)
        else { return [(name, tree.summary)] }
        let properties = type.entries.flatMap { entry in
            let value = stored.first { $0.key == .text(entry.name) }?.value ?? .null
            return entry.shapes.flatMap { values(in: value, of: $0, at: path + [entry.name]) }
        }
        return (path.isEmpty && !properties.isEmpty ? [] : [(name, "struct")]) + properties
    }
}

extension ValueTree {
    /// A text becomes a hash like any larger value, because it may be a secret from the program's variables.
    fileprivate var summary: String {
        switch self {
        case .null: "nil"
        case .bool(let value): "\(value)"
        case .unsigned(let number): "\(number)"
        case .negative(let number): "\(-1 - Int128(number))"
        case .text(""), .bytes([]), .array([]), .map([]): "empty"
        default: "hash/" + String(XXHash64.hash(encoded, seed: 0), radix: 16)
        }
    }
}
