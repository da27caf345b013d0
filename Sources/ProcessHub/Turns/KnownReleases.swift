// SPDX-License-Identifier: Apache-2.0

internal import HubCore
internal import HubWire
internal import Synchronization

/// What a node has learned of its hub's releases, from the store or from members.
final class KnownReleases: Sendable {
    private let history = Mutex(PropertyHistory())
    /// Opens when the first attempt to learn has ended.
    let isLoaded = Latch()

    var records: [StoredState] {
        history.withLock { $0.starts }.compactMap { try? StoredForm.record(of: $0.key, startedAt: $0.value) }
    }

    /// The records as a member gets them. Their keys in the store are no valid ids.
    var answer: [StoredState] { records.map { StoredState(child: "shape", version: $0.version, value: $0.value) } }

    /// - Returns: the records that are news, under their keys in the store.
    @discardableResult
    func add(_ records: [StoredState]) -> [StoredState] {
        records.compactMap(StoredForm.shape(in:)).compactMap { shape, started in
            guard history.withLock({ $0.add(shape, startedAt: started) }) else { return nil }
            return try? StoredForm.record(of: shape, startedAt: started)
        }
    }

    /// Notes that a node starts with these kinds.
    func start(_ kinds: [KindPlan], at epoch: Epoch) {
        for shape in kinds.compactMap(\.entity?.shape) { history.withLock { _ = $0.add(shape, startedAt: epoch) } }
    }

    /// See ``PropertyHistory/wasDropped(_:before:in:)``.
    func wasDropped(_ old: String, before new: String, in kind: ProcessKind) -> Bool {
        history.withLock { $0.wasDropped(old, before: new, in: kind) }
    }
}
