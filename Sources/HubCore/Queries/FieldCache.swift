// SPDX-License-Identifier: Apache-2.0

/// The values of the fields of all entities of one kind, in memory. It spares a query on directories the decoding of
/// every state.
package struct FieldCache: Sendable {
    /// The entities by the hashes of a field's values. Those under `nil` have a value that only the field's type can
    /// compare.
    private typealias Index = [UInt64?: Set<ChildID>]

    private let shapes: [FieldShape]
    private var rows: [ChildID: [FieldValue]] = [:]
    /// By field. Each is made when a query first asks for a value of that field.
    private var indexes: [Int: Index] = [:]

    package init(of fields: FieldSet) { shapes = fields.shapes }

    package var count: Int { rows.count }

    /// - Parameter values: `nil` if queries do not see the entity.
    package mutating func set(_ values: [FieldValue]?, of child: ChildID) {
        let old = exchange(&rows[child], with: values)
        for field in Array(indexes.keys) where old?[field] != values?[field] {
            for key in keys(of: old?[field], field) {
                indexes[field]?[key]?.remove(child)
                if indexes[field]?[key]?.isEmpty == true { indexes[field]?[key] = nil }
            }
            for key in keys(of: values?[field], field) { indexes[field]?[key, default: []].insert(child) }
        }
    }

    private func keys(of value: FieldValue?, _ field: Int) -> [UInt64?] {
        guard let value else { return [] }
        return shapes[field].indexes(value) ? value.elements.map { XXHash64.hash($0.bytes) } : [nil]
    }

    /// Gives the machine every entity that may match its conditions.
    package mutating func feed<Payload>(_ machine: inout QueryMachine<Payload>, _ payload: Payload) {
        let exact = machine.terms.conditions.filter { $0.isExact && !shapes[$0.field].needsOperator(for: $0) }
        let choices = exact.map { candidates(for: $0) }
        guard let fewest = choices.min(by: { $0.reduce(0) { $0 + $1.count } < $1.reduce(0) { $0 + $1.count } }) else {
            for (child, values) in rows { machine.read(child, values, payload) }
            return
        }
        for child in fewest.dropFirst().reduce(fewest.first ?? [], { $0.union($1) }) {
            if let values = rows[child] { machine.read(child, values, payload) }
        }
    }

    private mutating func candidates(for condition: QueryTerms.Condition) -> [Set<ChildID>] {
        let field = condition.field
        if indexes[field] == nil {
            var index = Index()
            for (child, values) in rows {
                for key in keys(of: values[field], field) { index[key, default: []].insert(child) }
            }
            indexes[field] = index
        }
        return (condition.parts.map { XXHash64.hash($0.value.bytes) } + [nil]).compactMap { indexes[field]?[$0] }
    }
}
