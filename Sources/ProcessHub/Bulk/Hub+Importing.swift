// SPDX-License-Identifier: Apache-2.0

internal import HubCore

// The public ways to import entities. `Entity+Importing.swift` has the entity's side.
extension Hub {
    /// Creates the entities of a file, and leaves those that exist as they are. See <doc:ImportingAndExporting>.
    ///
    /// Repeat it after an error or an interruption. It remembers a hash of each key, to find one that is there twice.
    ///
    /// - Parameters:
    ///   - type: the kind of the entities.
    ///   - path: JSON lines as ``Query/export(to:isolation:progress:)`` writes them, flat rows of JSON, or CSV with
    ///     a header. A line may have 8 MiB, and its state 1 000 000 bytes when it is stored.
    ///   - options: what the file does not tell, such as the column of the keys.
    ///   - dryRun: whether to check all lines and create nothing.
    ///   - isolation: the actor on which `progress` runs: the caller's.
    ///   - progress: is called after every few hundred lines.
    /// - Throws: ``HubError``: ``HubError/Code/undecodableArguments`` with the bad lines and their properties,
    ///   ``HubError/Code/invalidConfiguration`` if the file cannot be read, and what a call throws.
    ///   Entities of earlier lines may be created.
    @discardableResult
    public func importEntities<E: Entity>(
        _ type: E.Type, from path: String, options: ImportOptions = ImportOptions(), dryRun: Bool = false,
        isolation: isolated (any Actor)? = #isolation, progress: (ImportProgress) -> Void = { _ in }
    ) async throws -> ImportProgress {
        try await Bulk.importFile(path, options, isDryRun: dryRun, progress: progress) { batch in
            try await importBatch(batch, of: type, isDryRun: dryRun)
        }
    }

    /// Creates an entity with this state, unless it exists. An entity exists once a call has changed it.
    ///
    /// - Parameters:
    ///   - type: the entity's kind.
    ///   - key: its name among the entities of that kind.
    ///   - state: its first state, of at most 1 000 000 bytes when it is stored.
    /// - Returns: whether it was created. If its node crashes meanwhile, this may be `false` although it was.
    /// - Throws: ``HubError``, as a call does. Repeating it is safe.
    @discardableResult
    public func importEntity<E: Entity>(_ type: E.Type, _ key: String, state: E.State) async throws -> Bool {
        let kind = try EntityReader(type, in: runtime).table.set.kind
        let bytes: [UInt8]
        do { bytes = try runtime.calls.stateCodec.encode(state) } catch {
            throw HubError(.unencodableArguments, "the state of \(key): \(error)", outcome: .notExecuted, cause: error)
        }
        let imported = try StateImport(bytes, stateVersion: E.stateVersion)
        return try await create(ChildID(entity: key, of: kind), of: kind, imported)
    }
}
