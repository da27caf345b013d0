// SPDX-License-Identifier: Apache-2.0

/// The fields of a kind, and the entries that an entity has in an index.
///
/// An *entry* is a tag and a value. The *tag* is a hash of the kind, its state's version, and the field's name and type.
/// So a release never trusts entries that were made before its migration. A collection has an entry for each element.
/// With `sortedBy`, each entry has a twin that ends with the other field's value. One more entry has only the kind's own
/// tag.
package struct FieldSet: Sendable {
    /// With the space before it.
    package static let tagBytes = 12
    static let space = UInt8(ascii: " ")

    struct Member: Sendable {
        let tag: [UInt8]
        var twin: (tag: [UInt8], field: Int)?
        let jsonKey: [UInt8]
    }

    package let kind: ProcessKind
    package let shapes: [FieldShape]
    package let kindTag: [UInt8]
    let members: [Member]
    /// The kind's own first.
    package let tags: [[UInt8]]
    private let layout: [UInt8]
    /// The row of an entity that has never changed, or has asked to stop.
    package let leftOut: FieldRow

    /// - Parameter stateVersion: `nil` for the tags of release 1.2.
    /// - Throws: ``HubError`` that says what is wrong with a declaration.
    package init(_ shapes: [FieldShape], of kind: ProcessKind, stateVersion: Int?) throws(HubError) {
        func check(_ isValid: Bool, _ rule: @autoclosure () -> String) throws(HubError) {
            if !isValid { throw HubError(.invalidConfiguration, "\(kind): \(rule())", outcome: .notExecuted) }
        }
        try check(shapes.count <= Limits.fields.count, "a kind can have at most \(Limits.fields.count) fields")
        var members: [Member] = []
        for (place, shape) in shapes.enumerated() {
            let name = shape.name
            try check(
                (1...Limits.fields.nameBytes).contains(name.utf8.count) && !name.utf8.contains { $0 < Self.space },
                "the name of the field \"\(name)\" must have 1 to \(Limits.fields.nameBytes) bytes and no control character"
            )
            try check(!shapes[..<place].contains { $0.name == name }, "two fields are named \(name)")
            var key = [UInt8(ascii: ",")]
            FieldValue.text(name).write(json: &key)
            var member = Member(tag: Self.tag(kind, [shape], stateVersion), jsonKey: key + ":".utf8)
            if let other = shape.sortedBy {
                member.twin = shapes.firstIndex { $0.name == other && other != name && $0.hasOrder }
                    .map { (Self.tag(kind, [shape, shapes[$0]], stateVersion), $0) }
                try check(
                    member.twin != nil,
                    "\(name) is sorted by \(other), which must be another field, and no collection")
            }
            members.append(member)
        }
        (self.kind, self.shapes, self.members, kindTag) = (kind, shapes, members, Self.tag(kind, []))
        tags = [kindTag] + members.flatMap { [$0.tag] + ($0.twin.map { [$0.tag] } ?? []) }
        layout = tags.flatMap(\.self)
        // With the tags of 1.2, a node of that release does not take it for a gap, and give it entries.
        let former = stateVersion == nil ? [] : try FieldSet(shapes, of: kind, stateVersion: nil).tags.dropFirst()
        leftOut = FieldRow(layout: (tags + former).prefix(2 * Limits.fields.count + 1).flatMap(\.self))
    }

    static func tag(_ kind: ProcessKind, _ shapes: [FieldShape], _ stateVersion: Int? = nil) -> [UInt8] {
        let names = shapes.map { "\t\($0.name)\t\($0.scalar.rawValue)\($0.isList ? "s" : "")" }
        let version = stateVersion.map { "\n\($0)" } ?? ""
        let hash = XXHash64.hash(kind.rawValue + names.joined() + version)
        return [space] + (0..<tagBytes - 1).map { 0x30 + UInt8(hash >> (6 * $0) & 63) }
    }

    /// How the ids of the kind's entities begin.
    package var start: [UInt8] { Array(kind.rawValue.utf8) + ":".utf8 }

    /// A collection that is too large is missing from the layout, and so is a value that only its type can compare.
    /// Queries of that field then read this entity's state.
    ///
    /// - Parameter values: one for each field.
    package func row(of values: [FieldValue]) -> FieldRow {
        var row = FieldRow(layout: layout)
        row.entries.reserveCapacity(40 * tags.count)
        row.json.reserveCapacity(32 * tags.count)
        row.entries += kindTag
        for (member, value) in zip(members, values) {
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
            row.json += member.jsonKey
            value.write(json: &row.json)
        }
        row.json.replaceSubrange(..<min(1, row.json.count), with: "{".utf8)
        row.json.append(UInt8(ascii: "}"))
        for field in values.indices where !shapes[field].indexes(values[field]) { remove(field, from: &row) }
        return row
    }

    private func remove(_ field: Int, from row: inout FieldRow) {
        let twins = members.compactMap(\.twin).filter { $0.field == field || $0.tag == members[field].twin?.tag }
        let removed = [members[field].tag] + twins.map(\.tag)
        func kept(_ list: [UInt8]) -> [UInt8] {
            let items: [[UInt8]] = list.split(separator: Self.space).map { [Self.space] + $0 }
            return items.filter { !removed.contains(Array($0.prefix(Self.tagBytes))) }.flatMap(\.self)
        }
        row.layout = kept(row.layout)
        row.entries = kept(row.entries)
    }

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
