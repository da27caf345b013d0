// SPDX-License-Identifier: Apache-2.0

public import HubCore
internal import HubWire

// Lists processes and inspects their states without waking them.

/// A process of a hub, awake or asleep.
public struct StoredProcess: Hashable, Sendable {
    /// Its id, kind, metadata, tags and other settings.
    public let child: Child
    /// Whether it exists only in the store.
    public let isAsleep: Bool
    /// The epoch of its last saved state; `nil` if there is none.
    public let epoch: Epoch?

    /// The child's id; pass the last one of a page as `after` to get the next page.
    public var id: ChildID { child.id }
}

extension Hub {
    /// Lists processes by id, including those that sleep, without waking any.
    ///
    /// It reads the shared store, or the directories of all members if each has its own. Filtering by `kind` still
    /// reads the processes of all kinds. A sleeping process is left out if its stored data cannot be decoded. A process
    /// that starts after the first page may be missing too.
    ///
    /// - Parameters:
    ///   - kind: only processes of this kind.
    ///   - last: the last id of the previous page; `nil` for the first page.
    ///   - limit: the size of a page. A shorter page is the last.
    /// - Throws: ``HubError`` with ``HubError/Code/notStored`` if the store cannot be read, or members that may have
    ///   states are missing.
    public func stored(
        kind: ProcessKind? = nil, after last: ChildID? = nil, limit: Int = 1_000
    ) async throws(HubError) -> [StoredProcess] {
        guard limit > 0 else {
            throw HubError(.invalidConfiguration, "the limit must be positive, not \(limit)", outcome: .notExecuted)
        }
        var found = [StoredProcess]()
        var last = last
        repeat {
            if Task.isCancelled { throw HubError(.cancelled, "the listing was cancelled", outcome: .notExecuted) }
            let page = try await storedPage(after: last)
            found += page.all.filter { kind == nil || $0.child.kind == kind }
            last = page.next
        } while last != nil && found.count < limit
        return Array(found.prefix(limit))
    }

    /// Reads one page of processes. Only `next == nil` means the end: an earlier page may be empty.
    package func storedPage(after last: ChildID?) async throws(HubError) -> (all: [StoredProcess], next: ChildID?) {
        let last = last == "" ? nil : last
        try last?.validate()
        let page = try await runtime.listing.page(after: last, withStates: false)
        // An entity that seems asleep may run on another node, which alone has it in its registry.
        let awake = Set(await unregistered(among: page.all.filter(\.isAsleep).map(\.child.id)).entries.map(\.id))
        return (
            page.all.filter { !$0.child.kind.isSystem }.map {
                StoredProcess(
                    child: $0.child, isAsleep: $0.isAsleep && !awake.contains($0.child.id), epoch: $0.copy?.epoch)
            }, page.next
        )
    }

    package var hasStore: Bool { runtime.storage != nil }

    /// Reads a sleeping process from the store.
    ///
    /// - Returns: `nil` unless the process is asleep.
    package func sleeper(_ id: ChildID) async throws(HubError) -> StoredProcess? {
        guard !runtime.isKnown(id), let copy = try await runtime.storedCopy(of: id), let child = copy.child else {
            return nil
        }
        return StoredProcess(child: child, isAsleep: true, epoch: copy.epoch)
    }
}

// MARK: - States for operators

/// A process's state, for a reader that does not know its type.
package struct InspectedState {
    package let version: Int
    /// The number of finished calls that the state includes.
    package let turns: UInt64
    /// Whether it comes from the running instance rather than from a store.
    package let isLive: Bool
    /// The state decoded as the kind's type; `nil` if this node cannot decode it.
    package let value: (any Encodable)?
    /// The state as a tree of plain values, decoded without its type.
    package let plain: any Encodable
}

extension Hub {
    /// Returns a process's state from its running instance. If there is no instance, or it is too busy to answer,
    /// returns the last saved state.
    package func inspect(_ id: ChildID, of kind: ProcessKind) async throws(HubError) -> InspectedState {
        if let plan = node.calls.kinds.plan(of: kind), plan.handover == nil {
            throw HubError(
                .wrongKind, "\(id) has no state: \(kind) does not conform to Handover", outcome: .notExecuted)
        }
        let child = runtime.child(id) ?? Child(id: id, kind: kind)
        if let host = nodeWithInstance(of: id),
            let copy = try await runtime.inquiries.ask([(host, StoreInquiry(.live, about: [id]))]).joined().lazy
                .compactMap({ try? $0.copy() }).first
        {
            return try await inspect(copy, of: child, isLive: true)
        }
        guard let copy = try await runtime.storedCopy(of: id) else {
            throw HubError(.notStored, "\(id) is busy or not running, and has no saved state", outcome: .notExecuted)
        }
        return try await inspect(copy, of: child, isLive: false)
    }

    /// The arguments of a process, awake or asleep, without their type. `nil` if it has none.
    package func arguments(of id: ChildID) async -> (any Encodable)? {
        var child = runtime.child(id)
        if child == nil, id.entityName == nil { child = try? await sleeper(id)?.child }
        guard let bytes = child?.arguments, bytes != EntityPlan.noArguments else { return nil }
        if bytes.count > ObservationLimits.argumentBytes { return "(\(bytes.count) bytes)" }
        return PlainValue((try? ValueTree(decoding: bytes)) ?? .bytes(bytes))
    }

    package func inspect(_ state: SetAsideState) async throws(HubError) -> InspectedState {
        try await inspect(try await copy(of: state), of: Child(id: state.child, kind: state.kind), isLive: false)
    }

    private func inspect(_ copy: FoundCopy, of child: Child, isLive: Bool) async throws(HubError) -> InspectedState {
        // A journaled state is a base state and a list of changes. Apply the changes, if this node can.
        let state = (try? await runtime.instances.flattened(copy.state, of: copy.child ?? child, in: id)) ?? copy.state
        guard let contents = try? FramedStateContents(state), contents.changes.isEmpty, let own = contents.state
        else {
            let why = "this node cannot apply its journal: ask one that runs \(child.kind)"
            throw HubError(.undecodableResult, "\(child.id): \(why)", outcome: .notExecuted)
        }
        func decode<Process: Handover>(_: Process.Type) -> (any Encodable)? {
            try? Process.decode(state, with: runtime.calls.stateCodec)
        }
        return InspectedState(
            version: Int(clamping: own.version), turns: copy.turns, isLive: isLive,
            value: (type(of: child.kind) as? any Handover.Type).flatMap { decode($0) },
            plain: PlainValue((try? ValueTree(decoding: own.bytes)) ?? .bytes(own.bytes)))
    }
}
