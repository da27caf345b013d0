// SPDX-License-Identifier: Apache-2.0

extension HubError.Code {
    /// Whether an error with this code is likely to go away by itself, so that work which is safe to repeat is retried.
    package var isTransient: Bool { Self.transient.contains(self) }

    private static let transient: Set<Self> = [
        .overloaded, .deadlineExceeded, .expired, .connectionLost, .processStopped, .notActive, .notStored,
        .partitioned, .noOwner, .nodeStopped, .stale, .backingOff, .deferred,
    ]
}
