// SPDX-License-Identifier: Apache-2.0

internal import HubCore

extension Child {
    /// Five seconds.
    public static let defaultShutdown = Limits.childShutdown

    /// A child of a process type.
    ///
    /// The child is not validated here. If it exceeds a limit or its arguments cannot be encoded, the operation that
    /// you pass it to rejects it with the reason.
    ///
    /// - Parameters:
    ///   - type: the kind of process.
    ///   - id: unique in the hub; 1 to 255 UTF-8 bytes without control characters.
    ///   - arguments: passed to each instance's initializer; at most 512 KiB encoded.
    ///   - parent: the process with which the child is stopped, and on whose node it runs. See <doc:Trees>.
    ///   - nodes: the preferred nodes, for distributions that use them, such as a guided one.
    ///   - requires: the labels that its node must have. See <doc:Strategies#Requiring-labels>.
    ///   - cost: how many ordinary children it counts as for the load balancer, from 1 to a million.
    ///   - metadata: values returned by lookups; at most 4 KiB encoded, or 3.5 KiB with a parent, requirement or cost.
    ///   - tags: labels to find the child by; at most 16 of at most 64 bytes each.
    ///   - restart: when an instance that ended is started again.
    ///   - shutdown: the time an instance has to finish its turns and `run()`. `terminate` gets the same time again.
    ///   - revision: for a child declared in a configuration. Increase it whenever you change the declaration. The
    ///     highest revision on any member replaces the running one, which restarts the instance.
    public init<P: HubProcess>(
        _ type: P.Type, id: ChildID, _ arguments: P.Arguments, parent: ChildID? = nil, on nodes: [NodeName] = [],
        requires: [String: String] = [:], cost: Int = 1, metadata: [String: MetadataValue] = [:],
        tags: Set<String> = [], restart: RestartPolicy = .permanent, shutdown: Duration = Self.defaultShutdown,
        revision: Int = 0
    ) {
        self.init(
            id: id, kind: P.kind, metadata: metadata, tags: tags, restart: restart, shutdown: shutdown)
        self.parent = parent
        self.nodes = nodes
        self.requires = requires
        self.cost = cost
        self.revision = revision
        do {
            // An update compares the bytes, so sets and dictionaries are sorted.
            self.arguments = try Codec.forArguments.encodeInOrder(arguments)
        } catch {
            flaw = "\(error)".capped(bytes: Limits.shownBytes)
        }
    }

    /// A child of a process type that needs no arguments.
    public init<P: HubProcess>(
        _ type: P.Type, id: ChildID, parent: ChildID? = nil, on nodes: [NodeName] = [],
        requires: [String: String] = [:], cost: Int = 1, metadata: [String: MetadataValue] = [:],
        tags: Set<String> = [],
        restart: RestartPolicy = .permanent, shutdown: Duration = Self.defaultShutdown, revision: Int = 0
    ) where P.Arguments == NoArguments {
        self.init(
            type, id: id, NoArguments(), parent: parent, on: nodes, requires: requires, cost: cost, metadata: metadata,
            tags: tags,
            restart: restart, shutdown: shutdown, revision: revision)
    }
}

extension Codec {
    /// Encodes child arguments. Encoding a reference needs no actor system.
    static let forArguments = Codec { nil }
}
