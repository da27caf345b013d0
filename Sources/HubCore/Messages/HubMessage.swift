// SPDX-License-Identifier: Apache-2.0

/// A message between the state machines of one hub on two nodes.
package enum HubMessage: Equatable, Sendable {
    case registry(RegistryMessage)
    case operation(OperationMessage)
    case move(MoveMessage)
    /// The sender cannot run these kinds, and is no candidate for their children.
    case lacking([ProcessKind])
    indirect case kinds(KindMessage)
    /// How large the cluster is, as far as the sender knows.
    case cluster(ClusterNews)
    /// The sender's load, 0 to 1, for distribution strategies.
    case load(Double)
    case declares([ChildID])
    /// A message about the state copies that protect children against the loss of their host.
    case copy(CopyMessage)
    case traps(TrapNews)
    indirect case systemState(SystemStateMessage)
    /// Whether the sender asks to be left out of placement. See ``SelfFencing``.
    case selfFenced(Bool)
    case saving(SavingReport)
    indirect case fitness(FitnessMessage)
    indirect case votes(VoteMessage)
    /// Asks which of these children should be running. The number identifies the request.
    case sought(UInt64, [ChildID])
    /// The answer to `sought`: those of the children that should be running, and the ``DesiredChild/since`` of each.
    /// Releases up to 1.6 leave those out.
    case registered(UInt64, [ChildID], since: [Stamp] = [])
    indirect case hashRange(HashRangeNews)
    /// The sender has readers of these children's events, and wants to hear when they wake, sleep or stop.
    case follows([ChildID])
    /// For nodes with readers. Of a sender's signals for one child, the one with the later stamp wins.
    case signals([WakeSignal], Stamp)
    indirect case grace(GraceNews)
    /// A message that only a newer version knows; it is counted and dropped.
    case unknown(UInt8)
}

/// Children of one kind that ran on a lost node, and how much longer they wait for it. See ``GracePeriods``.
package struct GraceNews: Equatable, Sendable {
    package var host: NodeName
    package var kind: ProcessKind
    package var remaining: Duration
    package var children: [ChildID]

    package init(host: NodeName, kind: ProcessKind, remaining: Duration, children: [ChildID]) {
        self.host = host
        self.kind = kind
        self.remaining = remaining
        self.children = children
    }
}
