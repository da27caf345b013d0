// SPDX-License-Identifier: Apache-2.0

/// The fields of a child that 1.6 does not know.
///
/// On the wire and in stores they are reserved keys of the child's metadata, because 1.6 preserves that, and drops
/// fields that it does not know. Only the encoder and the decoder see the keys, so no other code has to hide them.
package struct ReservedFields: Hashable, Sendable {
    package var link: ParentLink?
    package var requires: [String: String] = [:]
    package var cost = 1

    package init() {}

    package var isEmpty: Bool { link == nil && requires.isEmpty && cost == 1 }

    /// One of the fields that are set, in words that follow "it has".
    package var words: String { link != nil ? "a parent" : requires.isEmpty ? "a cost" : "a requirement" }
}

extension [String: MetadataValue] {
    /// The beginning of the keys that users cannot set.
    package static var reservedPrefix: String { "$hub." }
    private static var parentKey: String { "$hub.parent" }
    private static var requiresKey: String { "$hub.requires" }
    private static var costKey: String { "$hub.cost" }

    package func adding(_ fields: ReservedFields) -> Self {
        var all = self
        if let link = fields.link { all[Self.parentKey] = link.value }
        if !fields.requires.isEmpty { all[Self.requiresKey] = .map(fields.requires.mapValues(MetadataValue.string)) }
        if fields.cost != 1 { all[Self.costKey] = .integer(Int64(fields.cost)) }
        return all
    }

    package mutating func removeReservedFields() -> ReservedFields {
        var fields = ReservedFields()
        fields.link = remove(Self.parentKey, as: ParentLink.init)
        fields.requires = remove(Self.requiresKey, as: Self.labels) ?? [:]
        fields.cost = remove(Self.costKey, as: Self.cost) ?? 1
        return fields
    }

    /// A value of another form stays, because a user of 1.6 may have chosen that key.
    private mutating func remove<Field>(_ key: String, as read: (MetadataValue) -> Field?) -> Field? {
        guard let field = self[key].flatMap(read) else { return nil }
        self[key] = nil
        return field
    }

    private static func cost(_ value: MetadataValue) -> Int? {
        guard case .integer(let cost) = value, (1...Int64(Limits.childCost)).contains(cost) else { return nil }
        return Int(cost)
    }

    private static func labels(_ value: MetadataValue) -> [String: String]? {
        guard case .map(let values) = value else { return nil }
        let labels = values.compactMapValues { if case .string(let text) = $0 { text } else { nil } }
        return labels.count == values.count ? labels : nil
    }
}
