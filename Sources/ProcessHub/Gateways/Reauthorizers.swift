// SPDX-License-Identifier: Apache-2.0

internal import HubCore
internal import Synchronization

/// Has the gateways of all members end a user's streams, so that they check the user's rights again.
final class Reauthorizers: HubPart {
    let parts: HubParts
    /// One function for each gateway of this node, which ends the streams of the user with the given id.
    let handlers = Mutex<[@Sendable (String) -> Void]>([])
    let questions = Questions<Void>()

    init(_ parts: HubParts) { self.parts = parts }

    func reauthorize(_ user: String) async throws(HubError) {
        let members = Set(members.map(\.name)).union([calls.name])
        let silent = await members.concurrentMap { member -> NodeName? in
            let (time, attempts) = Limits.reauthorization
            let answer: Void? = await self.questions.ask(member, within: time, attempts: attempts) {
                // A connection that is closed or full may work at the next attempt.
                self.send(.reauthorize(user: user, request: $0), to: member)
                return true
            }
            return answer == nil ? member : nil
        }.compactMap(\.self)
        if silent.isEmpty { return }
        let names = silent.sorted().map(\.rawValue).joined(separator: ", ")
        throw HubError(.deadlineExceeded, "the user's streams may still be open on \(names)", outcome: .unknown)
    }

    func received(_ message: SystemStateMessage, from peer: NodeName) {
        if case .reauthorized(let request) = message { questions.heard((), to: request, from: peer) }
        guard case .reauthorize(let user, let request) = message else { return }
        for endStreams in handlers.withLock({ $0 }) { endStreams(user) }
        send(.reauthorized(request: request), to: peer)
    }

    private func send(_ message: SystemStateMessage, to node: NodeName) {
        if node == calls.name { return received(message, from: node) }
        if !isOver { _ = handler.sender.send(now: .systemState(message), to: node) }
    }
}
