// SPDX-License-Identifier: Apache-2.0

internal import HubCore
internal import HubTransport
internal import HubWire
internal import Synchronization

/// Per-connection call state: the peer's method numbers and its calls that await a reply.
final class PeerSession: Sendable {
    struct Method: Sendable {
        let kind: ProcessKind
        let name: MethodName
        /// Resolved when the number was defined; `nil` if the kind was unknown at that time.
        let plan: MethodPlan?
    }

    private struct State {
        /// Indexed by method number. Peers normally assign them sequentially.
        var methods: [Method] = []
        var otherMethods: [UInt32: Method] = [:]
        var calls: [UInt64: WireCall] = [:]
        /// The beginning of the large result that is arriving.
        var parts: (stream: UInt64, bytes: [UInt8]) = (0, [])
    }

    let connection: PeerConnection
    private let state = Mutex(State())
    /// Spares small replies the lock.
    private let hasParts = Atomic(false)

    init(_ connection: PeerConnection) {
        self.connection = connection
    }

    /// Records the number by which the peer will refer to a method.
    ///
    /// - Throws: ``WireFault`` if the number is already defined.
    func define(_ payload: UnsafeRawBufferPointer, among kinds: Kinds) throws(WireFault) {
        var reader = ByteReader(payload)
        let definition = try MethodDefinition(from: &reader)
        let text = definition.method.rawValue
        let prefix = [CallEnvelope.oncePrefix, CallEnvelope.pipelinePrefix].first { text.hasPrefix($0) }
        let name = prefix.map { MethodName(String(text.dropFirst($0.count))) } ?? definition.method
        let method = Method(kind: definition.kind, name: name, plan: kinds.plan(of: definition.kind)?.methods[name])
        let isNew = state.withLock { state in
            guard definition.number >= state.methods.count, state.otherMethods[definition.number] == nil else {
                return false
            }
            if definition.number == state.methods.count {
                state.methods.append(method)
            } else {
                state.otherMethods[definition.number] = method
            }
            return true
        }
        guard isNew else { throw reader.fault(.invalidField) }
    }

    func method(_ number: UInt32) -> Method? {
        state.withLock { $0.methods.indices.contains(Int(number)) ? $0.methods[Int(number)] : $0.otherMethods[number] }
    }

    func insert(_ call: WireCall) {
        state.withLock { $0.calls[call.stream] = call }
    }

    func remove(_ call: WireCall) {
        state.withLock { state in
            guard let index = state.calls.index(forKey: call.stream), state.calls.values[index] === call else { return }
            state.calls.remove(at: index)
        }
    }

    func call(_ stream: UInt64) -> WireCall? {
        state.withLock { $0.calls[stream] }
    }

    /// Buffers one frame of a result that is split into several.
    ///
    /// - Throws: ``WireFault`` if the result is too large, or the one before it is incomplete.
    func add(part: UnsafeRawBufferPointer, of stream: UInt64) throws(WireFault) {
        let fits = state.withLock { state in
            let count = state.parts.bytes.count
            guard count == 0 || state.parts.stream == stream, count + part.count <= Limits.resultBytes else {
                return false
            }
            state.parts.stream = stream
            state.parts.bytes += part
            return true
        }
        guard fits else { throw WireFault(.overLimit, at: 0) }
        hasParts.store(true, ordering: .relaxed)
    }

    /// The whole result of a reply that ends with these bytes.
    func result(endingWith end: UnsafeRawBufferPointer, of stream: UInt64) -> [UInt8] {
        guard hasParts.load(ordering: .relaxed) else { return Array(end) }
        hasParts.store(false, ordering: .relaxed)
        var parts = state.withLock { exchange(&$0.parts, with: (0, [])) }
        guard parts.stream == stream else { return Array(end) }
        parts.bytes += end
        return parts.bytes
    }

    /// Why a result that needs several frames cannot be sent now.
    func refusal(ofResult bytes: Int, to place: String) -> HubError? {
        guard connection.queuedBytes > Limits.largeResultQueueBytes else { return nil }
        // The outcome is given as unknown, so that a read is retried.
        let why = "\(place): too many large results are on their way to \(connection.peer)"
        return HubError(.overloaded, why, outcome: .unknown)
    }

    /// Sends a reply. If it cannot be queued, it is dropped, and the caller times out with an unknown outcome.
    ///
    /// - Returns: whether the reply was queued.
    @discardableResult
    func send(_ answer: Answer, epoch: Epoch, stream: UInt64, times: CallTimes? = nil) -> Bool {
        let result = connection.send(.calls) { writer, _ in
            do {
                switch answer {
                case .result(let bytes):
                    try writer.reply(bytes, ReplyEnvelope(epoch: epoch, times: times), stream: stream)
                case .failure(let failure, let payload):
                    try writer.frame(
                        .error, stream: stream, ErrorEnvelope(failure, epoch: epoch, times: times), payload: payload)
                }
                return true
            } catch {
                return false
            }
        }
        return result == .queued
    }
}
