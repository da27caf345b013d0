// SPDX-License-Identifier: Apache-2.0

internal import DequeModule

extension Agenda {
    /// Drops all answers, and keeps only what stops their calls from running again.
    package mutating func eraseAnswers() {
        let digests = state.keyOrder.compactMap { name in state.keys[name].map { KeyDigest(name, $0) } }
        record(.keysForgotten(state.keys.count))
        record(.digests(digests, dropped: 0, horizon: state.digests.horizon))
        for case .received(let id, let time, _) in state.receiptChanges(where: { $0.answer != nil }) {
            record(.received(id, at: time))
        }
    }
}

extension KeptSend {
    /// Encoded arguments are never empty, even for a method that takes none.
    package var isErased: Bool { call.arguments.isEmpty }

    /// What a dead letter keeps after its sender or receiver was erased.
    package var erased: KeptSend {
        var send = self
        (send.call.arguments, send.start, send.then, send.failures.last) = ([], nil, nil, "")
        return send
    }
}
