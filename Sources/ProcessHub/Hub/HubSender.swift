// SPDX-License-Identifier: Apache-2.0

internal import HubCore
internal import HubTransport
internal import HubWire
internal import Synchronization

/// Sends the messages of one hub, ahead of all calls but for the states of processes. Those that follow each other and go to
/// one peer are written together.
final class HubSender: Sendable {
    private struct Letter {
        let peer: NodeName
        /// Encoded, each for a frame of its own.
        var messages: [[UInt8]]
    }

    /// A delta as it was encoded last: it mostly goes to several members in a row.
    private struct SharedDelta {
        var number: UInt64
        var birth: Stamp
        var bytes: [UInt8]
    }

    private let hub: HubID
    private let calls: CallDriver
    private let carrier: StateCarrier
    private let post: @Sendable (HubEvent) -> Void
    private let letters = Mutex<[Letter]>([])
    private let lastDelta = Mutex<SharedDelta?>(nil)

    /// - Parameter post: tells the hub's machine of states that do not arrive.
    init(
        _ hub: HubID, _ calls: CallDriver, _ carrier: StateCarrier, post: @escaping @Sendable (HubEvent) -> Void
    ) {
        self.hub = hub
        self.calls = calls
        self.carrier = carrier
        self.post = post
    }

    /// Takes a message, which goes out with the next ``flush()``. To be called by one thread at a time, the one that drives.
    func send(_ message: HubMessage, to peer: NodeName) {
        switch message {
        case .move(.state(let child, let epoch, let state)): return send(state, of: child, epoch, to: peer)
        case .move(.declined(let child, let epoch)): carrier.giveUp(StateCarrier.Move(hub, child, epoch))
        default: break
        }
        guard let bytes = encoded(message) else { return calls.meters.count(.droppedMessage) }
        letters.withLock { letters in
            if let place = letters.firstIndex(where: { $0.peer == peer }) {
                letters[place].messages.append(bytes)
            } else {
                letters.append(Letter(peer: peer, messages: [bytes]))
            }
        }
    }

    /// Hands every connection what it is to write.
    func flush() {
        let letters = letters.withLock { letters in
            defer { letters = [] }
            return letters
        }
        for letter in letters { write(letter) }
    }

    private func write(_ letter: Letter) {
        var written = 0
        let result = calls.switchboard?.connection(to: letter.peer)?.send(.control) { writer, _ in
            for message in letter.messages where write(message, to: &writer) { written += 1 }
            return written > 0
        }
        for _ in (result == .queued ? written : 0)..<letter.messages.count { calls.meters.count(.droppedMessage) }
    }

    /// - Returns: whether it fits a frame; if not, nothing is written.
    private func write(_ message: [UInt8], to writer: inout ByteWriter) -> Bool {
        do {
            try writer.frame(.machine, stream: 0) { writer throws(WireFault) in
                try MachineEnvelope(.hub(hub)).encode(into: &writer)
                message.withUnsafeBytes { writer.raw($0) }
            }
            return true
        } catch {
            return false
        }
    }

    /// A small state waits with the calls, a large one travels beside them.
    private func send(_ state: HandedState, of child: ChildID, _ epoch: Epoch, to peer: NodeName) {
        guard let connection = calls.switchboard?.connection(to: peer) else {
            return calls.meters.count(.droppedMessage)
        }
        // Its source goes on with it, as if the target had refused.
        let isLost: @Sendable () -> Void = { [post, calls] in
            calls.meters.count(.droppedMessage)
            post(.received(.move(.declined(child, epoch)), from: peer, connection.incarnation))
        }
        if state.bytes.count <= Limits.smallStateBytes, let bytes = Self.bytes(of: .move(.state(child, epoch, state))),
            bytes.count <= Limits.smallStateBytes
        {
            if connection.send(.calls, { writer, _ in write(bytes, to: &writer) }) != .queued { isLost() }
            return
        }
        var rest = state
        rest.bytes = []
        var writer = ByteWriter()
        do throws(WireFault) {
            try MachineEnvelope(.hub(hub)).encode(into: &writer)
            try HubMessage.move(.state(child, epoch, rest)).encode(into: &writer)
        } catch {
            return isLost()
        }
        carrier.send(
            StateParcel(message: writer.bytes, state: state.bytes), of: StateCarrier.Move(hub, child, epoch),
            over: connection, isLost: isLost)
    }

