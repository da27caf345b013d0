// SPDX-License-Identifier: Apache-2.0

/// Names a child's parent, and the start of that parent under which the child was started.
///
/// The start is needed because entries arrive in any order. Without it, a node could take the tombstone of an earlier
/// process with the parent's id for that of the parent.
package struct ParentLink: Hashable, Sendable {
    package let parent: ChildID
    /// The parent's ``DesiredChild/since``. In a request, it is what the requester knows, and zero if that is nothing.
    package var start: Stamp

    package init(to parent: ChildID, start: Stamp = .zero) {
        self.parent = parent
        self.start = start
    }
}

// MARK: - On the wire and in stores

// The link travels in the child's metadata, because 1.6 preserves that, and drops fields that it does not know. Only
// the encoder and the decoder see the key, so no other code has to hide it.
extension [String: MetadataValue] {
    /// The beginning of the keys that users cannot set.
    package static var reservedPrefix: String { "$hub." }
    private static var parentKey: String { reservedPrefix + "parent" }

    package func adding(_ link: ParentLink?) -> Self {
        guard let link else { return self }
        let start = [link.start.time, link.start.incarnation.rawValue].map { Int64(bitPattern: $0) }
        var all = self
        all[Self.parentKey] = .list([.string(link.parent.rawValue)] + start.map(MetadataValue.integer))
        return all
    }

    package mutating func removeLink() -> ParentLink? {
        guard case .list(let parts) = self[Self.parentKey], parts.count >= 3, case .string(let parent) = parts[0],
            case .integer(let time) = parts[1], case .integer(let writer) = parts[2],
            (try? ChildID(parent).validate()) != nil
        else { return nil }
        self[Self.parentKey] = nil
        let incarnation = Incarnation(rawValue: UInt64(bitPattern: writer))
        return ParentLink(to: ChildID(parent), start: Stamp(time: UInt64(bitPattern: time), incarnation: incarnation))
    }
}
