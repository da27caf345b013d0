// SPDX-License-Identifier: Apache-2.0

// The hook for timers that fail.

extension HookKey where Payload == FailedTimer {
    /// A timer's method has failed on this node. An entity's will be called again.
    public static var timerFailed: Self { Self("timerFailed") }
}

/// A failed call of a timer.
public struct FailedTimer: Hashable, Sendable {
    /// The process that has the timer.
    public let child: ChildID
    /// The timer's name.
    public let name: String
    /// How often it has failed in a row.
    public let failures: Int
    /// A description of the last error.
    public let error: String

    package init(child: ChildID, name: String, failures: Int, error: String) {
        self.child = child
        self.name = name
        self.failures = failures
        self.error = error
    }
}
