// SPDX-License-Identifier: Apache-2.0

/// Describes a process to run: its id, kind, arguments and metadata. The hub keeps it until it is stopped.
///
/// Create a child from a process type: `Child(Counter.self, id: "c-1", .init(start: 5))`.
public struct Child: Hashable, Sendable {
    /// The child's id, unique within its hub.
    public let id: ChildID
    /// The name of the process type, which must be registered on the node that runs the child.
    public let kind: ProcessKind
    package var arguments: [UInt8]
    /// User-defined values, at most 4 KiB when encoded, or 3.5 KiB if the child has a parent, a requirement or a cost.
    public var metadata: [String: MetadataValue]
    /// Up to 16 tags of at most 64 bytes each.
    public var tags: Set<String>
    /// Whether the child restarts after a failure.
    public var restart: RestartPolicy
    /// How long an instance may take to terminate.
    public var shutdown: Duration
    /// The preferred nodes, for distributions that use them. For a child that was placed before, its recorded nodes.
    public var nodes: [NodeName] = []
    /// The revision of a declared child. The highest revision that any member declares replaces the running one. An
    /// update raises that of a child with an idle time.
    public var revision = 0
    /// How long the child may go without a call before it sleeps. The next call wakes it. If `nil`, the child runs
    /// until it is stopped.
    public var idle: Duration?
    /// The process with which this child is stopped, and on whose node it runs. See <doc:Trees>.
    public var parent: ChildID? {
        get { link?.parent }
        set { link = newValue.map { ParentLink(to: $0) } }
    }
    /// The labels that a node must have, with these values, to run the child: at most 8, of 384 bytes in all. See
    /// <doc:Strategies#Requiring-labels>.
    public var requires: [String: String] {
        get { reserved.requires }
        set { reserved.requires = newValue }
    }
    /// How many ordinary children this one counts as for the load balancer, from 1 to a million. See
    /// <doc:Strategies#Balancing-the-load>.
    public var cost: Int {
        get { reserved.cost }
        set { reserved.cost = newValue }
    }
    package var link: ParentLink? {
        get { reserved.link }
        set { reserved.link = newValue }
    }
    package var reserved = ReservedFields()
    /// Why the arguments could not be encoded. The runtime never passes such a child to the state machines.
    package var flaw: String?

    package init(
        id: ChildID, kind: ProcessKind, arguments: [UInt8] = [], metadata: [String: MetadataValue] = [:],
        tags: Set<String> = [], restart: RestartPolicy = .permanent, shutdown: Duration = Limits.childShutdown
    ) {
        self.id = id
        self.kind = kind
        self.arguments = arguments
        self.metadata = metadata
        self.tags = tags
        self.restart = restart
        self.shutdown = shutdown
    }
}

extension Child {
    /// This child after an update. Only its state says what a sleeper's arguments are, so a higher revision marks them
    /// as newer than those of an old desired entry.
    func updated(to new: Child) -> Child {
        var child = self
        child.arguments = new.arguments
        if !new.tags.isEmpty { child.tags = new.tags }
        if idle != nil, new.arguments != arguments, revision < .max { child.revision += 1 }
        return child
    }
}

/// Whether a child restarts after its body throws or its node is lost. The policy does not apply to moves or stops,
/// including a stop that the process requests itself.
public enum RestartPolicy: UInt8, Hashable, Codable, Sendable, CaseIterable {
    /// The child restarts after every failure.
    case permanent = 0
    /// Behaves like `permanent`, because an instance that does not fail ends only on request.
    case transient = 1
    /// The child never restarts. It is stopped cluster-wide when its instance ends or its node is lost.
    case temporary = 2
}

/// How an instance ended.
public enum ExitReason: Hashable, Sendable {
    /// The instance asked to stop, so its child is stopped.
    case normal
    /// The instance's body threw. The text describes the error.
    case failed(String)
    /// The instance was stopped by an operator, because its node is leaving, or because another instance replaced it.
    case stopped
}

/// Why an instance could not be started.
///
/// Older versions of the library must be able to decode it, so newer reasons are texts inside `initializerThrew`.
package enum StartFault: Hashable, Sendable {
    case unknownKind
    case undecodableArguments(String)
    /// The initializer threw; the text describes the error.
    case initializerThrew(String)
    /// The initializer missed its deadline. If it returns later, the instance is terminated.
    case timedOut
    case nodeLeaves
}

