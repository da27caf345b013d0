// SPDX-License-Identifier: Apache-2.0

internal import HubCore
internal import Logging

// A node of 1.0 neither holds back its deliveries for a backup nor keeps callers out of a restore.

extension HubRuntime {
    func warn(of earlier: [NodeName], _ text: Logger.Message) {
        if earlier.isEmpty { return }
        logger.warning(text, metadata: ["earlierRelease": "\(earlier.map(\.rawValue).joined(separator: ", "))"])
    }
}

extension HubError {
    init(cannotRemoveWith node: String) {
        self.init(
            .invalidConfiguration, "a restore cannot remove other processes while \(node) runs an earlier release",
            outcome: .notExecuted)
    }
}
