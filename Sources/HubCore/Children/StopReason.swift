// SPDX-License-Identifier: Apache-2.0

/// Why a child is stopped. The reason is part of the tombstone. It decides which instances end and which saved states
/// are erased. A ``StopScope`` limits that to one start.
package enum StopReason: Equatable, Sendable {
    /// A user's operation. It ends the instances of all earlier starts, and erases their states.
    case requested(RequestID)
    /// A node stopped the child on its own, with the same effect. Either the child is temporary and its host is lost,
    /// or no configuration declares it any more.
    case abandoned
    /// The child was idle. Its stored state is kept, and a call wakes it.
    case sleep
    /// An instance ended by itself, or could not be made.
    case ended(StopScope)
    /// The first instance of a start could not be made, so nothing has run. Earlier releases read this as `ended`.
    case neverRan(StopScope)
    /// A start is undone, with all its instances. `start` is the operation that is rolled back or asked for the stop.
    case takenBack(StopScope, start: RequestID?)

    /// `nil` unless the stop follows from one start or instance.
    package var scope: StopScope? {
        switch self {
        case .ended(let scope), .neverRan(let scope), .takenBack(let scope, _): scope
        case .requested, .abandoned, .sleep: nil
        }
    }

    /// The user's operation that led to the stop. Without one, a member that declares the child may start it again.
    package var operation: RequestID? {
        switch self {
        case .requested(let operation): operation
        case .takenBack(_, let start): start
        case .abandoned, .sleep, .ended, .neverRan: nil
        }
    }
}

// MARK: - On the wire and in stores

// A registry entry has no field for the reason, so it is encoded in the operation id and the scope. Real operations
// never have the sequence 0, and only `takenBack` has a scope without an upper bound. No other file knows these values.

extension RequestID {
    fileprivate static var sleep: RequestID { RequestID(node: Incarnation(rawValue: 0)) }
    fileprivate static var restore: RequestID { RequestID(node: Incarnation(rawValue: 1)) }
    fileprivate static var neverRan: RequestID { RequestID(node: Incarnation(rawValue: 2)) }

    /// The operation id of an entry that a node writes on its own.
    package init(node: Incarnation) { self.init(caller: node, sequence: 0) }
}

extension Incarnation {
    /// "rest" in ASCII.
    fileprivate static var restore: Incarnation { Incarnation(rawValue: 0x7265_7374) }
}

extension Stamp {
    /// Whether this is the ``DesiredChild/since`` of a start from a backup, which stands for the start that was saved.
    var isOfRestore: Bool { incarnation == .restore }
}

extension StopScope {
    /// The scope of ``StopReason/takenBack(_:start:)``.
    package init(instancesFrom first: UInt64, states: UInt64) {
        self.init(instances: first...UInt64.max, states: states)
    }
}

extension StopReason {
    init(operationID: RequestID, scope: StopScope?) {
        let operation = operationID.sequence == 0 ? nil : operationID
        if operationID == .sleep {
            self = .sleep
        } else if let scope, operationID == .neverRan {
            self = .neverRan(scope)
        } else if let scope {
            self = scope.instances.upperBound == .max ? .takenBack(scope, start: operation) : .ended(scope)
        } else {
            self = operation.map(Self.requested) ?? .abandoned
        }
    }

    func operationID(writtenBy node: Incarnation) -> RequestID {
        if case .neverRan = self { return .neverRan }
        return self == .sleep ? .sleep : operation ?? RequestID(node: node)
    }
}

extension DesiredChild {
    /// `nil` for a child that should run.
    package var stopReason: StopReason? { isRunning ? nil : StopReason(operationID: operationID, scope: scope) }

    /// A start from a backup. It is in the stores before it is in the registry. Its `since` is marked too, because a
    /// change keeps only that.
    package init(restoring child: Child, placedOn nodes: [NodeName], stamp: Stamp) {
        let since = Stamp(time: stamp.time, incarnation: .restore)
        let content = Content.running(child, placedOn: nodes)
        self.init(id: child.id, stamp: stamp, since: since, operationID: .restore, content: content)
    }

    package var isRestored: Bool { isRunning && operationID == .restore }

    /// The form in which a sleeping child's specification is saved with its state.
    package init(sleeping child: Child) {
        self.init(id: child.id, stamp: .zero, operationID: .sleep, content: .running(child, placedOn: child.nodes))
    }
}
