// SPDX-License-Identifier: Apache-2.0

/// Whether a failed operation was executed despite the error.
public enum Outcome: UInt8, Hashable, Codable, Sendable, CaseIterable {
    /// The operation was not executed and never will be.
    case notExecuted = 0
    /// The operation may have been executed, may be executed later, or may never be.
    case unknown = 1
    /// The operation was executed.
    case executed = 2
}

/// The library's error type, with a code, a message and the outcome of the operation.
///
/// The description never includes the state of a process. Unprintable characters in the message are escaped.
public struct HubError: Error, CustomStringConvertible, Sendable {
    /// What went wrong, in a form that a program can match.
    public var code: Code
    /// The details for a person. Unlike `description`, it is not escaped.
    public var message: String
    /// Whether the operation was executed despite the error.
    public var outcome: Outcome
    /// The underlying error, if any.
    public var cause: (any Error)?

    /// Creates an error, for example in a strategy, a store or an interceptor of your own.
    public init(_ code: Code, _ message: String, outcome: Outcome, cause: (any Error)? = nil) {
        self.code = code
        self.message = message
        self.outcome = outcome
        self.cause = cause
    }

    /// The code, the escaped message and the outcome. A cause that is not a `HubError` shows only its type.
    public var description: String {
        // Show only the type of a foreign error: its description may contain process state.
        let because =
            cause.map { ", because: \(($0 as? HubError)?.description ?? String(reflecting: type(of: $0)))" } ?? ""
        return "\(code): \(message.escaped) (\(outcome))\(because)"
    }
}

extension HubError {
    /// What went wrong. More codes may come with later versions, so a `switch` needs a `default`.
    public struct Code: Hashable, Sendable, CustomStringConvertible {
        private enum Wrapped: UInt8, CaseIterable {
            case invalidName = 1
            case invalidConfiguration
            case duplicateKind
            case duplicateMethod
            case unsupportedKind
            case unsupportedMethod
            case unknownProcess
            case unknownKind
            case wrongKind
            case unknownMethod
            case undecodableArguments
            case unencodableArguments
            case undecodableResult
            case unencodableResult
            case processStopped
            case stale
            case overloaded
            case deadlineExceeded
            case cancelled
            case connectionLost
            case expired
            case replyGone
            case tooLarge
            case nameTaken
            case refused
            case untrusted
            case partitioned
            case nodeNotRunning
            case nodeStopped
            case listenFailed
            case alreadyStarted
            case startFailed
            case internalFault
            case noOwner = 35  // 2.0 has a code with the number before.
            case rolledBack
            case missingNodes
            case unknownNode
            case tooFewNodes
            case notActive
            case notStored
            case trapped
            case quarantined
            case deadlock
            case keyReused
            case fellBehind
            case rewound
            case unsavableState
            case backingOff
            case gaveUp
            case deferred
        }

        private let wrapped: Wrapped
        private init(_ wrapped: Wrapped) { self.wrapped = wrapped }

        /// The code's wire number, which never changes.
        package var number: UInt8 { wrapped.rawValue }
        /// Returns `nil` for a number that this version does not know.
        package init?(number: UInt8) {
            guard let wrapped = Wrapped(rawValue: number) else { return nil }
            self.init(wrapped)
        }
        package static let all: [Code] = Wrapped.allCases.map(Code.init)

        public var description: String { "\(wrapped)" }

