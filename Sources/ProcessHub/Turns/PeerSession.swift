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
    }

    let connection: PeerConnection
    private let state = Mutex(State())

    init(_ connection: PeerConnection) {
        self.connection = connection
    }

    /// - Throws: ``WireFault`` if the number is already defined.
    func define(_ payload: UnsafeRawBufferPointer, among kinds: Kinds) throws(WireFault) {
        var reader = ByteReader(payload)
        let definition = try MethodDefinition(from: &reader)
        let (text, prefix) = (definition.method.rawValue, CallEnvelope.oncePrefix)
        let name = text.hasPrefix(prefix) ? MethodName(String(text.dropFirst(prefix.count))) : definition.method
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
            if state.calls[call.stream] === call { state.calls[call.stream] = nil }
        }
    }

    func call(_ stream: UInt64) -> WireCall? {
        state.withLock { $0.calls[stream] }
    }

    /// Sends a reply. If it cannot be queued, it is dropped, and the caller times out with an unknown outcome.
    ///
    /// - Returns: whether the reply was queued.
    @discardableResult
    func send(_ answer: Answer, epoch: Epoch, stream: UInt64) -> Bool {
        let result = connection.send(.calls) { writer, _ in
            do {
                switch answer {
                case .result(let bytes):
                    try writer.frame(.reply, stream: stream, ReplyEnvelope(epoch: epoch), payload: bytes)
                case .failure(let failure, let payload):
                    try writer.frame(
                        .error, stream: stream, ErrorEnvelope(failure, epoch: epoch), payload: payload)
                }
                return true
            } catch {
                return false
            }
        }
        return result == .queued
    }
}