extension StartFault {
    /// A start that failed for another reason, such as a trap. Earlier releases can read it as a thrown error.
    package init(_ code: HubError.Code, _ reason: String) { self = .initializerThrew("\(code): \(reason)") }

    /// The start used the caller's specification, but needs the stored one. The caller looks that up, and retries.
    package static let wrongSpeculation = StartFault(.startFailed, "its stored specification is needed")

    /// The stored specification of a child that may sleep has a higher revision than its desired entry.
    package static let outdatedSpecification = StartFault(.startFailed, "its stored specification is newer")

    /// A start has met a child that has given up.
    static let gaveUp = StartFault(
        .gaveUp, "it has given up: remove the cause, and then use hub.restart or phub restart")

    /// An update has waited for a deferral until its deadline, and is dropped.
    package static let deferredUpdate = StartFault(.deferred, "it defers its moves, and keeps its arguments")

    /// A move has waited for a deferral until its deadline, and stays due.
    package static let deferredMove = StartFault(.deferred, "it or its tree defers its moves, and moves afterwards")

    /// What has happened, for a person.
    var text: String {
        switch self {
        case .initializerThrew(let text), .undecodableArguments(let text): text
        case .timedOut: "its initializer did not return in time"
        case .unknownKind: "its kind is not registered"
        case .nodeLeaves: "its node leaves"
        }
    }

    /// The node has refused or dropped the wake because it is overloaded. The process itself has not failed.
    package init(_ bottleneck: Bottleneck) { self = Self.refusedWakes[Int(bottleneck.rawValue)] }

    /// What was overloaded, if that is why the start was refused.
    package var bottleneck: Bottleneck? { Self.refusedWakes.firstIndex(of: self).map { Bottleneck.allCases[$0] } }

    private static let refusedWakes = Bottleneck.allCases.map { StartFault(.overloaded, $0.reason) }

    /// How the text of a fault begins if the kind cannot decode the state. Earlier releases show it as a thrown error.
    package static let unreadablePrefix = "this release cannot read the saved state of "

    /// The reason, if this release cannot decode the state or the arguments, so that retries will fail too.
    package var unreadable: String? {
        switch self {
        case .initializerThrew(let text) where text.hasPrefix(Self.unreadablePrefix): text
        case .undecodableArguments(let text): "its arguments do not fit: \(text)"
        default: nil
        }
    }

    /// Whether the process's own code has thrown or hung.
    package var isOwn: Bool {
        switch self {
        case .initializerThrew: refusal == nil && unreadable == nil
        case .timedOut: true
        case .unknownKind, .undecodableArguments, .nodeLeaves: false
        }
    }

    /// The code and the reason, if the start failed because of a trap.
    package var trap: (code: HubError.Code, reason: String)? {
        refusal.flatMap { [.trapped, .quarantined].contains($0.code) ? $0 : nil }
    }

    /// The code and the reason that ``init(_:_:)`` was given.
    package var refusal: (code: HubError.Code, reason: String)? {
        let codes: [HubError.Code] = [.trapped, .quarantined, .startFailed, .overloaded, .gaveUp, .deferred]
        guard case .initializerThrew(let text) = self, let code = codes.first(where: { text.hasPrefix("\($0): ") })
        else { return nil }
        return (code, String(text.dropFirst("\(code): ".count)))
    }
}

/// Why an instance is activated.
public enum ActivationCause: UInt8, Hashable, Sendable, CaseIterable {
    /// A user started the child.
    case start = 0
    /// The child moved to this node.
    case move = 1
    /// The child's previous host was lost.
    case failover = 2
    /// The previous instance ended, and the child restarts on the same node.
    case restart = 3
}

/// Identifies one instance of a child. No two instances of a child have the same epoch.
package struct InstanceID: Hashable, Sendable {
    package var child: ChildID
    package var epoch: Epoch
    /// Speeds up lookups: the index of the machine's entry for this instance. Not part of equality.
    package var place = UInt32.none

    package init(child: ChildID, epoch: Epoch) {
        self.child = child
        self.epoch = epoch
    }

    package static func == (left: Self, right: Self) -> Bool {
        left.epoch == right.epoch && left.child == right.child
    }

    package func hash(into hasher: inout Hasher) {
        hasher.combine(child)
        hasher.combine(epoch)
    }
}
