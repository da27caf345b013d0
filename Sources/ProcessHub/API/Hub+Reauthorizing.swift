// SPDX-License-Identifier: Apache-2.0

internal import HubCore
internal import Synchronization

extension Hub {
    /// Makes the gateways of all members check a user's rights again, after you have changed the rights.
    ///
    /// It ends the user's streams, so they get nothing that happens after it returns. The clients reconnect by
    /// themselves, and the gateway runs `authenticate`, `allow` and each list's query closure again.
    ///
    /// - Parameter id: the id of the gateway's user.
    /// - Throws: ``HubError`` with `deadlineExceeded` if a member does not confirm it within six seconds. The other
    ///   members have ended their streams, and it is safe to call this again.
    public func reauthorize(user id: some CustomStringConvertible) async throws(HubError) {
        // No gateway admits a user with a longer id.
        try await runtime.reauthorizers.reauthorize(id.description.capped(bytes: Limits.shownBytes))
    }

    /// The secret with which the gateways of all nodes sign. See ``SigningKey``.
    package func signingSecret() async -> [UInt8] {
        await runtime.signingKeys.secret { [node, id] in
            let answers: [NodeName: [SigningKey]] = await node.gather(.signingKey(id))
            return answers.values.flatMap(\.self)
        }
    }

    /// Registers a gateway's handler for `reauthorize(user:)`. The handler gets a user's id, and must not block.
    package func onReauthorization(_ endStreams: @escaping @Sendable (String) -> Void) {
        runtime.reauthorizers.handlers.withLock { $0.append(endStreams) }
    }
}
