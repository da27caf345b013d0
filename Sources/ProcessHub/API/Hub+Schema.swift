// SPDX-License-Identifier: Apache-2.0

package import HubCore
internal import HubStores
internal import Synchronization

extension Hub {
    /// Builds this program's release schema: the types of its processes, activities, jobs and gateway calls. Comparing
    /// the schemas of two releases shows whether a deploy is safe.
    ///
    /// It creates a hub that never runs, and that uses no real store.
    ///
    /// - Parameters:
    ///   - id: `nil` in a test, which does not know it.
    ///   - services: creates the program's gateways.
    /// - Throws: the errors of both closures, and ``HubError`` if the configuration is invalid.
    package static func schema(
        _ id: HubID?, _ configure: (inout HubConfiguration) throws -> Void, services: (Hub) async throws -> Void
    ) async throws -> ReleaseSchema {
        var configuration = HubConfiguration()
        try configure(&configuration)
        let settings = configuration.sharedSettings(of: id)
        // A node's flags may give it a store, without which `Hub.init` refuses some kinds and strategies.
        let mayHaveStore = !configuration.hasChosenMemory && !configuration.hasSeveralActive
        configuration.store = configuration.store != nil || mayHaveStore ? MemoryStore() : .memory
        let node = Node(name: "schema", callDeadline: .milliseconds(1))
        let hub = try Hub(id ?? "test", on: node) { $0 = configuration }
        hub.runtime.exposed.withLock { $0 = [] }
        try await node.beforeRunning { try await services(hub) }

        var reader = ShapeReader()
        let plans = Set(configuration.processes.map { $0.kind }).sorted().compactMap(node.calls.kinds.plan(of:))
        let activities = try ActivityPlan.all(configuration.activities).sorted { $0.key < $1.key }
        var declarations: [SchemaDeclaration] = []
        for plan in plans {
            let initial = await ReleaseReader(hub.runtime).initialValues(of: plan)
            declarations.append(
                reader.declaration(of: plan, movesForMethods: configuration.movesEntitiesForMethods, initial: initial))
        }
        declarations += activities.map { reader.declaration(ofActivity: $0.value.type) }
        declarations += configuration.jobs.map {
            SchemaDeclaration(.job, $0.name, [SchemaEntry(.times, value: $0.times.description)])
        }
        declarations += reader.declarations(of: hub.exposedCalls)
        return reader.schema(of: declarations + [settings])
    }

    /// Records a call that a gateway exposes, if this hub was created to build a schema.
    package func noteExposed(_ call: ExposedCall) { runtime.exposed.withLock { $0?.append(call) } }

    package var exposedCalls: [ExposedCall] { runtime.exposed.withLock { $0 ?? [] } }
}

extension HubConfiguration {
    /// The settings on which all members must agree. As when members compare them, only a strategy's type counts.
    fileprivate func sharedSettings(of id: HubID?) -> SchemaDeclaration {
        func name(_ value: Any?) -> String { value.map { TypeText(type(of: $0)).withoutModules } ?? "none" }
        let values = [
            "id": id?.rawValue, "allowsTransactions": "\(allowsTransactions)", "authority": name(authority),
            "distribution": name(distribution), "partition": chosenPartition.map(name) ?? "default",
            "store": store.map { $0.isShared ? "shared" : "local" } ?? "none",
        ]
        return SchemaDeclaration(
            .settings, "hub", values.compactMap { name, value in value.map { SchemaEntry(.setting, name, value: $0) } })
    }
}
