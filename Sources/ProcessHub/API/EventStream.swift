// SPDX-License-Identifier: Apache-2.0

internal import Distributed
public import HubCore
internal import Synchronization

/// An event of a ``Publishing`` process.
public struct PublishedEvent<Value: Sendable>: Sendable {
    /// What the process published.
    public let value: Value
    /// Pass it to ``Publishing/events(after:)`` for the events that follow this one.
    public let cursor: EventCursor
}

/// The events of a process, each once and in order, wherever the process runs.
///
/// It ends when the process is stopped. Iterate it from one task: all its iterators share one position. The
/// subscription lasts until that task is cancelled or nothing holds the stream.
///
/// Iterating throws `CancellationError`, or ``HubError`` with ``HubError/Code/fellBehind``, ``HubError/Code/rewound``,
/// ``HubError/Code/undecodableResult`` or ``HubError/Code/nodeStopped``. After an event that cannot be decoded, the
/// next iteration goes on with the following one.
public struct EventStream<Value: Sendable>: AsyncSequence, Sendable {
    /// The cursor that the stream's first event follows; `nil` if it began with the events that were yet to come.
    public let start: EventCursor?
    private let id: ProcessID
    /// `nil` if this node does not run the process's hub.
    private let reader: EventReader?
    private let decode: @Sendable ([UInt8]) throws -> Value
    private var endsAtEdit = false

    init(
        of id: ProcessID, after cursor: EventCursor?, hasSnapshot: Bool = false, _ calls: CallDriver,
        decode: @escaping @Sendable ([UInt8]) throws -> Value
    ) {
        start = hasSnapshot && cursor?.number == 0 ? .start : cursor
        self.id = id
        self.decode = decode
        let runtime = (calls.home as? Node)?.components[id.hub] as? HubRuntime
        reader = runtime?.handler.systemStates.addReader(of: id.child, after: cursor, hasSnapshot: hasSnapshot)
    }

    /// The same stream, for a reader that applies the events to a snapshot. An operator's edit of the state makes the
    /// snapshot stale, so this stream then throws ``HubError/Code/rewound``.
    package var untilEdit: Self {
        var stream = self
        stream.endsAtEdit = true
        return stream
    }

    /// Like ``start``, but waits until the starting cursor of a stream of new events is known. Call it before
    /// iterating.
    ///
    /// - Returns: `nil` if the stream ends or the task is cancelled first.
    package func beginning() async -> EventCursor? {
        if let start { return start }
        return await reader?.place()
    }

    /// Like `beginning()`, but returns `nil` after `time`, for example while the process has no host.
    package func beginning(within time: Duration) async -> EventCursor? {
        (try? await limited(to: time) { await beginning() }) ?? nil
    }

    /// Returns the stream's events one by one.
    public struct AsyncIterator: AsyncIteratorProtocol {
        fileprivate let stream: EventStream

        /// Waits for the next event; `nil` after the last one of a stopped process.
        public mutating func next() async throws -> PublishedEvent<Value>? {
            guard let (cursor, bytes) = try await stream.nextEncoded() else { return nil }
            return PublishedEvent(value: try stream.value(of: bytes, at: cursor), cursor: cursor)
        }
    }

    /// Whether more events arrived in the same batch as the last one, and can be read without waiting.
    package var hasWaiting: Bool { reader?.hasTaken == true }
    package var readerCount: Int { reader?.feedReaderCount ?? 0 }

    /// Waits for the next event without decoding it. The marker of an operator's edit is skipped, or throws if the
    /// stream was made by `untilEdit`.
    package func nextEncoded() async throws -> (cursor: EventCursor, bytes: [UInt8])? {
        guard let reader else {
            throw HubError(.nodeStopped, "\(id): its hub does not run on this node", outcome: .notExecuted)
        }
        while let event = try await reader.next() {
            if event.bytes != StateEdit.event { return event }
            if endsAtEdit { throw HubError(.rewound, "\(id): an operator has edited its state", outcome: .notExecuted) }
        }
        return nil
    }

