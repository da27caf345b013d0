// SPDX-License-Identifier: Apache-2.0

internal import CoreMetrics
internal import Synchronization

/// A metric that the program updates and the registry exports.
protocol Instrument: AnyObject, Sendable {
    var id: MetricID { get }
    func write(into text: inout String)
}

/// A counter.
final class Count: Instrument, CounterHandler, FloatingPointCounterHandler {
    let id: MetricID
    private let value = Atomic<Double>(0)

    init(_ id: MetricID) { self.id = id }

    func increment(by amount: Int64) { increment(by: Double(amount)) }

    func increment(by amount: Double) {
        guard amount > 0, amount.isFinite else { return }
        value.add(amount)
    }

    func reset() { value.store(0, ordering: .relaxed) }

    func write(into text: inout String) {
        TextFormat.writeSample(id.name, id.labels, TextFormat.number(value.load(ordering: .relaxed)), into: &text)
    }
}

/// A gauge.
final class Level: Instrument, MeterHandler, RecorderHandler {
    let id: MetricID
    private let value = Atomic<Double>(0)

    init(_ id: MetricID) { self.id = id }

    func set(_ value: Int64) { set(Double(value)) }
    func set(_ value: Double) { self.value.store(value, ordering: .relaxed) }
    func record(_ value: Int64) { set(value) }
    func record(_ value: Double) { set(value) }
    func increment(by amount: Double) { if amount.isFinite { value.add(amount) } }
    func decrement(by amount: Double) { if amount.isFinite { value.add(-amount) } }

    func write(into text: inout String) {
        TextFormat.writeSample(id.name, id.labels, TextFormat.number(value.load(ordering: .relaxed)), into: &text)
    }
}

extension Atomic<Double> {
    fileprivate func add(_ amount: Double) {
        var old = load(ordering: .relaxed)
        while true {
            let (done, now) = weakCompareExchange(expected: old, desired: old + amount, ordering: .relaxed)
            if done { return }
            old = now
        }
    }
}
