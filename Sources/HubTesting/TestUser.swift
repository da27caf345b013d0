// SPDX-License-Identifier: Apache-2.0

internal import HubCore
public import ProcessHub
internal import Synchronization

/// A user who follows a process, as through a gateway. ``TestCluster/join(_:as:)`` makes one.
public struct TestUser: Sendable {
    /// The id that the process and its followers see.
    public let id: String
    fileprivate let process: any HubProcess
    fileprivate let gateway = UInt64.random(in: 1 ... .max)
    /// Renews the presence, until the user leaves or the cluster ends.
    fileprivate var renewing: Task<Void, Never>?

    /// Sends a signal to the process's followers. It skips the authorization that a gateway would do.
    ///
    /// - Throws: `HubError` if the name or the value is invalid.
    public func signal(_ name: String, _ value: some Encodable) throws {
        var signal = try RawSignal(checking: name, value)
        signal.user = id
        signal.client = "\(gateway)"
        process.passOn(signal)
    }

    /// Ends the presence at once, and returns when the entity has been told.
    public func leave() async throws {
        renewing?.cancel()
        await renewing?.value
        var report = PresenceReport(gateway: gateway)
        report.gone = [id]
        try await tell(report)
    }

    /// Sends the entity a presence report. It retries, because a busy test machine may miss its short deadline.
    fileprivate func tell(_ report: PresenceReport, attempts: Int = 6) async throws {
        do {
            try await (process as? any PresenceTracking)?.tell(report)
        } catch let error as HubError where attempts > 1 && [.deadlineExceeded, .overloaded].contains(error.code) {
            try await tell(report, attempts: attempts - 1)
        }
    }
}

extension TestCluster {
    /// Lets a user follow a process without an HTTP server.
    ///
    /// If the kind tracks presence, the user is present when this returns, and stays so until ``TestUser/leave()``.
    @discardableResult
    public func join(_ process: some HubProcess, as id: String) async throws -> TestUser {
        try ChildID(id).validate()
        try id.checkComposed("a user's id")
        var user = TestUser(id: id, process: process)
        let report = PresenceReport(gateway: user.gateway, following: [id])
        try await user.tell(report)
        user.renewing = Task { [user] in
            while (try? await Task.sleep(for: PresenceLimits.beat)) != nil, !state.withLock(\.isOver) {
                // A cancelled report could arrive after the leave.
                await Task { try? await user.tell(report, attempts: 1) }.value
            }
        }
        return user
    }
}
