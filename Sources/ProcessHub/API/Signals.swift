// SPDX-License-Identifier: Apache-2.0

internal import Distributed
public import HubCore
internal import Synchronization

// The API for signals: values that go to a process's current followers without being saved.
//
// A signal goes from the `SignalMachine` of the sender's node straight to the members that have listeners. It does not
// pass through the process's host, so it needs no wake, and a move does not interrupt it.

/// A signal of a process, or of one of its followers.
public struct ReceivedSignal<Value: Sendable>: Sendable {
    /// What was sent.
    public let value: Value
    /// The id of the user who sent it; `nil` if the process did.
    public let user: String?
}

/// What one attempt of an ``Activity`` has reported so far.
public struct ActivityOutput<Value: Sendable>: Sendable {
    /// The activity's ``ActivityContext/key``.
    public let key: String
    /// The number of the attempt, from 1.
    public let attempt: Int
    /// The values in order, without a gap.
    public fileprivate(set) var values: [Value] = []
    /// How many earlier values are missing from the start of ``values``.
    public fileprivate(set) var missed = 0
    /// Whether the attempt has ended, or its node is out of reach.
    public fileprivate(set) var isOver = false
    /// Whether it is over, and its last values may be missing.
    public fileprivate(set) var isCutShort = false
}

extension ProcessContext {
    /// Sends a value to those who follow the process now. It is not saved, and may be dropped. See <doc:Signals>.
    ///
    /// It leaves at once, even if the call fails afterwards.
    ///
    /// - Parameters:
    ///   - name: 1 to 64 printable ASCII characters, without spaces.
    ///   - value: at most 16 KiB as JSON.
    /// - Throws: ``HubError`` if the name or the value is invalid.
    public func signal(_ name: String, _ value: some Encodable) throws(HubError) {
        var signal = try RawSignal(checking: name, value)
        // Only the active instance signals: not a replica, and not while a journal is replayed.
        guard !Replay.isUnderWay, role == .active, let instance = id.info?.instance, !instance.owner.hub.isOfCopies
        else { return }
        signal.era = epoch.stamp.time
        instance.owner.systemStates?.send(signal, of: instance.child)
    }
}

extension HubProcess {
    /// The signals of one name from now on, until nothing holds the stream. It neither starts nor wakes the process.
    ///
    /// Iterate it from one task. Iterating throws `CancellationError`, or ``HubError`` with
    /// ``HubError/Code/undecodableResult`` or ``HubError/Code/nodeStopped``.
    public nonisolated func signals<Value: Decodable & Sendable>(named name: String, as type: Value.Type)
        -> AsyncThrowingStream<ReceivedSignal<Value>, any Error>
    {
        listenToSignals().stream { news in
            guard case .signal(let signal) = news, signal.name == name else { return nil }
            return ReceivedSignal(
                value: try SignalJSON.decode(signal.json, of: name), user: signal.user.isEmpty ? nil : signal.user)
        }
    }

    /// The output of the process's activities of one type. Each element has all of one attempt so far.
    ///
    /// It lasts and throws like ``signals(named:as:)``.
    public nonisolated func activityOutput<Value: Decodable & Sendable>(
        of activity: (some Activity).Type, as type: Value.Type
    ) -> AsyncThrowingStream<ActivityOutput<Value>, any Error> {
        let name = activity.name
        let running = Mutex<[String: ActivityOutput<Value>]>([:])
        return listenToSignals().stream { news in
            guard case .output(let slice) = news, slice.source.name == name else { return nil }
            let key = slice.source.key
            var output =
                running.withLock { $0.removeValue(forKey: key) }
                ?? ActivityOutput(key: key, attempt: slice.source.attempt)
            try output.add(slice)
            if !output.isOver { running.withLock { $0[key] = output } }
            return output
        }
    }

    package nonisolated func listenToSignals() -> SignalListener { SignalListener(of: id.child, hubSignals) }

    /// Sends a user's signal to the followers of the process.
    package nonisolated func passOn(_ signal: RawSignal) { hubSignals?.send(signal, of: id.child) }

    private nonisolated var hubSignals: SignalDriver? {
        ((actorSystem.calls.home as? Node)?.components[id.hub] as? HubRuntime)?.handler.signals
    }
}

extension Hub {
    package func listenToSignals(of child: ChildID) -> SignalListener {
        SignalListener(of: child, runtime.handler.signals)
    }

    package func passOn(_ signal: RawSignal, of child: ChildID) { runtime.handler.signals.send(signal, of: child) }

    /// Whether this node is too busy for signals.
    package var dropsSignals: Bool { node.calls.admissions.watch.lacksProcessor }
}

extension ActivityOutput where Value: Decodable {
    /// Appends the newly reported values. After a gap it starts over, and beyond the limit it drops the older half.
    fileprivate mutating func add(_ slice: OutputSlice) throws {
        if slice.first != missed + values.count {
            values = []
            missed = slice.first
        }
        if values.count > Limits.collectedOutput {
            missed += values.count / 2
            values.removeFirst(values.count / 2)
        }
        for json in slice.values { values.append(try SignalJSON.decode(json, of: slice.source.name)) }
        isOver = slice.isOver
        isCutShort = slice.isCutShort
    }
}

extension SignalListener {
    /// Turns the listener's batches into a stream, leaving out the items for which `convert` returns `nil`.
    fileprivate func stream<Element: Sendable>(_ convert: @escaping @Sendable (SignalNews) throws -> Element?)
        -> AsyncThrowingStream<Element, any Error>
    {
        let unread = Mutex<ArraySlice<SignalNews>>([])
        return AsyncThrowingStream {
            while true {
                while let next = unread.withLock({ $0.popFirst() }) {
                    if let element = try convert(next) { return element }
                }
                let news = try await self.news()
                unread.withLock { $0 = news[...] }
            }
        }
    }
}