    /// About copies: from any thread, each by itself. What is lost is sent again.
    func send(_ message: CopyMessage, to peer: NodeName) {
        guard let connection = calls.switchboard?.connection(to: peer) else {
            return calls.meters.count(.droppedMessage)
        }
        let (rest, state, move) = message.parted(hub)
        if state.count <= Limits.smallStateBytes, let bytes = Self.bytes(of: .copy(message)),
            bytes.count <= Limits.smallStateBytes || move == nil
        {
            // A dismissal must not overtake the last state.
            let isInOrder = if case .dropped = message { true } else { move != nil }
            let isWritten = connection.send(isInOrder ? .calls : .control) { writer, _ in write(bytes, to: &writer) }
            if isWritten != .queued { calls.meters.count(.droppedMessage) }
            return
        }
        guard let move, let bytes = Self.bytes(of: .copy(rest)) else { return calls.meters.count(.droppedMessage) }
        var writer = ByteWriter()
        guard (try? MachineEnvelope(.hub(hub)).encode(into: &writer)) != nil else { return }
        bytes.withUnsafeBytes { writer.raw($0) }
        carrier.send(StateParcel(message: writer.bytes, state: state), of: move, over: connection) { [calls] in
            calls.meters.count(.droppedMessage)
        }
    }

    private func encoded(_ message: HubMessage) -> [UInt8]? {
        guard case .registry(let registry) = message, case .delta(let delta) = registry.body else {
            return Self.bytes(of: message)
        }
        return lastDelta.withLock { last in
            if let last, last.number == delta.number, last.birth == registry.birth { return last.bytes }
            guard let bytes = Self.bytes(of: message) else { return nil }
            last = SharedDelta(number: delta.number, birth: registry.birth, bytes: bytes)
            return bytes
        }
    }

    private static func bytes(of message: HubMessage) -> [UInt8]? {
        var writer = ByteWriter()
        return (try? message.encode(into: &writer)) == nil ? nil : writer.bytes
    }
}

extension CopyMessage {
    /// What is left of it without its state, which may travel beside the calls.
    fileprivate func parted(_ hub: HubID) -> (rest: CopyMessage, state: [UInt8], move: StateCarrier.Move?) {
        switch self {
        case .state(let child, var copy):
            let (bytes, epoch) = (copy.state.bytes, copy.state.gate.epoch)
            copy.state.bytes = []
            return (.state(child, copy), bytes, StateCarrier.Move(hub, child, epoch))
        case .found(let child, var copy):
            let (bytes, epoch) = (copy.state.bytes, copy.state.gate.epoch)
            copy.state.bytes = []
            return (.found(child, copy), bytes, StateCarrier.Move(hub, child, epoch))
        case .store(.states(let request, let bytes)):
            return (.store(.states(request: request, [])), bytes, StateCarrier.Move(hub, "", .none))
        default: return (self, [], nil)
        }
    }
}

extension HubMessage {
    /// The message with the state that travelled beside it; `nil` for one that has none.
    func carrying(_ state: [UInt8]) -> HubMessage? {
        switch self {
        case .move(.state(let child, let epoch, var handed)):
            handed.bytes = state
            return .move(.state(child, epoch, handed))
        case .copy(.state(let child, var copy)):
            copy.state.bytes = state
            return .copy(.state(child, copy))
        case .copy(.found(let child, var copy)):
            copy.state.bytes = state
            return .copy(.found(child, copy))
        case .copy(.store(.states(let request, _))): return .copy(.store(.states(request: request, state)))
        default: return nil
        }
    }
}
