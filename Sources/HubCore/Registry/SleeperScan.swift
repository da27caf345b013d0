// SPDX-License-Identifier: Apache-2.0

/// Says which pages of a store to read for the sleeping processes that can be of one kind.
///
/// A store lists its states by id, and an entity's id begins with its kind. So each kind of entity is one range of ids,
/// which is either all that must be read, or skipped. Pages begin short, because one may run into such a range.
/// The hub gives no tags to another kind's process that may sleep in one.
package struct SleeperScan: Equatable, Sendable {
    package struct Page: Equatable, Sendable {
        package let after: ChildID?
        package let limit: Int
    }

    private let kind: ProcessKind?
    private let entities: Set<ProcessKind>
    /// `nil` once the scan is over.
    package private(set) var next: Page?

    /// - Parameter kind: `nil` for all kinds.
    package init(for kind: ProcessKind?, entities: Set<ProcessKind>) {
        self.kind = kind
        self.entities = kind == nil ? [] : entities
        // "9" is the character before the colon.
        let first = kind.flatMap { entities.contains($0) ? ChildID("\($0.rawValue)9\u{10FFFF}") : nil }
        next = Page(after: first, limit: kind == nil ? Limits.storePage : Limits.firstTagPage)
    }

    /// Whether a process with this id can be of the kind.
    package func covers(_ id: ChildID) -> Bool { entity(of: id) == (isForEntity ? kind : nil) }

    /// - Parameter last: the last id of the page that was read; `nil` if that was empty.
    package mutating func advance(past last: ChildID?) {
        guard let last, let page = next, covers(last) || !isForEntity || last < ChildID("\(kind?.rawValue ?? ""):")
        else {
            return next = nil
        }
        if !isForEntity, let other = entity(of: last) {
            next = Page(after: max(last, ChildID("\(other.rawValue):\u{10FFFF}")), limit: Limits.firstTagPage)
        } else {
            next = Page(after: last, limit: min(page.limit * 2, Limits.storePage))
        }
    }

    private var isForEntity: Bool { kind.map(entities.contains) == true }

    private func entity(of id: ChildID) -> ProcessKind? {
        id.entityName.flatMap { entities.contains($0.kind) ? $0.kind : nil }
    }
}
