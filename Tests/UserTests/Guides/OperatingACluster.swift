// SPDX-License-Identifier: Apache-2.0

import CoreMetrics
import HubMetrics

enum OperatingAClusterGuide {
    static func count() {
        // Doc: WithoutTheStarter.md
        let metrics = PrometheusMetrics()
        MetricsSystem.bootstrap(metrics)  // before the first Node is made
        print(metrics.text())  // the response body for GET /metrics
        // Doc: end
    }
}
