// SPDX-License-Identifier: Apache-2.0

// The results that an owner sends back for a start, a stop or a change. `holders` are the nodes that have received a
// child's desired entry or tombstone. There are none for an unregistered child.

package enum ChildOutcome: Hashable, Sendable {
    /// The child runs at this route, and `holders` nodes hold its desired entry.
    case started(Route, holders: Int)
    /// The child is stopped, and `holders` nodes hold the tombstone: none if it is unregistered. `hosts` ran it.
    case stopped(hosts: [NodeName], holders: Int)
    /// The child's metadata, tags or host changed.
    case changed(holders: Int)
    case failed(ChildFault)

    package var isFailure: Bool { if case .failed = self { true } else { false } }

    /// The outcome for a child that a rolled-back start leaves alone, because it existed before.
    ///
    /// - Parameter isKept: whether the start accepts the existing child.
    package static func spared(at route: Route?, isKept: Bool) -> ChildOutcome {
        guard isKept, let route else { return .failed(.alreadyStarted(route)) }
        return .started(route, holders: 1)
    }
}

/// Why a start, a stop or a change failed for one child.
package enum ChildFault: Hashable, Sendable {
    /// The child is already desired. Carries its route if it is running.
    case alreadyStarted(Route?)
    /// The id occurs twice in the batch.
    case duplicate
    /// No such child is desired.
    case unknown
    /// The new child's parent, or one of that parent's ancestors, is not desired.
    case unknownParent(ChildID)
    case startFailed(StartFault, on: NodeName)
    /// No member takes the child.
    case noOwner
    case tooManyHops
    /// `accepted`: the owner has recorded the operation, so it may still complete.
    case deadlinePassed(accepted: Bool)
    /// Another child of the batch failed, and this one was rolled back.
    case rolledBack
    case partitioned
    case leaving
    /// A queue is full; nothing was done.
    case overloaded
    /// A strategy or the target of a move refused the child.
    case refused(String)
    /// A refusal of a request that was sent before. Another node may have carried out that earlier one.
    indirect case inDoubt(ChildFault)

    /// Whether this depends on the node that was asked, so that another might have done the work.
    var dependsOnNode: Bool {
        switch self {
        case .noOwner, .tooManyHops, .partitioned, .leaving, .overloaded: true
        case .alreadyStarted, .duplicate, .unknown, .unknownParent, .startFailed, .deadlinePassed, .rolledBack,
            .refused, .inDoubt:
            false
        }
    }

    /// Whether this follows from the registry of the node that was asked. While the members change, registries differ,
    /// so another node might have done the work.
    var dependsOnRegistry: Bool {
        switch self {
        case .alreadyStarted, .unknown, .unknownParent, .refused: true
        case .noOwner, .tooManyHops, .partitioned, .leaving, .overloaded, .duplicate, .startFailed, .deadlinePassed,
            .rolledBack, .inDoubt:
            false
        }
    }
}

package struct ChildAnswer: Equatable, Sendable {
    package var child: ChildID
    package var outcome: ChildOutcome
    /// The child's index in the operation, which saves a search when collecting answers.
    package var place: Int
    /// What a start was still waiting for at its deadline, in words that follow "waits for".
    package var awaited: String?

    package init(_ child: ChildID, _ outcome: ChildOutcome, at place: Int = 0) {
        self.child = child
        self.place = place
        self.outcome = outcome
    }
}

extension ChildOutcome {
    /// Where a started child runs if it is unregistered; otherwise `nil`.
    package var unregisteredRoute: Route? {
        if case .started(let route, holders: 0) = self { route } else { nil }
    }
}
