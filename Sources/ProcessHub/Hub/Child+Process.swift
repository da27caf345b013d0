// SPDX-License-Identifier: Apache-2.0

internal import HubCore

extension Child {
    /// Five seconds.
    public static let defaultShutdown = Limits.childShutdown

    /// A child of a process type.
    ///
    /// Nothing is checked here: a child that breaks a limit, or whose arguments cannot be encoded, is refused by the
    /// operation it is given to, which says why.
    ///
    /// - Parameters:
    ///   - type: the kind of process.
    ///   - id: unique in the hub; 1 to 255 UTF-8 bytes without control characters.
    ///   - arguments: what each instance is made from; at most 512 KiB encoded.
    ///   - nodes: where it is to run, by preference, for a hub whose distribution looks at it, as a guided one does.
    ///   - metadata: what lookups show of it; at most 4 KiB encoded.
    ///   - tags: by which it is found; at most 16 of at most 64 bytes each.
    ///   - restart: when an instance that ended is started again.
    ///   - shutdown: how long an instance may take to end its turns and its `run()`, and as long again for `terminate`.
    ///   - revision: for a child that a configuration declares. Raise it whenever you change what is said here: the highest that
    ///     any member names takes the place of what runs, whose instance ends and begins anew.
    public init<P: HubProcess>(
        _ type: P.Type, id: ChildID, _ arguments: P.Arguments, on nodes: [NodeName] = [],
        metadata: [String: MetadataValue] = [:],
        tags: Set<String> = [], restart: RestartPolicy = .permanent, shutdown: Duration = Self.defaultShutdown,
        revision: Int = 0
    ) {
        self.init(
            id: id, kind: P.kind, metadata: metadata, tags: tags, restart: restart, shutdown: shutdown)
        self.nodes = nodes
        self.revision = revision
        do {
            self.arguments = try Codec.forArguments.encode(arguments)
        } catch {
            flaw = "\(error)".capped(bytes: Limits.shownBytes)
        }
    }

    /// A child of a process type that needs no arguments.
    public init<P: HubProcess>(
        _ type: P.Type, id: ChildID, on nodes: [NodeName] = [], metadata: [String: MetadataValue] = [:],
        tags: Set<String> = [],
        restart: RestartPolicy = .permanent, shutdown: Duration = Self.defaultShutdown, revision: Int = 0
    ) where P.Arguments == NoArguments {
        self.init(
            type, id: id, NoArguments(), on: nodes, metadata: metadata, tags: tags, restart: restart,
            shutdown: shutdown, revision: revision)
    }
}

extension Codec {
    /// Encodes what children are made from: references in it need no system to be written.
    static let forArguments = Codec { nil }
}
