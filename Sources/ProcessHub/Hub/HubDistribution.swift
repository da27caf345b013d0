// SPDX-License-Identifier: Apache-2.0

internal import Foundation
internal import HubCore
internal import HubTransport
internal import Synchronization

/// Runs a hub's distribution strategy, which chooses the node for each process, and measures the load for it. Both
/// happen on threads that block neither the hub's state machine nor calls. A *question* is one request for a placement.
final class HubDistribution: Sendable {
    private let strategy: any DistributionStrategy
    private let handler: HubEffectHandler
    private let calls: CallDriver
    private let timer = Mutex<TimerID?>(nil)
    private let isOver = Atomic(false)
    private let used = Mutex(ProcessorTime())
    private let questions = Mutex(Questions())

    private struct Questions {
        var waiting = ChunkedQueue<PlacementQuestion>()
        /// The number of worker threads.
        var underWay = 0

        /// Pops the next question. If there is none, the calling worker ends and `underWay` is decremented.
        mutating func next() -> PlacementQuestion? {
            if waiting.count == 0 { underWay -= 1 }
            return waiting.popFirst()
        }
    }

    init(_ strategy: any DistributionStrategy, _ handler: HubEffectHandler, _ calls: CallDriver) {
        self.strategy = strategy
        self.handler = handler
        self.calls = calls
    }

    /// Has the strategy answer a question. The number of threads is bounded, so a strategy that hangs blocks only
    /// those.
    func ask(_ question: PlacementQuestion) {
        let isNext = questions.withLock { questions in
            guard questions.underWay < Limits.strategyThreads else {
                questions.waiting.append(question)
                return false
            }
            questions.underWay += 1
            return true
        }
        guard isNext else { return }
        BlockingWork.start { [self] in
            var next: PlacementQuestion? = question
            while let question = next {
                answer(question)
                next = questions.withLock { $0.next() }
            }
        }
    }

    /// Runs the strategy, and posts its answer to the machine. If it throws for a start, the start fails with that
    /// error.
    private func answer(_ question: PlacementQuestion) {
        var answer = PlacementAnswer.refused
        do throws(HubError) {
            answer = try question.answer(of: strategy)
        } catch {
            if case .start(let operation) = question.reason { handler.refuse(operation, error) }
        }
        handler.post(.placed(question.reason, answer))
    }

    /// Starts measuring load, if the strategy uses it.
    func begin() {
        guard let interval = strategy.loadMeasurement?.interval else { return }
        measure(every: max(interval, Limits.shortestLoadInterval), isFirst: true)
    }

    func end() {
        isOver.store(true, ordering: .relaxed)
        if let timer = timer.withLock({ $0.take() }) { calls.deadlines.cancel(timer) }
    }

    private func measure(every interval: Duration, isFirst: Bool = false) {
        let next = Clock.elapsed().advanced(by: interval)
        timer.withLock { timer in
            guard !isOver.load(ordering: .relaxed) else { return }
            timer = calls.deadlines.add(.action { [weak self] in self?.measure(every: interval) }, at: next)
        }
        BlockingWork.start { [self] in
            // So far the processors have only started this node. That would make each new node look full.
            let processors = used.withLock { $0.fraction() } * (isFirst ? 0 : 1)
            let memory = Double(MachineMemory.used) / Double(max(1, calls.availableMemory))
            handler.post(
                .loadMeasured(
                    NodeLoad(processors: processors, memory: memory, waitingCalls: waitingCalls)))
        }
    }

    private var waitingCalls: Int {
        (0..<calls.table.partCount).reduce(0) { sum, part in
            calls.table.instances(inPart: part).reduce(sum) { $0 + $1.readMailbox { $0.waitingCount } }
        }
    }
}

struct ProcessorTime {
    private var used = Clock.processorNanoseconds()
    private var at = Clock.elapsedNanoseconds()

    /// The fraction of the available cores used since the last call, from 0 to 1.
    mutating func fraction() -> Double {
        let used = Clock.processorNanoseconds()
        let now = Clock.elapsedNanoseconds()
        defer { self.used = used; at = now }
        return Double(used - self.used) / Double(max(1, now - at))
            / MachineCores.available()
    }
}
