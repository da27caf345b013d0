// SPDX-License-Identifier: Apache-2.0

internal import CSwiftRuntime
internal import Foundation
internal import HubCore
internal import Synchronization

/// A replacement for Swift's thread pool, which adds threads while all of its own are blocked.
///
/// Jobs that Swift's pool already has stay there, and so does the timer of `Task.sleep`. Priorities are ignored.
enum GrowingPool {
    private struct State {
        var jobs = ChunkedQueue<UInt>()
        var begun: UInt64 = 0
    }

    private static let state = Mutex(State())
    private static let waiting = DispatchSemaphore(value: 0)
    private static let hasTakenOver = Atomic(false)

    /// What glibc gives a thread. Other systems give much less.
    private static let stackBytes = 8 << 20

    static var isOn: Bool { hasTakenOver.load(ordering: .relaxed) }

    /// Replaces the pool for the rest of the program's life.
    ///
    /// - Parameter cores: the pool begins with a thread for each, or part of one.
    /// - Returns: `false` if the runtime does not allow it.
    static func takeOver(cores: @autoclosure () -> Double) -> Bool {
        guard isInstalled, !hasTakenOver.exchange(true, ordering: .relaxed) else { return isInstalled }
        for _ in 0..<Int(cores().rounded(.up)) { addThread() }
        Thread.detachNewThread(grow)
        return true
    }

    private static let isInstalled = hub_jobs_divert { GrowingPool.enqueue(UInt(bitPattern: $0)) }

    private static func enqueue(_ job: UInt) {
        state.withLock { $0.jobs.append(job) }
        waiting.signal()
    }

    private static func addThread() {
        let thread = Thread {
            hub_traps_prepare_thread()
            while true {
                waiting.wait()
                let job = state.withLock { state in
                    state.begun += 1
                    return state.jobs.popFirst()
                }
                if let job = job.flatMap(UnsafeMutableRawPointer.init(bitPattern:)) { hub_job_run(job) }
            }
        }
        thread.stackSize = stackBytes
        thread.start()
    }

    /// Adds a thread whenever the same job has been the next for two polls.
    @Sendable private static func grow() {
        var added = 0
        var before = nil as UInt64?
        while added < Limits.sparePoolThreads {
            Thread.sleep(forTimeInterval: Limits.poolGrowth / .seconds(1))
            let next = state.withLock { $0.jobs.count > 0 ? $0.begun : nil }
            if next != nil, next == before {
                addThread()
                added += 1
            }
            before = next
        }
    }
}
