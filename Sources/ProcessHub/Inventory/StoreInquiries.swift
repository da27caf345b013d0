// SPDX-License-Identifier: Apache-2.0

internal import HubCore
internal import Synchronization

/// The questions that this node has sent, and the number that it is answering.
final class StoreInquiries: Sendable {
    private struct Open {
        let peer: NodeName
        let answer = Promise<[UInt8]>()
        let isAnswered = Latch()
    }

    private static let (attempts, answersAtOnce) = (2, 32)

    private let open = Mutex<[UInt64: Open]>([:])
    private let answering = Atomic(0)

    /// - Returns: `nil` if no answer came.
    func ask(_ peer: NodeName, send: (UInt64) -> Void) async -> StoreInquiry? {
        // Random, so that an answer to this node's earlier incarnation fits no question.
        let (number, question) = (UInt64.random(in: 0 ... .max), Open(peer: peer))
        open.withLock { $0[number] = question }
        defer { open.withLock { $0[number] = nil } }
        for _ in 0..<Self.attempts where !Task.isCancelled {
            send(number)
            if await question.isAnswered.wait(atMost: Limits.storeAnswer) {
                return StoreInquiry(await question.answer.value())
            }
        }
        return nil
    }

    /// Whoever asked decodes the answer, which is too much work for an event loop.
    func heard(_ answer: [UInt8], to number: UInt64, from peer: NodeName) {
        guard let question = open.withLock({ $0[number] }), question.peer == peer else { return }
        question.answer.fulfill(answer)
        question.isAnswered.open()
    }

    /// Runs `work` in a task, unless too many run. Whoever asked then asks again.
    func answer(_ work: @escaping @Sendable () async -> Void) {
        guard answering.add(1, ordering: .relaxed).newValue <= Self.answersAtOnce else {
            answering.subtract(1, ordering: .relaxed)
            return
        }
        // The task ends when the store responds or times out.
        Task.detached {
            await work()
            self.answering.subtract(1, ordering: .relaxed)
        }
    }
}
