// SPDX-License-Identifier: Apache-2.0

package import HubCore

extension Hub {
    /// Makes the calls of an app's request, once the host of its process has room.
    ///
    /// - Parameter age: the time since the request's first attempt.
    package func withRequest<T>(
        to id: ProcessID, of kind: ProcessKind, age: Duration, isolation: isolated (any Actor)? = #isolation,
        _ body: () async throws -> T
    ) async throws -> T {
        try await node.calls.sender.untilRoom(for: id, of: kind, age: age)
        var frame = CallFrame.current
        frame.leastUrgency = .request
        return try await CallFrame.$current.withValue(frame, operation: body, isolation: isolation)
    }
}
