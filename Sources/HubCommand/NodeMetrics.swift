// SPDX-License-Identifier: Apache-2.0

internal import CoreMetrics
internal import HubMetrics

/// The source of a node program's `GET /metrics`.
enum NodeMetrics {
    /// Returns the metrics renderer, bootstrapping the backend if needed; `nil` if another backend is installed.
    static func text() -> (@Sendable () -> String)? {
        if MetricsSystem.factory is NOOPMetricsHandler { MetricsSystem.bootstrap(PrometheusMetrics()) }
        guard let metrics = MetricsSystem.factory as? PrometheusMetrics else { return nil }
        return { metrics.text() }
    }
}
