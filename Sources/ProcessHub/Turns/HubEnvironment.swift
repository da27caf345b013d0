// SPDX-License-Identifier: Apache-2.0

internal import HubCore
internal import HubStores
internal import Synchronization

/// What a hub's configuration gives to the code that the hub runs on this node.
final class HubEnvironment: Sendable {
    enum Store { case absent, plain, indexing }

    @TaskLocal static var ofHook: HubEnvironment?

    let dependencies: Dependencies
    /// Outermost first.
    let interceptors: [any CallInterceptor]
    let releases = KnownReleases()
    /// Set if one of the hub's kinds keeps a history.
    let history = AtomicLazyReference<HistoryHost>()
    /// The entities that must not be passivated, because they run jobs that only some members declare.
    let keptAwake = Mutex<Set<ChildID>>([])
    /// Whether entities save differences: the hub is set up for that, and all members can read them.
    let savesDifferences = Atomic(false)
    let store: Store

    init(dependencies: Dependencies, interceptors: [any CallInterceptor], store: (any HubStore)? = nil) {
        self.store = store.map { $0 is any FieldIndexing ? .indexing : .plain } ?? .absent
        self.dependencies = dependencies
        self.interceptors = interceptors
    }

    func dependency<Value: Sendable>(_ type: Value.Type) throws(HubError) -> Value {
        if let value = dependencies[type] { return value }
        throw HubError(lacking: type, "it is not in the hub's dependencies on this node")
    }
}

extension HubError {
    init(lacking dependency: any Any.Type, _ why: String) {
        self.init(.invalidConfiguration, "no dependency \(TypeText(dependency)): \(why)", outcome: .notExecuted)
    }
}
