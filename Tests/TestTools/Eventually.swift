// SPDX-License-Identifier: Apache-2.0

/// A condition that did not come true in time.
public struct TimedOut: Error, CustomStringConvertible {
    public let description: String
}

/// Waits until a condition holds, by default for as long as a busy machine may need.
///
/// - Parameters:
///   - what: names the condition in the error. It is evaluated when the time is over, so it can show the last state.
///   - seconds: how long to wait.
///   - isolation: the caller's actor, on which the condition is checked.
///   - file: the file that the error names.
///   - line: the line that the error names.
///   - holds: is asked often at first, and less often as the wait grows long.
/// - Throws: ``TimedOut``, or the condition's error.
public func eventually(
    _ what: @autoclosure () -> String = "the condition", within seconds: Double = 120,
    isolation: isolated (any Actor)? = #isolation, file: String = #fileID, line: Int = #line,
    _ holds: () async throws -> Bool
) async throws {
    let start = ContinuousClock.now
    while try await !holds() {
        let waited = ContinuousClock.now - start
        guard waited < .seconds(seconds) else {
            throw TimedOut(description: "\(file):\(line): waited \(seconds) s in vain for: \(what())")
        }
        try await Task.sleep(for: min(max(waited / 10, .milliseconds(2)), .milliseconds(25)))
    }
}
