// SPDX-License-Identifier: Apache-2.0

/// Finds the lists of one kind that a change may concern, without looking at the others.
struct ListIndex: Sendable {
    private struct Filed: Sendable {
        let values: [UInt64]
        /// The value that it is found by.
        let key: UInt64?
        /// `nil` if it depends on too many to name.
        var entities: Set<UInt64>? = []
    }

    private let layout: UInt64
    private let flags: [UInt64]
    private var lists: [ListID: Filed] = [:]
    private var byValue: [UInt64: Set<ListID>] = [:]
    private var byEntity: [UInt64: Set<ListID>] = [:]
    /// Any change concerns these.
    private var broad: Set<ListID> = []

    init(like subject: ListSubject) {
        layout = subject.layout
        flags = subject.flags
    }

    var isEmpty: Bool { lists.isEmpty }

    mutating func add(_ id: ListID, _ subject: ListSubject) {
        let key = subject.values.min { byValue[$0]?.count ?? 0 < byValue[$1]?.count ?? 0 }
        lists[id] = Filed(values: subject.values, key: key)
        if let key { byValue[key, default: []].insert(id) } else { broad.insert(id) }
    }

    mutating func remove(_ id: ListID) {
        set(id, entities: [])
        broad.remove(id)
        if let key = lists.removeValue(forKey: id)?.key { Self.remove(id, at: key, from: &byValue) }
    }

    mutating func set(_ id: ListID, entities: Set<UInt64>?) {
        guard let old = lists[id], old.entities != entities else { return }
        for entity in old.entities ?? [] { Self.remove(id, at: entity, from: &byEntity) }
        for entity in entities ?? [] { byEntity[entity, default: []].insert(id) }
        if entities == nil || old.key == nil { broad.insert(id) } else { broad.remove(id) }
        lists[id]?.entities = entities
    }

    private static func remove(_ id: ListID, at key: UInt64, from table: inout [UInt64: Set<ListID>]) {
        table[key]?.remove(id)
        if table[key]?.isEmpty == true { table[key] = nil }
    }

    /// - Parameter hints: `nil` for any change.
    func lists(concernedBy hints: [ChangeHint]?) -> [ListID] {
        guard let hints else { return lists.keys.sorted() }
        var found = broad
        for hint in hints {
            found.formUnion(byEntity[hint.entity] ?? [])
            switch hint.fields {
            case .gone: break
            case .known(layout, let values) where !values.contains(where: flags.contains):
                for id in values.flatMap({ byValue[$0] ?? [] })
                where lists[id]?.values.allSatisfy(values.contains) == true { found.insert(id) }
            case .known, .unknown: return lists.keys.sorted()
            }
        }
        return found.sorted()
    }
}
