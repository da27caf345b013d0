// SPDX-License-Identifier: Apache-2.0

internal import HubCore

/// Validates the specification of a process before it is sent to any node.
enum ChildRules {
    /// - Throws: ``HubError``; nothing was done.
    static func check(_ child: Child) throws(HubError) {
        try child.id.validate()
        try child.kind.validate()
        guard child.id.isSystem == child.kind.isSystem else {
            throw HubError(.invalidName, "\(child.id): this id or its kind is the library's", outcome: .notExecuted)
        }
        if let flaw = child.flaw {
            throw HubError(.unencodableArguments, "\(child.id): \(flaw)", outcome: .notExecuted)
        }
        guard child.arguments.count <= Limits.childArgumentBytes else {
            throw tooLarge(child.id, "the arguments have \(child.arguments.count) bytes", Limits.childArgumentBytes)
        }
        guard child.shutdown >= .zero else {
            throw HubError(.invalidConfiguration, "\(child.id): the shutdown time is negative", outcome: .notExecuted)
        }
        if let idle = child.idle, idle <= .zero {
            throw HubError(
                .invalidConfiguration, "\(child.id): the idle time must be positive, not \(idle)", outcome: .notExecuted
            )
        }
        guard child.revision >= 0 else {
            throw HubError(.invalidConfiguration, "\(child.id): the revision is negative", outcome: .notExecuted)
        }
        try check(metadata: child.metadata, of: child.id)
        if !child.reserved.isEmpty { try checkReservedFields(of: child) }
        try check(tags: child.tags, of: child.id)
        for node in child.nodes { try node.validate() }
    }

    /// - Parameter nodes: those that the start's options name for the child.
    static func checkParent(of child: Child, on nodes: [NodeName] = []) throws(HubError) {
        guard let parent = child.parent else { return }
        try parent.validate()
        func refusal(_ why: String) -> HubError {
            HubError(.invalidConfiguration, "\(child.id): \(why)", outcome: .notExecuted)
        }
        if parent == child.id || parent.isSystem { throw refusal("\(parent) cannot be its parent") }
        if child.idle != nil { throw refusal("a child with a parent cannot sleep: remove `idle`") }
        guard child.nodes.isEmpty, nodes.isEmpty else {
            throw refusal("a child runs on the node of its parent: name the nodes for its root instead")
        }
    }

    private static func checkReservedFields(of child: Child) throws(HubError) {
        guard (1...Limits.childCost).contains(child.cost) else {
            let why = "\(child.id): the cost must be from 1 to \(Limits.childCost), not \(child.cost)"
            throw HubError(.invalidConfiguration, why, outcome: .notExecuted)
        }
        try checkParent(of: child)
        if !child.requires.isEmpty { try checkRequirement(of: child) }
        guard case let bytes = child.metadata.packedBytes, bytes > Limits.metadataBytesBesideReserved else { return }
        let what = "it has \(child.reserved.words), and metadata of \(bytes) bytes"
        throw tooLarge(child.id, what, Limits.metadataBytesBesideReserved)
    }

    private static func checkRequirement(of child: Child) throws(HubError) {
        func refusal(_ why: String) -> HubError {
            HubError(.invalidConfiguration, "\(child.id): \(why)", outcome: .notExecuted)
        }
        if child.parent != nil { throw refusal("a child runs on the node of its parent: give `requires` to its root") }
        // A call or a timer wakes a sleeper on the node that its id hashes to, before anything has read its requirement.
        if child.idle != nil { throw refusal("a child that requires labels cannot sleep: remove `idle`") }
        guard child.requires.count <= Limits.requiredLabels else {
            throw tooLarge(child.id, "it requires \(child.requires.count) labels", Limits.requiredLabels)
        }
        let bytes = child.requires.reduce(0) { $0 + $1.key.utf8.count + $1.value.utf8.count }
        guard bytes <= Limits.requirementBytes else {
            throw tooLarge(child.id, "the required labels have \(bytes) bytes", Limits.requirementBytes)
        }
    }

    static func check(metadata: [String: MetadataValue], of id: ChildID) throws(HubError) {
        if metadata.isEmpty { return }
        let prefix = type(of: metadata).reservedPrefix
        guard !metadata.keys.contains(where: { $0.utf8.starts(with: prefix.utf8) }) else {
            let why = "metadata keys that begin with \(prefix) are the library's"
            throw HubError(.invalidName, "\(id): \(why)", outcome: .notExecuted)
        }
        guard metadata.values.allSatisfy({ $0.isFlat(within: Limits.metadataDepth) }) else {
            throw HubError(
                .tooLarge, "\(id): metadata is nested deeper than \(Limits.metadataDepth)", outcome: .notExecuted)
        }
        let bytes = metadata.reduce(0) { $0 + $1.key.utf8.count + $1.value.weight + 3 }
        guard bytes <= Limits.metadataBytes else {
            throw tooLarge(id, "the metadata has \(bytes) bytes", Limits.metadataBytes)
        }
    }

    static func check(tags: Set<String>, of id: ChildID) throws(HubError) {
        guard tags.count <= Limits.tags else {
            throw HubError(.tooLarge, "\(id) has \(tags.count) tags, more than \(Limits.tags)", outcome: .notExecuted)
        }
        for tag in tags { try check(tag: tag, of: id) }
    }

    private static func check(tag: String, of id: ChildID) throws(HubError) {
        guard tag.utf8.count <= Limits.tagBytes else {
            throw tooLarge(id, "a tag has \(tag.utf8.count) bytes", Limits.tagBytes)
        }
        do {
            try ChildID(tag).validate()
        } catch {
            throw HubError(
                .invalidName, "\(id) has a tag that is empty or holds a control character", outcome: .notExecuted)
        }
    }

    private static func tooLarge(_ id: ChildID, _ what: String, _ limit: Int) -> HubError {
        HubError(.tooLarge, "\(id): \(what), more than \(limit)", outcome: .notExecuted)
    }
}

extension MetadataValue {
    /// Whether lists and maps are nested at most `depth` levels deep.
    fileprivate func isFlat(within depth: Int) -> Bool {
        switch self {
        case .string, .integer, .double, .bool: true
        case .list(let values): depth > 0 && values.allSatisfy { $0.isFlat(within: depth - 1) }
        case .map(let values): depth > 0 && values.values.allSatisfy { $0.isFlat(within: depth - 1) }
        }
    }

    /// An upper bound on the encoded size in bytes.
    fileprivate var weight: Int {
        switch self {
        case .string(let text): text.utf8.count + 3
        case .integer, .double: 9
        case .bool: 1
        case .list(let values): values.reduce(3) { $0 + $1.weight }
        case .map(let values): values.reduce(3) { $0 + $1.key.utf8.count + 3 + $1.value.weight }
        }
    }
}
