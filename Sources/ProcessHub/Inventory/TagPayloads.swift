// SPDX-License-Identifier: Apache-2.0

internal import HubCore

// The rows with which members tell each other which children have a tag. See `InquiryPayloads.swift`.

/// Asks a member for a page of the children with a tag. The topic is `tagged`, and the answer is a ``TagPage``.
struct TagQuestion {
    let tag: String
    /// The ``TagCensus/digest(of:)`` of the asker's own list.
    let digest: UInt64
    var after: ChildID?
}

extension TagQuestion {
    init?(row: StoredState) {
        guard let digest = UInt64(row.version.text) else { return nil }
        self.init(tag: row.child.rawValue, digest: digest, after: row.value.isEmpty ? nil : ChildID(row.value.text))
    }

    var row: StoredState {
        StoredState(child: ChildID(tag), version: Array("\(digest)".utf8), value: Array((after?.rawValue ?? "").utf8))
    }
}

struct TagPage {
    /// Whether the member knows that the store has sleeping processes.
    let hasSleepers: Bool
    /// Sorted by id; `nil` if the member has the same list as the asker.
    let children: [(id: ChildID, kind: ProcessKind)]?
}

extension TagPage {
    /// The first row has the flags, and each other one a child.
    init(rows: [StoredState]) {
        let children = rows.dropFirst().map { (id: $0.child, kind: ProcessKind($0.value.text)) }
        self.init(hasSleepers: rows.first?.version == [1], children: rows.first?.value == [1] ? nil : children)
    }

    var rows: [StoredState] {
        [StoredState(child: "page", version: hasSleepers ? [1] : [], value: children == nil ? [1] : [])]
            + (children ?? []).map { StoredState(child: $0.id, version: [], value: Array($0.kind.rawValue.utf8)) }
    }
}

// The answer to the topic `tagEntries` has one for each child of which the member has an entry.
extension TagCensus.Entry {
    init?(row: StoredState) {
        guard let since = Epoch(bytes: row.version.prefix(16)), let stamp = Epoch(bytes: row.version.dropFirst(16))
        else { return nil }
        self.init(version: DesiredChild.Version(since: since.stamp, stamp: stamp.stamp), rulesOut: row.value == [1])
    }

    func row(of child: ChildID) -> StoredState {
        StoredState(child: child, version: version.bytes, value: rulesOut ? [1] : [])
    }
}

/// Asks for a page of the heads of a store's states. The topic is `heads`.
struct HeadsQuestion {
    let after: ChildID?
    let limit: Int
}

extension HeadsQuestion {
    /// 2.0 sends and reads only the id. So for the first page, that is the lowest one there is.
    init(rows: [StoredState]) {
        let limit = rows.first.flatMap { Int($0.value.text) } ?? Limits.storePage
        self.init(
            after: rows.first?.version == [1] ? nil : rows.first?.child, limit: min(max(1, limit), Limits.storePage))
    }

    var rows: [StoredState] {
        [StoredState(child: after ?? " ", version: after == nil ? [1] : [], value: Array("\(limit)".utf8))]
    }
}