        /// A name is empty, too long or holds control characters.
        public static let invalidName = Code(.invalidName)
        /// Two settings contradict each other, or one is out of range.
        public static let invalidConfiguration = Code(.invalidConfiguration)
        /// Two types claim one kind name.
        public static let duplicateKind = Code(.duplicateKind)
        /// A kind has two distributed methods with one name and the same labels.
        public static let duplicateMethod = Code(.duplicateMethod)
        /// The type cannot be a kind: it is generic, or this Swift runtime is not supported.
        public static let unsupportedKind = Code(.unsupportedKind)
        /// The method cannot be called through a reference: it is generic.
        public static let unsupportedMethod = Code(.unsupportedMethod)
        /// No child with this id is desired: it was never started, or it was stopped.
        public static let unknownProcess = Code(.unknownProcess)
        /// The kind is not registered on the node that should run it.
        public static let unknownKind = Code(.unknownKind)
        /// The child exists and is of another kind.
        public static let wrongKind = Code(.wrongKind)
        /// The kind has no such method on the node that hosts the process.
        public static let unknownMethod = Code(.unknownMethod)
        /// The arguments could not be decoded where the process runs.
        public static let undecodableArguments = Code(.undecodableArguments)
        /// The arguments could not be encoded.
        public static let unencodableArguments = Code(.unencodableArguments)
        /// The result could not be decoded by the caller.
        public static let undecodableResult = Code(.undecodableResult)
        /// The result could not be encoded where the process runs.
        public static let unencodableResult = Code(.unencodableResult)
        /// The process was stopped.
        public static let processStopped = Code(.processStopped)
        /// The activation was superseded by one with a higher epoch.
        public static let stale = Code(.stale)
        /// A bounded queue is full.
        public static let overloaded = Code(.overloaded)
        /// The deadline passed before the operation finished.
        public static let deadlineExceeded = Code(.deadlineExceeded)
        /// The caller's task was cancelled.
        public static let cancelled = Code(.cancelled)
        /// The connection was lost before the reply arrived.
        public static let connectionLost = Code(.connectionLost)
        /// The process no longer remembers whether it executed the request.
        public static let expired = Code(.expired)
        /// The request was executed and its reply was dropped to keep memory bounded.
        public static let replyGone = Code(.replyGone)
        /// The arguments or the result exceed what one frame may carry.
        public static let tooLarge = Code(.tooLarge)
        /// Another node of this name is in the cluster.
        public static let nameTaken = Code(.nameTaken)
        /// The peer refused the connection, or an interceptor the call; the message says why.
        public static let refused = Code(.refused)
        /// A certificate is missing, expired, not yet valid, or issued by another authority or for another name.
        public static let untrusted = Code(.untrusted)
        /// The node has no quorum, or lost contact with the authority that grants ownership.
        public static let partitioned = Code(.partitioned)
        /// The node has not been run.
        public static let nodeNotRunning = Code(.nodeNotRunning)
        /// The node has stopped.
        public static let nodeStopped = Code(.nodeStopped)
        /// The node cannot listen on its address.
        public static let listenFailed = Code(.listenFailed)
        /// The child was already started, or one request lists it twice.
        public static let alreadyStarted = Code(.alreadyStarted)
        /// The initializer of the process threw. See the error's cause.
        public static let startFailed = Code(.startFailed)
        /// An internal invariant was violated. Please report this as a bug.
        public static let internalFault = Code(.internalFault)
        /// No member of the hub can run the child.
        public static let noOwner = Code(.noOwner)
        /// The child's start was rolled back because other children in the request failed to start.
        public static let rolledBack = Code(.rolledBack)
        /// The hub uses guided distribution, but no nodes were specified for a child.
        public static let missingNodes = Code(.missingNodes)
        /// A child is assigned to a node that is not a member or does not accept children.
        public static let unknownNode = Code(.unknownNode)
        /// A child is assigned to fewer nodes than it needs.
        public static let tooFewNodes = Code(.tooFewNodes)
        /// A method that is not read-only was called on a passive replica.
        public static let notActive = Code(.notActive)
        /// The hub's store could not be written or read.
        public static let notStored = Code(.notStored)
        /// The process trapped during this call (outcome unknown), or is in its back-off after a trap (not executed).
        public static let trapped = Code(.trapped)
        /// The process or its kind kept trapping, and does not run until it is restarted or another release is
        /// deployed.
        public static let quarantined = Code(.quarantined)
        /// The call would have waited for a turn that waits for it. The message lists the cycle.
        public static let deadlock = Code(.deadlock)
        /// The idempotency key was used for a call with another method or other arguments.
        public static let keyReused = Code(.keyReused)
        /// The process no longer keeps the events that follow a reader's cursor.
        public static let fellBehind = Code(.fellBehind)
        /// The process has lost the event that a reader's cursor names, in a crash or by being started anew.
        public static let rewound = Code(.rewound)
        /// This call, or one that was to be saved with it, made the state too large or too deeply nested, or its
        /// encoding threw. The process has returned to its last saved state. With the outcome `notExecuted`, only this call
        /// is undone, for example because it would lose the properties of another release.
        public static let unsavableState = Code(.unsavableState)
        /// The process has failed, and its next restart is after the call's deadline. The message names the failure.
        public static let backingOff = Code(.backingOff)
        /// The process has failed ``RestartSettings/giveUpAfter`` times, and does not run until it is restarted. The
        /// message names the failure.
        public static let gaveUp = Code(.gaveUp)
        /// The process has deferred its moves for longer than the deadline of a move or an update. The move takes place
        /// later, and the update does not.
        public static let deferred = Code(.deferred)
    }
}
