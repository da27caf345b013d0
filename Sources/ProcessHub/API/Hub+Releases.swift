// SPDX-License-Identifier: Apache-2.0

public import HubCore
internal import HubStores

extension Hub {
    /// Whether all members run this node's release. Use it to delay writing data that an earlier release cannot read.
    ///
    /// It is also `false` while this node is not ready or has no quorum, and for a moment after a node has joined. It does
    /// not prevent a later rollback. If one release has several builds, name it in ``HubConfiguration/release``.
    public var isFullyDeployed: Bool { runtime.deploys.isFullyDeployed }

    /// Reads everything in a hub's store with this program's code, to learn before a deploy which data the new release
    /// could not read.
    ///
    /// ```swift
    /// try await Hub.checkRelease("shop") {
    ///     $0.processes = [Cart.self]
    ///     $0.store = .directory("/var/lib/shop")
    /// }
    /// ```
    ///
    /// It joins no cluster and writes nothing, so it can run beside the nodes. It decodes arguments, states, journals,
    /// timers, pending sends and events, a page at a time, and calls no method of a process. See <doc:NewReleases>.
    ///
    /// On PostgreSQL, a role that may only read is enough. To check against a standby, add `target_session_attrs=any`
    /// to the address.
    ///
    /// - Parameters:
    ///   - id: the hub's name.
    ///   - cluster: the cluster's name, which is part of the keys in PostgreSQL and etcd.
    ///   - isolation: the actor on which `progress` and `configure` run; by default, the caller's.
    ///   - progress: gets the report so far after every thousand processes, or once a second.
    ///   - configure: the release's configuration of the hub, with its kinds and its store.
    /// - Returns: the report, if the release can read everything.
    /// - Throws: ``ReleaseRefused`` with the report if it cannot. ``HubError`` if the configuration is invalid, the store
    ///   cannot be read or the task is cancelled. Also rethrows errors from `configure`.
    @discardableResult
    public static func checkRelease(
        _ id: HubID, cluster: ClusterName = "default", isolation: isolated (any Actor)? = #isolation,
        progress: (ReleaseReport) -> Void = { _ in }, _ configure: (inout HubConfiguration) throws -> Void
    ) async throws -> ReleaseReport {
        try cluster.validate()
        // The node never runs, so a call from an initializer cannot succeed. The short deadline fails it at once.
        let node = Node(name: "release-check", cluster: cluster, callDeadline: .milliseconds(1))
        var store: (any HubStore)?
        let hub = try Hub(id, on: node) { configuration in
            try configure(&configuration)
            store = try configuration.store.take()?.store(for: cluster)
            // The hub never runs, and must not open the real store.
            if store != nil { configuration.store = MemoryStore() }
        }
        guard let store else { throw HubError(.invalidConfiguration, "hub \(id) has no store", outcome: .notExecuted) }
        try Histories.check(hub.runtime.kinds.compactMap(node.calls.kinds.plan(of:)), in: store)
        let report: ReleaseReport
        do {
            let readable = try await (store as? any ReadOnlyOpening)?.forReadingOnly() ?? store
            report = try await ProgressRelay.run(progress, on: isolation) { relay in
                try await hub.check(StorePages(store: readable, hub: id, deadlines: node.calls.deadlines), relay)
            }
        } catch  where Task.isCancelled {
            throw HubError(.cancelled, "the check was cancelled", outcome: .notExecuted)
        } catch  where !(error is HubError) {
            throw HubError(.notStored, "the store cannot be read: \(error)", outcome: .notExecuted, cause: error)
        }
        guard report.refused == 0 else { throw ReleaseRefused(report: report) }
        return report
    }

    /// Decodes every stored process, and reports progress after each page or second.
    private func check(_ pages: StorePages, _ progress: ProgressRelay<ReleaseReport>) async throws -> ReleaseReport {
        let hasHistory = runtime.kinds.contains { node.calls.kinds.plan(of: $0)?.entity?.history != nil }
        if hasHistory, case let nodes = try await pages.directories(), nodes.count > 1, let first = nodes.min() {
            let why = "of \(nodes.count) nodes, one would host: \(Misconfiguration.secondDirectory(after: first).text)"
            throw HubError(.invalidConfiguration, why, outcome: .notExecuted)
        }
        let releases = runtime.environment.releases
        releases.add(try await pages.shapes())
        releases.start(runtime.releases.shapes, at: node.mintEpoch())
        var stored = StoredProcesses(pages)
        var reader = ReleaseReader(runtime)
        // The processes checked since the last progress report, and the time of that report.
        var untold = 0
        var told = Clock.elapsed()
        while let entry = try await stored.next() {
            try Task.checkCancellation()
            await reader.check(entry)
            untold += 1
            guard untold == Limits.storePage || told.duration(to: Clock.elapsed()) >= .seconds(1) else { continue }
            await progress.tell(reader.report)
            untold = 0
            told = Clock.elapsed()
        }
        return reader.report
    }
}
