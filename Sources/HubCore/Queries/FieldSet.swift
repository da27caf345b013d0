// SPDX-License-Identifier: Apache-2.0

/// The fields by which a kind of entity can be queried, and the index entries that an entity gets for them. All fields
/// of all kinds share one index.
///
/// An *entry* is a tag and a value. The *tag* is a hash of the kind, its versions, and the field's name and type. So a
/// release never trusts entries that were made before its migration. A collection has an entry for each element. With
/// `sortedBy`, each entry has a twin that ends with the other field's value. An entry of a *compound* index has the
/// values of all its fields. Two more entries have only a tag of the kind.
///
/// An index compares raw values, but a user's type may define `==` differently. A value that hashes unlike its raw
/// value therefore gets an extra entry, a *flag*, which is searched like another field.
///
/// An entity's *row* holds its entries and its *layout*: the tags for which it was indexed. Fields are numbered in the
/// order of their declaration, and their flags follow.
package struct FieldSet: Sendable {
    /// The length of a tag, including the space before it.
    package static let tagBytes = 12
    static let space = UInt8(ascii: " ")

    /// The tags of one field. `twin` is the tag and the second field of its `sortedBy` index.
    struct Member: Sendable {
        let tag: [UInt8]
        var twin: (tag: [UInt8], field: Int)?
        let jsonKey: [UInt8]
    }

    /// The entries with one tag. They hold the values of these fields, and are in that order.
    struct Index: Sendable {
        let tag: [UInt8]
        let fields: [Int]
    }

    package let kind: ProcessKind
    package let shapes: [FieldShape]
    /// The tag that every indexed entity of the kind has.
    package let kindTag: [UInt8]
    /// The tag whose entries list all entities of the kind. `kindTag` cannot serve for that, because release 1.2 has
    /// stored it for entities that queries leave out.
    let listTag: [UInt8]
    /// The fields, and then their flags.
    let members: [Member]
    /// The compound indexes that the kind declares.
    let compounds: [Index]
    /// All tags: the kind's own, then the fields', then the compound indexes'. `layout` is their concatenation.
    package let tags: [[UInt8]]
    package let layout: [UInt8]
    /// The row without entries, for an entity that queries leave out: it has never changed, or has asked to stop.
    package var leftOut: FieldRow { FieldRow(layout: layout) }

    /// - Parameter indexes: the compound ones.
    /// - Throws: ``HubError`` that says what is wrong with a declaration.
    package init(
        _ shapes: [FieldShape], of kind: ProcessKind, stateVersion: Int, changeVersion: Int = 1,
        indexes: [IndexShape] = []
    ) throws(HubError) {
        let version = changeVersion == 1 ? "\(stateVersion)" : "\(stateVersion).\(changeVersion)"
        func check(_ isValid: Bool, _ rule: @autoclosure () -> String) throws(HubError) {
            if !isValid { throw HubError(.invalidConfiguration, "\(kind): \(rule())", outcome: .notExecuted) }
        }
        try check(shapes.count <= Limits.fields.count, "a kind can have at most \(Limits.fields.count) fields")
        var members: [Member] = []
        for (position, shape) in shapes.enumerated() {
            let name = shape.name
            try check(
                (1...Limits.fields.nameBytes).contains(name.utf8.count) && !name.utf8.contains { $0 < Self.space },
                "the name of the field \"\(name)\" must have 1 to \(Limits.fields.nameBytes) bytes and no control character"
            )
            try check(!shapes[..<position].contains { $0.name == name }, "two fields are named \(name)")
            var key = [UInt8(ascii: ",")]
            FieldValue.text(name).write(json: &key)
            var member = Member(tag: Self.tag(kind, [shape], version), jsonKey: key + ":".utf8)
            if let other = shape.sortedBy {
                member.twin = shapes.firstIndex { $0.name == other && other != name && $0.hasOrder }
                    .map { (Self.tag(kind, [shape, shapes[$0]], version), $0) }
                try check(
                    member.twin != nil,
                    "\(name) is sorted by \(other), which must be another field, and no collection")
            }
            members.append(member)
        }
        let twins = members.compactMap { $0.twin?.tag }
        let most = Limits.compoundIndexes.count
        try check(twins.count + indexes.count <= most, "a kind can have at most \(most) indexes, with each sortedBy")
        var compounds: [Index] = []
        for index in indexes {
            let fields = try index.fields(among: shapes, of: kind)
            let tag = Self.tag(kind, fields.map { shapes[$0] }, version)
            try check(!(twins + compounds.map(\.tag)).contains(tag), "\(index) repeats another index or a sortedBy")
            compounds.append(Index(tag: tag, fields: fields))
        }
        self.compounds = compounds
        self.kind = kind
        self.shapes = shapes
        self.members = members + shapes.map { Member(tag: Self.tag(kind, [$0], "mark"), jsonKey: []) }
        kindTag = Self.tag(kind, [])
        listTag = Self.tag(kind, [], "list")
        let ofFields = members.flatMap { [$0.tag] + ($0.twin.map { [$0.tag] } ?? []) }
        tags = [kindTag, listTag] + ofFields + compounds.map(\.tag)
        layout = tags.flatMap(\.self)
    }

    /// Computes the tag of an index over these fields: a space and 11 ASCII characters of a hash.
    static func tag(_ kind: ProcessKind, _ shapes: [FieldShape], _ version: String? = nil) -> [UInt8] {
        let names = shapes.map { "\t\($0.name)\t\($0.scalar.rawValue)\($0.isList ? "s" : "")" }
        let flagged = shapes.map { $0.operators.hashesAsRaw == nil ? "" : "\t\($0.name)" }.joined()
        let suffix = version.map { "\n\($0)\(flagged)" } ?? ""
        let hash = XXHash64.hash(kind.rawValue + names.joined() + suffix)
        return [space] + (0..<tagBytes - 1).map { 0x30 + UInt8(hash >> (6 * $0) & 63) }
    }

    /// How the ids of the kind's entities begin.
    package var start: [UInt8] { Array(kind.rawValue.utf8) + ":".utf8 }

    /// Makes the index entries of a state, in a row that vouches for its exact values. See ``FieldSelection``.
    package func row(of values: FieldValues) -> FieldRow { row(of: values.all) { !values.inexact.contains($0) } }

    /// Makes an entity's index entries. A collection that is too large is left out of the row's layout, so queries of
    /// that field read the entity's state.
    ///
    /// - Parameters:
    ///   - values: one for each field.
    ///   - isExact: whether the row may vouch for the value of the field with this number.
    package func row(of values: [FieldValue], isExact: (Int) -> Bool = { _ in false }) -> FieldRow {
        var row = FieldRow(layout: layout)
        row.entries.reserveCapacity(40 * tags.count)
        row.json.reserveCapacity(32 * tags.count)
        row.entries += kindTag
        row.entries += listTag
        for (field, value) in values.enumerated() {
            let member = members[field]
            let start = row.entries.count
            if case .list(let elements) = value {
                let fits = elements.count <= Limits.fieldList.elements
                // Sorted, so that a set gives the same row on every node.
                let sorted = fits ? Set(elements.map(\.bytes)).sorted { $0.lexicographicallyPrecedes($1) } : []
                for bytes in sorted { add(member, of: values, to: &row.entries) { $0 += bytes } }
                guard fits, row.entries.count - start <= Limits.fieldList.bytes else {
                    row.entries.removeSubrange(start...)
                    for tag in [member.tag, member.twin?.tag] { row.layout.replace(tag ?? member.tag, with: []) }
                    continue
                }
            } else {
                add(member, of: values, to: &row.entries) { value.write(to: &$0) }
            }
            if !shapes[field].indexes(value) { row.entries += members[flag(of: field)].tag + FieldValue.none.bytes }
            row.json += member.jsonKey
            if value.isAmbiguous, isExact(field) { row.json.append(Self.space) }
            value.write(json: &row.json)
        }
        for index in compounds {
            // Searches assume that a state with a compound index's tag also has the tags of its fields.
            let hasFields = index.fields.allSatisfy { !shapes[$0].isList || row.layout.contains(members[$0].tag) }
            if hasFields, let entries = entries(in: index, of: values) {
                row.entries += entries
            } else {
                row.layout.replace(index.tag, with: [])
            }
        }
        row.json.replaceSubrange(..<min(1, row.json.count), with: "{".utf8)
        row.json.append(UInt8(ascii: "}"))
        return row
    }

    package func flag(of field: Int) -> Int { shapes.count + field }

    /// All indexes: the one that lists the kind, each field's own, those for `sortedBy`, and the compound ones.
    var indexes: [Index] {
        let single = shapes.indices.map { Index(tag: members[$0].tag, fields: [$0]) }
        let twins = shapes.indices.compactMap { field in
            members[field].twin.map { Index(tag: $0.tag, fields: [field, $0.field]) }
        }
        return [Index(tag: listTag, fields: [])] + single + twins + compounds
    }

    /// An entity's entries in a compound index; `nil` if they are too large.
    private func entries(in index: Index, of values: [FieldValue]) -> [UInt8]? {
        var entries = [index.tag]
        for field in index.fields {
            guard case .list(let elements) = values[field] else {
                for position in entries.indices { values[field].write(to: &entries[position]) }
                continue
            }
            let sorted = Set(elements.map(\.bytes)).sorted { $0.lexicographicallyPrecedes($1) }
            entries = sorted.map { entries[0] + $0 }
        }
        guard entries.allSatisfy({ $0.count <= Limits.compoundIndexes.entryBytes }) else { return nil }
        let bytes = entries.flatMap(\.self)
        return bytes.count <= Limits.fieldList.bytes ? bytes : nil
    }

    /// Appends the entry for one value of a field, and its twin if the field has `sortedBy`.
    private func add(_ member: Member, of values: [FieldValue], to bytes: inout [UInt8], value: (inout [UInt8]) -> Void)
    {
        bytes += member.tag
        value(&bytes)
        guard let (tag, field) = member.twin else { return }
        bytes += tag
        value(&bytes)
        values[field].write(to: &bytes)
    }
}
