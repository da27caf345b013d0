// SPDX-License-Identifier: Apache-2.0

internal import Foundation
internal import Hummingbird
internal import HummingbirdCore
internal import ProcessHub

/// Admin routes that query and count the entities of a kind, awake or asleep. Filtering, sorting or showing by field
/// reveals users' data, and so needs the full-access token.
struct EntityRoutes: Sendable {
    let hubs: KnownHubs

    var all: [AdminRoute] {
        let names = ["kind", "hub", "where"]
        return [
            .get("/v1/entities", query: names + ["sort", "order", "limit", "after", "states"]) { try await list($0) },
            .get("/v1/entities/count", query: names) { request in
                var query = try query(request)
                query.terms.limit = nil
                let found = try await query.hub.find(query.kind, query.terms, withStates: false)
                return .json(CountAnswer(count: found.count, unreadable: found.page.unreadable))
            },
        ]
    }

    /// Parses the kind and the `where` conditions of a request.
    func query(_ request: AdminRequest) throws -> (
        hub: Hub, kind: ProcessKind, fields: [FieldShape], terms: QueryTerms
    ) {
        guard let name = request["kind"] else { throw AdminFault.bad("the parameter \"kind\" is missing") }
        let conditions = request.values(of: "where")
        if !conditions.isEmpty || request["sort"] != nil { try request.checkFullAccess() }
        let (hub, kind) = try hubs.hub(running: name, named: request.hub())
        guard let fields = hub.fields(of: kind) else { throw mismatch("\(kind) is no entity; `phub ps` lists it") }
        var terms = QueryTerms()
        terms.conditions = try conditions.map { try condition($0, among: fields) }
        return (hub, kind, fields, terms)
    }

    private func list(_ request: AdminRequest) async throws -> Response {
        let showsStates = try request.choice("states", ["false", "true"])
        let isDescending = try request.choice("order", ["ascending", "descending"])
        if showsStates { try request.checkFullAccess() }
        var (hub, kind, fields, terms) = try query(request)
        terms.limit = try request.number("limit", in: 1...Limits.queryPage.most) ?? terms.limit
        terms.cursor = request["after"]
        if request["limit"] == nil, terms.cursor == nil { terms.bound = Limits.wholeQuery }
        if let name = request["sort"] {
            guard let field = fields.firstIndex(where: { $0.name == name }) else { throw unknown(name, fields) }
            terms.sort = field
            terms.isDescending = isDescending
        } else if isDescending {
            throw mismatch("a descending order needs a field to sort by")
        }
        // Field values come from the states, and only the full-access token sees them.
        let needsStates = showsStates || (request.access == .all && !fields.isEmpty)
        let page = try await hub.find(kind, terms, withStates: needsStates).page
        let rows = page.items.map { entity in
            let values = zip(fields.map(\.name), (entity.contents?.fields ?? []).map(JSONValue.init(field:)))
            // A state that cannot be encoded as JSON is left out, so that the page does not fail.
            let state = entity.contents.flatMap { showsStates ? StateAnswer.Value(value: $0.state) : nil }
                .flatMap { (try? JSONEncoder.admin.encode($0)) == nil ? nil : $0 }
            return EntitiesAnswer<StateAnswer.Value>.Row(
                id: entity.id.rawValue, key: entity.id.entityName?.key ?? "", node: entity.node?.rawValue,
                fields: request.access == .all ? Dictionary(values) { first, _ in first } : nil, state: state)
        }
        return .json(
            EntitiesAnswer(
                hub: hub.id.rawValue, kind: kind.rawValue, fields: fields.map(ShownField.init), entities: rows,
                next: page.next?.rawValue, unreadable: page.unreadable))
    }

    /// Parses a condition such as `total>=10`. All that follows the operator is the value.
    private func condition(_ text: String, among fields: [FieldShape]) throws -> QueryTerms.Condition {
        let comparisons = QueryTerms.Comparison.allCases.sorted { $0.rawValue.count > $1.rawValue.count }
        // Try longer names and operators first, so that `<=` is not read as `<`.
        for (index, field) in fields.enumerated().sorted(by: { $0.1.name.utf8.count > $1.1.name.utf8.count }) {
            guard let comparison = comparisons.first(where: { text.utf8.starts(with: (field.name + $0.rawValue).utf8) })
            else { continue }
            let rest = text.utf8.dropFirst(field.name.utf8.count + comparison.rawValue.count)
            guard let value = Self.value(String(decoding: rest, as: UTF8.self), of: field) else {
                let example = field.scalar == .date ? ", such as 2030-01-31T12:00:00Z" : ""
                throw mismatch("\(field.name) needs a value of the type \(field.scalar.rawValue)\(example)")
            }
            return .init(index, comparison == .equal && field.isList ? .contains : comparison, value)
        }
        let name = text.prefix { !"=!<>~".contains($0) }
        guard fields.contains(where: { $0.name == name }) else { throw unknown(String(name), fields) }
        throw mismatch("a condition is a field, one of = != < <= > >= ~, and a value")
    }

    private static func value(_ text: String, of field: FieldShape) -> FieldValue? {
        if field.isOptional, text == "null" { return FieldValue.none }
        return switch field.scalar {
        // For an optional text field, `null` means no value, so the text itself is written with quotes.
        case .text: .text(field.isOptional && text == "\"null\"" ? "null" : text.composed)
        case .integer: Int64(text).map { .integer(Int128($0)) } ?? UInt64(text).map { .integer(Int128($0)) }
        case .number: Double(text).map(FieldValue.number)
        case .decimal: isDecimal(text) ? .decimal(text) : nil
        case .bool: Bool(text).map(FieldValue.bool)
        case .date: ShownTime.date(text).map { .date($0.timeIntervalSinceReferenceDate) }
        case .uuid: UUID(uuidString: text).map { .text($0.uuidString) }
        }
    }

    /// Checks a decimal strictly, because Foundation would read `1,5` as 1.
    private static func isDecimal(_ text: String) -> Bool {
        let parts = text.dropFirst(text.first == "-" ? 1 : 0).split(separator: ".", omittingEmptySubsequences: false)
        let hasOnlyDigits = parts.allSatisfy { !$0.isEmpty && $0.allSatisfy { $0.isASCII && $0.isNumber } }
        return text == "NaN" || (parts.count <= 2 && hasOnlyDigits && Decimal(string: text) != nil)
    }

    private func unknown(_ name: String, _ fields: [FieldShape]) -> HubError {
        let known = fields.isEmpty ? "declares none" : "has \(fields.map(\.name).joined(separator: ", "))"
        return mismatch("there is no field \"\(name.prefix(64))\"; the kind \(known)")
    }

    private func mismatch(_ why: String) -> HubError { HubError(.invalidConfiguration, why, outcome: .notExecuted) }
}

extension AdminRequest {
    /// Whether a parameter has the second of two values. The first is its default.
    func choice(_ name: String, _ values: [String]) throws -> Bool {
        guard let index = values.firstIndex(of: self[name] ?? values[0]) else {
            throw AdminFault.bad("\"\(name)\" must be \(values.joined(separator: " or "))")
        }
        return index == 1
    }
}
