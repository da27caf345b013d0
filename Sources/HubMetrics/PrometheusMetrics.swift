// SPDX-License-Identifier: Apache-2.0

public import CoreMetrics
internal import Synchronization

/// A metrics backend that exports in the Prometheus text format.
///
/// Pass it to `MetricsSystem.bootstrap` once, before creating any `Node`, and serve ``text()`` at `GET /metrics`.
///
/// | Metric | Prometheus type |
/// |---|---|
/// | `Counter`, `FloatingPointCounter` | counter |
/// | `Gauge`, `Meter` | gauge |
/// | `Timer` | histogram, in seconds |
/// | `Recorder` | histogram |
///
/// In labels and dimension names, each character that Prometheus does not allow is replaced by `_`: `http.requests`
/// becomes `http_requests`.
public final class PrometheusMetrics: MetricsFactory {
    /// The `Content-Type` of ``text()``.
    public static let contentType = "text/plain; version=0.0.4; charset=utf-8"

    private let registry: Mutex<Registry>
    private let help: [String: String]

    /// Creates a backend that exports up to 10,000 metrics by default.
    ///
    /// - Parameters:
    ///   - limit: The maximum number of metrics, counting each combination of label and dimensions. Further metrics
    ///     are usable but not exported; `metrics_refused_total` counts them.
    ///   - help: Help texts, keyed by exported name. Those for ProcessHub's metrics are built in.
    public init(limit: Int = 10_000, help: [String: String] = [:]) {
        registry = Mutex(Registry(limit: limit))
        self.help = Self.ownHelp.merging(help) { _, given in given }
    }

    /// All metrics in the text format 0.0.4, sorted by name.
    public func text() -> String {
        // Render from a copy, so that creating a metric is not blocked.
        let registry = registry.withLock { $0 }
        var text = ""
        for family in registry.sortedFamilies {
            if let help = help[family.name] { text += "# HELP \(family.name) \(TextFormat.escapedHelp(help))\n" }
            text += "# TYPE \(family.name) \(family.kind.type)\n"
            for instrument in family.instruments { instrument.write(into: &text) }
        }
        return text
    }

    private func instrument<I: Instrument>(
        _ kind: MetricKind, _ label: String, _ dimensions: [(String, String)], make: (MetricID) -> I
    ) -> I {
        let id = MetricID(label: label, dimensions: dimensions, kind: kind)
        return registry.withLock { $0.instrument(id, kind, make: make) }
    }

    private func release(_ handler: AnyObject) {
        guard let instrument = handler as? any Instrument else { return }
        registry.withLock { $0.release(instrument) }
    }
}

extension PrometheusMetrics {
    /// Returns a Prometheus counter, which all callers with this label and these dimensions share.
    public func makeCounter(label: String, dimensions: [(String, String)]) -> any CounterHandler {
        instrument(.counter, label, dimensions, make: Count.init)
    }

    /// Returns the same Prometheus counter as `makeCounter(label:dimensions:)` does.
    public func makeFloatingPointCounter(
        label: String, dimensions: [(String, String)]
    ) -> any FloatingPointCounterHandler {
        instrument(.counter, label, dimensions, make: Count.init)
    }

    /// Returns a Prometheus gauge.
    public func makeMeter(label: String, dimensions: [(String, String)]) -> any MeterHandler {
        instrument(.gauge, label, dimensions, make: Level.init)
    }

    /// Returns a histogram with buckets from 1 to a million, or a gauge if `aggregate` is `false`.
    public func makeRecorder(
        label: String, dimensions: [(String, String)], aggregate: Bool
    ) -> any RecorderHandler {
        guard aggregate else { return instrument(.gauge, label, dimensions, make: Level.init) }
        return instrument(.values, label, dimensions) { Histogram($0, bounds: Histogram.valueBounds) }
    }

    /// Returns a histogram in seconds, with buckets from 100 µs to 10 s.
    public func makeTimer(label: String, dimensions: [(String, String)]) -> any TimerHandler {
        instrument(.times, label, dimensions) { Histogram($0, bounds: Histogram.secondBounds) }
    }

    /// Stops exporting the counter once everyone who made it has destroyed it.
    public func destroyCounter(_ handler: any CounterHandler) { release(handler) }
    /// Stops exporting the counter once everyone who made it has destroyed it.
    public func destroyFloatingPointCounter(_ handler: any FloatingPointCounterHandler) { release(handler) }
    /// Stops exporting the gauge once everyone who made it has destroyed it.
    public func destroyMeter(_ handler: any MeterHandler) { release(handler) }
    /// Stops exporting the histogram or gauge once everyone who made it has destroyed it.
    public func destroyRecorder(_ handler: any RecorderHandler) { release(handler) }
    /// Stops exporting the histogram once everyone who made it has destroyed it.
    public func destroyTimer(_ handler: any TimerHandler) { release(handler) }
}
