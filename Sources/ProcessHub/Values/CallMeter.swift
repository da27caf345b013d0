// SPDX-License-Identifier: Apache-2.0

internal import Synchronization

/// Counts the turns of one kind and times some of them. A turn that is not timed costs one atomic addition.
final class CallMeter: Sendable {
    private struct Times {
        /// Weighted turns by their nanoseconds, in four buckets for each power of two. Empty until one is timed.
        var buckets: [Int] = []
        var count = 0
        var nanoseconds = 0.0
        var longest: Int64 = 0
    }

    private let calls = Atomic(0)
    private let errors = Atomic(0)
    private let isSlow = Atomic(false)
    private let times = Mutex(Times())

    /// Counts a turn.
    ///
    /// - Returns: the number of turns that it stands for if it is to be timed, or else 0.
    @inline(__always)
    func count() -> Int {
        let number = calls.wrappingAdd(1, ordering: .relaxed).newValue
        if number <= ObservationLimits.timedCalls || isSlow.load(ordering: .relaxed) { return 1 }
        // Fibonacci hashing, because every 64th turn would fall in step with callers that go round.
        let hash = UInt32(truncatingIfNeeded: number) &* 0x9E37_79B1
        return hash &>> (32 &- ObservationLimits.samplingBits) == 0 ? 1 &<< Int(ObservationLimits.samplingBits) : 0
    }

    func countError() { errors.wrappingAdd(1, ordering: .relaxed) }

    func record(_ nanoseconds: Int64, weight: Int) {
        times.withLock { times in
            if times.buckets.isEmpty { times.buckets = Array(repeating: 0, count: 4 * Int64.bitWidth) }
            times.buckets[Self.bucket(of: nanoseconds)] += weight
            times.count += weight
            times.nanoseconds += Double(nanoseconds) * Double(weight)
            times.longest = max(times.longest, nanoseconds)
            isSlow.store(
                times.nanoseconds > ObservationLimits.slowNanoseconds * Double(times.count), ordering: .relaxed)
        }
    }

    /// Returns what was counted since the last time; `nil` if nothing was.
    func take(as kind: String) -> NodeSample.Kind? {
        var sample = NodeSample.Kind(
            kind: kind, calls: calls.exchange(0, ordering: .relaxed), errors: errors.exchange(0, ordering: .relaxed))
        let times = times.withLock { times in
            defer { times = Times() }
            return times
        }
        guard times.count > 0 else { return sample.calls + sample.errors > 0 ? sample : nil }
        var slower = times.count / 100
        let bucket = times.buckets.lastIndex { count in
            slower -= count
            return slower < 0
        }
        sample.mean = times.nanoseconds / Double(times.count) / 1e9
        sample.p99 = min(Self.end(of: bucket ?? 0), Double(times.longest)) / 1e9
        return sample
    }

    private static func bucket(of nanoseconds: Int64) -> Int {
        let value = max(4, nanoseconds)
        let power = Int64.bitWidth - 1 - value.leadingZeroBitCount
        return 4 * power + Int(value >> (power - 2) & 3)
    }

    private static func end(of bucket: Int) -> Double {
        Double(UInt64(1) << (bucket / 4)) * (1 + Double(bucket % 4 + 1) / 4)
    }
}
