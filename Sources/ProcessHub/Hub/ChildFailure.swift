// SPDX-License-Identifier: Apache-2.0

public import HubCore

/// The failure of an operation for one child.
public struct ChildFailure: Sendable, CustomStringConvertible {
    /// The id that the request named, which need not exist.
    public let child: ChildID
    /// The node where the failure occurred, if the operation reached one.
    public let node: NodeName?
    /// The error. Its outcome says whether the operation may still have taken effect.
    public let error: HubError

    init(_ child: ChildID, _ error: HubError, on node: NodeName? = nil) {
        self.child = child
        self.node = node
        self.error = error
    }

    public var description: String { "\(child): \(error)" }
}

extension ChildFailure {
    init(_ child: ChildID, _ fault: ChildFault) {
        var node: NodeName?
        switch fault {
        case .startFailed(_, let host): node = host
        case .alreadyStarted(let route): node = route?.node
        default: break
        }
        self.init(child, HubError(fault, of: child), on: node)
    }
}

extension HubError {
    init(_ fault: ChildFault, of child: ChildID) {
        switch fault {
        case .alreadyStarted(let route):
            let place = route.map { ", on \($0.node)" } ?? ""
            self.init(.alreadyStarted, "\(child) is already started\(place)", outcome: .notExecuted)
        case .duplicate:
            self.init(.alreadyStarted, "the request names \(child) twice", outcome: .notExecuted)
        case .unknown:
            self.init(.unknownProcess, "child \(child) does not exist", outcome: .notExecuted)
        case .unknownParent(let parent):
            let why =
                "its parent or ancestor \(parent) does not exist, is stopping, or sleeps: start that first, without `idle`"
            self.init(.unknownProcess, "\(child): \(why)", outcome: .notExecuted)
        case .startFailed(let fault, let node):
            self.init(fault, of: child, on: node)
        case .noOwner:
            self.init(.noOwner, "no member can run \(child)", outcome: .notExecuted)
        case .tooManyHops:
            self.init(.noOwner, "the members disagree on the owner of \(child)", outcome: .notExecuted)
        case .deadlinePassed(let isAccepted):
            let fate =
                isAccepted
                ? "its owner accepted the request and may still complete it" : "no owner acknowledged the request"
            self.init(.deadlineExceeded, "\(child): the deadline passed; \(fate)", outcome: .unknown)
        case .rolledBack:
            self.init(.rolledBack, "\(child) was rolled back with the others", outcome: .notExecuted)
        case .partitioned:
            self.init(.partitioned, "\(child): this side of the cluster \(Self.lacksQuorum)", outcome: .notExecuted)
        case .leaving:
            self.init(.nodeStopped, "\(child): the node is leaving", outcome: .notExecuted)
        case .overloaded:
            self.init(.overloaded, "\(child): too many operations are in progress", outcome: .notExecuted)
        case .refused(let reason):
            self.init(.invalidConfiguration, "\(child): \(reason)", outcome: .notExecuted)
        case .inDoubt(let fault):
            let refusal = HubError(fault, of: child)
            let doubt = "Another node may have carried out an earlier request"
            self.init(refusal.code, "\(refusal.message). \(doubt)", outcome: .unknown)
        }
    }

    init(_ fault: OperationFault, on node: NodeName) {
        switch fault {
        case .deadlinePassed:
            self.init(.deadlineExceeded, "the deadline passed before the children were found", outcome: .notExecuted)
        case .lookupFailed(let code, let message): self.init(code, message, outcome: .notExecuted)
        case .noQuorum(let child): self.init(refused: .partitioned, "\(child)", outcome: .notExecuted)
        case .noMajority(let doubt):
            let advice = doubt == .silent ? ". If they are gone for good, replace them or reset the size" : ""
            let why = "node \(node) may be cut off: a stop waits for \(doubt.awaited)\(advice)"
            self.init(.partitioned, why, outcome: .notExecuted)
        }
    }

    private init(_ fault: StartFault, of child: ChildID, on node: NodeName) {
        switch fault {
        case .unknownKind:
            self.init(
                .unknownKind,
                "\(child): its kind is not registered on \(node) or on any other known member",
                outcome: .notExecuted)
        case .undecodableArguments(let reason):
            self.init(.undecodableArguments, "\(child) on \(node): \(reason)", outcome: .notExecuted)
        case .initializerThrew(let text) where fault.unreadable != nil:
            self.init(.startFailed, "\(child) on \(node): \(text)", outcome: .notExecuted)
        case .initializerThrew(let text):
            guard let (code, reason) = fault.refusal else {
                self.init(.startFailed, "\(child) on \(node): its initializer threw \(text)", outcome: .notExecuted)
                return
            }
            // A host uses the code `startFailed` only if it could not load the saved state, so report that as
            // `notStored`.
            self.init(
                code == .startFailed ? .notStored : code, "\(child) on \(node): \(reason)",
                outcome: fault == .deferredMove ? .unknown : .notExecuted)
        case .timedOut:
            self.init(
                .startFailed, "\(child) on \(node): its initializer did not return in time", outcome: .notExecuted,
                cause: HubError(.deadlineExceeded, "the start took too long", outcome: .notExecuted))
        case .nodeLeaves:
            self.init(.nodeStopped, "\(child): \(node) leaves", outcome: .notExecuted)
        }
    }
}