    package func value(of bytes: [UInt8], at cursor: EventCursor) throws -> Value {
        do { return try decode(bytes) } catch {
            let why = bytes.isEmpty ? "could not be published" : "cannot be decoded: \(error)"
            throw HubError(.undecodableResult, "\(id): the event \(cursor) \(why)", outcome: .executed)
        }
    }

    /// Creates an iterator at the stream's current position.
    public func makeAsyncIterator() -> AsyncIterator { AsyncIterator(stream: self) }
}

extension Publishing {
    /// Subscribes to the process's events. It does not start the process, and does not keep it awake.
    ///
    /// - Parameter cursor: the last event that you have; `nil` for those that are published from now on. With
    ///   ``EventCursor/start`` you get all, if the process still keeps its first one.
    public nonisolated func events(after cursor: EventCursor? = nil) -> EventStream<Event> {
        events(after: cursor, hasSnapshot: false)
    }

    private nonisolated func events(after cursor: EventCursor?, hasSnapshot: Bool) -> EventStream<Event> {
        let calls = actorSystem.calls
        return EventStream(of: id, after: cursor, hasSnapshot: hasSnapshot, calls) { [codec = calls.codec] in
            try codec.decode(Event.self, from: $0)
        }
    }

    /// Makes a call, and subscribes to exactly the events that are published after it.
    ///
    /// The events may begin earlier if `run()` or a concurrent call publishes during the call.
    ///
    /// ```swift
    /// let (members, changes) = try await room.subscribe { try await $0.members }
    /// ```
    ///
    /// - Parameter call: makes one call to the given process.
    /// - Throws: what the call throws.
    public nonisolated func subscribe<Value>(_ call: @Sendable (Self) async throws -> Value) async throws -> (
        value: Value, events: EventStream<Event>
    ) {
        let process = try Self.resolve(id: id, using: actorSystem)
        let purpose = CallPurpose(.cursor(id))
        var frame = CallFrame.current
        frame.purpose = purpose
        let value = try await CallFrame.$current.withValue(frame) { try await call(process) }
        guard let cursor = purpose.result.withLock(\.cursor) else {
            throw HubError(
                .invalidConfiguration, "the closure made no call to the process it was given", outcome: .notExecuted)
        }
        return (value, events(after: cursor, hasSnapshot: true).untilEdit)
    }
}

extension Hub {
    /// The events of a child whose kind is known only by name. They are of its `Event` type.
    ///
    /// - Throws: ``HubError`` if the id is invalid, or the child is known and publishes no events.
    package func events(of child: ChildID, after cursor: EventCursor?) async throws -> EventStream<
        any Encodable & Sendable
    > {
        try child.validate()
        let calls = node.calls
        let id = ProcessID(hub: self.id, child: child)
        let first = try await kind(of: child) ?? kind(ofEntity: child)
        // The child may not exist yet. Its type is then looked up when its first event is decoded.
        let find: @Sendable () throws -> (any Publishing.Type)? = {
            guard let kind = calls.table[id]?.kind ?? first else { return nil }
            if let type = calls.kinds.plan(of: kind)?.type as? any Publishing.Type { return type }
            throw HubError(.wrongKind, "\(child) is a \(kind), which publishes no events here", outcome: .notExecuted)
        }
        let known = KnownPublisher(try find())
        return EventStream(of: id, after: cursor, calls) { bytes in
            guard let type = try known.type.withLock(\.self) ?? find() else {
                throw HubError(.unknownProcess, "\(child) has ended", outcome: .notExecuted)
            }
            known.type.withLock { $0 = type }
            return try type.decodeEvent(bytes, with: calls.codec)
        }
    }

    /// The kind of a child, awake or asleep; `nil` if it does not exist.
    package func kind(of child: ChildID) async throws -> ProcessKind? {
        if let kind = knownChild(child)?.kind { return kind }
        return runtime.storage == nil ? nil : try await runtime.sleeping([child]).first?.child.kind
    }
}

private final class KnownPublisher: Sendable {
    let type: Mutex<(any Publishing.Type)?>

    init(_ type: (any Publishing.Type)?) { self.type = Mutex(type) }
}

extension Publishing {
    fileprivate static func decodeEvent(_ bytes: [UInt8], with codec: Codec) throws -> any Encodable & Sendable {
        try codec.decode(Event.self, from: bytes)
    }
}
