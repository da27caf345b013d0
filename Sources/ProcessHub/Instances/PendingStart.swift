// SPDX-License-Identifier: Apache-2.0

internal import HubCore
internal import Synchronization

/// A start in progress. Owns the task that creates the instance and then runs its body.
final class PendingStart: TurnTask {
    /// What to do with the instance once it is initialized.
    enum Fate: Sendable {
        case open
        /// A stop arrived meanwhile. The start is reported, and the instance ends without opening.
        case stopped(StopOrder)
        /// The start timed out.
        case givenUp
    }

    private struct State {
        var task: Task<Void, Never>?
        var timer: TimerID?
        var isMade = false
        /// The instance is initialized but not reachable yet.
        var isOpening = false
        var isGivenUp = false
        var isCancelled = false
        /// The body has ended too, or there was none.
        var isOver = false
        var stop: StopOrder?
        /// Callbacks for initializer code that awaits the instance's own stop.
        var ownStops: [@Sendable () -> Void] = []
    }

    let order: StartOrder
    let owner: InstanceOwner
    /// `nil` for a kind that does not run here.
    let plan: KindPlan?
    let batch: StartBatch
    /// The index in `PendingStarts`. Accessed only under that collection's lock.
    fileprivate let place = Atomic(-1)
    private let state = Mutex(State())

    init(_ order: StartOrder, owner: InstanceOwner, batch: StartBatch) {
        self.order = order
        self.owner = owner
        self.batch = batch
        plan = owner.plan(of: order.child.kind)
    }

    var id: ProcessID { owner.process(order.child.id) }
    var activation: InstanceID { order.instance }

    /// Keeps the task, so that it can be cancelled.
    ///
    /// - Returns: whether the instance is still being made.
    func runs(_ task: Task<Void, Never>) -> Bool {
        let (isCancelled, isMade) = state.withLock { state in
            if !state.isOver { state.task = task }
            return (state.isCancelled, state.isMade)
        }
        if isCancelled { task.cancel() }
        return !isMade
    }

    /// Releases the finished task, so the next task can reuse its memory while it is still in the CPU cache.
    func end() {
        state.withLock { state in
            state.isOver = true
            state.task = nil
        }
    }

    /// Keeps the timer of the order's deadline.
    ///
    /// - Returns: whether the timer is still needed.
    func arm(_ timer: TimerID) -> Bool {
        state.withLock { state in
            if !state.isMade { state.timer = timer }
            return !state.isMade
        }
    }

    /// The initializer has returned or thrown.
    ///
    /// - Returns: the instance's fate, and the timer to cancel.
    func finish() -> (fate: Fate, timer: TimerID?) {
        state.withLock { state in
            state.isMade = true
            let timer = state.timer.take()
            if state.isGivenUp { return (.givenUp, timer) }
            state.isOpening = state.stop == nil
            return (state.stop.map(Fate.stopped) ?? .open, timer)
        }
    }

    /// Marks the opening as finished or abandoned. Later stops must look in the read table.
    ///
    /// - Returns: the stop order that came since ``finish()``.
    func opened() -> StopOrder? {
        state.withLock { state in
            state.isOpening = false
            return state.stop
        }
    }

    /// Records a stop order for an instance that is still starting.
    ///
    /// - Returns: `false` if the start has already finished or timed out.
    func stop(_ order: StopOrder) -> Bool {
        let ownStops = state.withLock { state -> [@Sendable () -> Void]? in
            guard !state.isGivenUp, !state.isMade || state.isOpening else { return nil }
            state.stop = order
            defer { state.ownStops = [] }
            return state.ownStops
        }
        for tell in ownStops ?? [] { tell() }
        return ownStops != nil
    }

    /// The deadline passed.
    ///
    /// - Returns: whether the instance was still being made, and the stop order that is to be answered too.
    func giveUp() -> (isInTime: Bool, stop: StopOrder?) {
        let result = state.withLock { state -> (Bool, StopOrder?) in
            guard !state.isMade, !state.isGivenUp else { return (false, nil) }
            state.isGivenUp = true
            return (true, state.stop)
        }
        if result.0 { cancel() }
        return result
    }

    /// Cancels the initializer or the body, whichever runs.
    func cancel() {
        let task = state.withLock { state in
            state.isCancelled = true
            return state.task
        }
        task?.cancel()
    }
}

extension PendingStart: Occupied {
    func waitsForHub() { owner.report(.waits(activation)) }
    func awaitsOwnStop(_ tell: @escaping @Sendable () -> Void) { state.withLock { $0.ownStops.append(tell) } }
}

/// A node's starts in progress, guarded by the lock of `Instances`. The hubs bound their number. Each start stores its
/// index, so insertion and removal are O(1).
struct PendingStarts {
    private(set) var all: [PendingStart] = []

    var isEmpty: Bool { all.isEmpty }

    mutating func insert(_ start: PendingStart) {
        start.place.store(all.count, ordering: .relaxed)
        all.append(start)
    }

    /// Does nothing if the start was already removed.
    mutating func remove(_ start: PendingStart) {
        let place = start.place.exchange(-1, ordering: .relaxed)
        guard place >= 0, let last = all.popLast(), place < all.count else { return }
        all[place] = last
        last.place.store(place, ordering: .relaxed)
    }

    func find(_ id: ProcessID, _ epoch: Epoch) -> PendingStart? { all.first { $0.order.epoch == epoch && $0.id == id } }
}

/// The starts that one worker runs in a row. Those that finish without suspending are reported together.
final class StartBatch: Sendable {
    struct Started {
        var activation: InstanceID
        var instance: Instance
    }

    private struct State {
        var started: [Started] = []
        var isOver = false
    }

    private let state = Mutex(State())

    /// - Returns: `false` if the batch is closed, in which case the caller must report the start.
    func add(_ started: Started) -> Bool {
        state.withLock { state in
            if !state.isOver { state.started.append(started) }
            return !state.isOver
        }
    }

    /// Closes the batch and returns its starts.
    func close() -> [Started] {
        state.withLock { state in
            state.isOver = true
            return state.started
        }
    }
}

/// Start orders that several workers take from.
final class StartQueue: Sendable {
    private let starts: [PendingStart]
    private let next = Atomic(0)

    init(_ starts: [PendingStart]) { self.starts = starts }

    /// Takes up to `Limits.startsAtOnce` starts.
    func take() -> ArraySlice<PendingStart>? {
        let first = next.add(Limits.startsAtOnce, ordering: .relaxed).oldValue
        guard first < starts.count else { return nil }
        return starts[first..<min(first + Limits.startsAtOnce, starts.count)]
    }
}
