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

extension ParentLink {
    var value: MetadataValue {
        let start = [start.time, start.incarnation.rawValue].map { Int64(bitPattern: $0) }
        return .list([.string(parent.rawValue)] + start.map(MetadataValue.integer))
    }

    init?(_ value: MetadataValue) {
        guard case .list(let parts) = value, parts.count >= 3, case .string(let parent) = parts[0],
            case .integer(let time) = parts[1], case .integer(let writer) = parts[2],
            (try? ChildID(parent).validate()) != nil
        else { return nil }
        let incarnation = Incarnation(rawValue: UInt64(bitPattern: writer))
        self.init(to: ChildID(parent), start: Stamp(time: UInt64(bitPattern: time), incarnation: incarnation))
    }
}
