// SPDX-License-Identifier: Apache-2.0

internal import HubCore
internal import HubWire
internal import Synchronization

/// The properties that entity states had in each release, as this node has learned them from the store or from members.
/// Loading an old state uses them to tell a dropped property from a renamed one; see ``PropertyHistory``. A *shape* is
/// one kind's list of properties.
final class KnownReleases: Sendable {
    private let history = Mutex(PropertyHistory())
    /// Why the entities of a new kind do not wake.
    private let refusals = Mutex<[ProcessKind: String]>([:])
    /// Opens when the releases are loaded, and this node's own is among them.
    let isLoaded = Latch()
    /// Opens when each of this node's kinds is either recorded or refused.
    let hasCheckedKinds = Latch()

    var kinds: Set<ProcessKind> { history.withLock { $0.kinds } }

    var records: [StoredState] {
        history.withLock { $0.starts }.flatMap { (try? StoredForm.records(of: $0.key, started: $0.value)) ?? [] }
    }

    /// The records to send to a member. They get a placeholder id, because their keys in the store are not valid child
    /// ids.
    var answer: [StoredState] { records.map { StoredState(child: "shape", version: $0.version, value: $0.value) } }

    /// Learns the shapes in `records`.
    ///
    /// - Returns: the records of the shapes with news, under their keys in the store.
    @discardableResult
    func add(_ records: [StoredState]) -> [StoredState] {
        records.compactMap(StoredForm.shape(in:)).flatMap { start([$0.shape], at: $0.started) }
    }

    /// Learns that a node has started with these shapes, and returns the news as ``add(_:)`` does.
    @discardableResult
    func start(_ shapes: [StateShape], at epoch: Epoch) -> [StoredState] {
        shapes.flatMap { shape in
            history.withLock { $0.add(shape, startedAt: epoch) }
                .flatMap { try? StoredForm.records(of: shape, started: $0) } ?? []
        }
    }

    func refuse(_ kind: ProcessKind, because why: String) { refusals.withLock { $0[kind] = why } }

    func refusal(of kind: ProcessKind) -> String? { refusals.withLock { $0[kind] } }

    /// Like ``refusal(of:)``, but it waits until the kinds are checked. Cancellation ends the wait with a refusal.
    func checkedRefusal(of kind: ProcessKind) async -> String? {
        await hasCheckedKinds.waitUnlessCancelled() ? refusal(of: kind) : "the hub's earlier releases are not read yet"
    }

    func wasDropped(_ old: String, before new: String, in kind: ProcessKind) -> Bool {
        history.withLock { $0.wasDropped(old, before: new, in: kind) }
    }

    func wasReplaced(_ old: String, by new: String, in kind: ProcessKind) -> Bool {
        history.withLock { $0.wasReplaced(old, by: new, in: kind) }
    }
}
