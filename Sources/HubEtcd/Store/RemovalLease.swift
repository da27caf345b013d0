// SPDX-License-Identifier: Apache-2.0

internal import Synchronization

/// Expires tombstones 30 to 31 days after they were written. All tombstones of one day share a lease.
final class RemovalLease: Sendable {
    private static let day: Int64 = 86_400
    private let last = Mutex<(id: String, end: ContinuousClock.Instant)?>(nil)

    func id(from client: EtcdClient) async throws -> String {
        let now = ContinuousClock.now
        if let last = last.withLock({ $0 }), now < last.end { return last.id }
        let lease: EtcdLeaseMessage = try await client.send("lease/grant", EtcdLeaseMessage(seconds: 31 * Self.day))
        guard let id = lease.id else { throw EtcdFault(message: "no lease was granted") }
        last.withLock { $0 = (id, now + .seconds(Self.day)) }
        return id
    }

    /// Drops the cached lease, after etcd reported it missing.
    func forget() { last.withLock { $0 = nil } }
}
