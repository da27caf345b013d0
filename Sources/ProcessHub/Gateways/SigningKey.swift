// SPDX-License-Identifier: Apache-2.0

internal import HubCore
internal import HubStores
internal import Synchronization

/// The secret with which a hub's gateways sign cursors.
///
/// The first node that needs it makes it, and keeps it in its store. If several do, the oldest wins, because nodes
/// compare theirs with the store's and the members' from time to time. A wrong or lost key costs each client one
/// snapshot, so no failure here is an error.
struct SigningKey: Codable, Equatable, Sendable {
    /// Higher for an older key, so that a store refuses a newer one.
    let version: [UInt8]
    let secret: [UInt8]

    fileprivate static func fresh() -> SigningKey {
        let random = { (count: Int) in (0..<count).map { _ in UInt8.random(in: 0 ... .max) } }
        let age = UInt64.max - Clock.wallMilliseconds()
        return SigningKey(version: withUnsafeBytes(of: age.bigEndian, Array.init) + random(8), secret: random(32))
    }
}

/// Finds the ``SigningKey`` of a hub, and caches it.
final class SigningKeys: HubPart {
    private struct Cache {
        var known: SigningKey?
        /// The result of the last comparison that has ended.
        var agreed: SigningKey?
        var comparison: (task: Task<SigningKey, Never>, began: Instant)?
    }

    let parts: HubParts
    private let cache = Mutex(Cache())

    init(_ parts: HubParts) { self.parts = parts }

    /// The key to sign and to verify with. Only the first use waits.
    ///
    /// - Parameter askMembers: returns the keys that the members know.
    func secret(askMembers: @escaping @Sendable () async -> [SigningKey]) async -> [UInt8] {
        let now = Clock.elapsed()
        let (agreed, task) = cache.withLock { cache in
            let recent = cache.comparison.flatMap { $0.began.duration(to: now) < Limits.signingKeyAge ? $0 : nil }
            // Each of the task's steps has a timeout.
            let comparison = recent ?? (Task.detached { await self.compareKeys(askMembers) }, now)
            cache.comparison = comparison
            return (cache.agreed, comparison.task)
        }
        return if let agreed { agreed.secret } else { await task.value.secret }
    }

    /// What this node answers to a member that asks for the key.
    func knownKey() async -> SigningKey? {
        if let known = cache.withLock(\.known) { known } else { await storedKey() }
    }

    private func compareKeys(_ askMembers: () async -> [SigningKey]) async -> SigningKey {
        let stored = await storedKey()
        var key = adopt(stored ?? .fresh())
        if stored == nil || storage?.isShared == false {
            for other in await askMembers() { key = adopt(other) }
        }
        if key != stored, let storage {
            let record = StoredRecord(key: storage.signingKey, version: key.version, value: key.secret)
            _ = await calls.deadlines.within(ObservationLimits.timeout) { try await storage.store.write([record]) }
            key = adopt(await storedKey() ?? key)
        }
        cache.withLock { $0.agreed = key }
        return key
    }

    /// Keeps the older of this key and the known one, and returns it.
    private func adopt(_ key: SigningKey) -> SigningKey {
        cache.withLock { cache in
            let older = cache.known.flatMap { key.version.lexicographicallyPrecedes($0.version) ? $0 : nil } ?? key
            cache.known = older
            return older
        }
    }

    private func storedKey() async -> SigningKey? {
        guard let storage else { return nil }
        let records = try? await calls.deadlines.within(ObservationLimits.timeout) {
            try await storage.store.read([storage.signingKey])
        }?.get()
        return records?.first { !$0.value.isEmpty }.map { SigningKey(version: $0.version, secret: $0.value) }
    }
}

extension HubStorage {
    /// No node has this name.
    fileprivate var signingKey: StoredRecord.Key { key(.hub("\tsigning-key")) }
}
