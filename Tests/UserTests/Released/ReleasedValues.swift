// SPDX-License-Identifier: Apache-2.0

import Foundation
import ProcessHub

import struct ProcessHub.Host

/// Uses every value type of the released API, each property by its type, each function with and without its defaults.
///
/// What stands here was released: it goes on compiling as it is. New API gets lines of its own.
enum ReleasedValues {
    static func texts<Name: TextName>(_ type: Name.Type) throws(HubError) -> [String] {
        let literal: Name = "literal"
        let names = [literal, Name("text"), Name(rawValue: "raw"), Name(stringLiteral: "string")]
        for name in names { try name.validate() }
        let isOrdered: Bool = names[0] < names[1] || names[0] == names[1]
        let noun: String = Name.noun
        var hasher = Hasher()
        literal.hash(into: &hasher)
        return names.map(\.rawValue) + names.map(\.description) + [noun, "\(isOrdered)"]
    }

    static func names() throws(HubError) -> [[String]] {
        [
            try texts(HubID.self), try texts(ChildID.self), try texts(NodeName.self), try texts(ClusterName.self),
            try texts(ProcessKind.self), try texts(MethodName.self),
            (0..<10).map { "n-\($0)" as ChildID }.map(\.rawValue),
        ]
    }

    /// A type of a user that is coded as a name, like one in the product.
    struct Labelled: Codable {
        let hub: HubID
        init(from decoder: any Decoder) throws { hub = try HubID(from: decoder) }
        func encode(to encoder: any Encoder) throws { try hub.encode(to: encoder) }
    }

    static let codes: [HubError.Code] = [
        .alreadyStarted, .cancelled, .connectionLost, .deadlineExceeded, .duplicateKind, .duplicateMethod, .expired,
        .internalFault, .invalidConfiguration, .invalidName, .listenFailed, .nameTaken, .noChildren, .noOwner,
        .nodeNotRunning, .nodeStopped, .overloaded, .partitioned, .processStopped, .refused, .replyGone, .rolledBack,
        .stale, .startFailed, .tooLarge, .undecodableArguments, .undecodableResult, .unencodableArguments,
        .unencodableResult, .unknownKind, .unknownMethod, .unknownProcess, .unsupportedKind, .unsupportedMethod,
        .untrusted, .wrongKind,
    ]

    /// A user's own error, thrown as the product's.
    static func error() -> HubError {
        var error = HubError(.refused, "no", outcome: .notExecuted)
        error = HubError(.refused, "no", outcome: .notExecuted, cause: CancellationError())
        (error.code, error.message, error.outcome, error.cause) = (.stale, "old", .unknown, nil)
        let description: String = error.description
        let code: String = error.code.description
        error.message = description + code
        return error
    }

    /// The three outcomes are all there are: programs decide by them.
    static func isSafeToRepeat(_ outcome: Outcome) -> Bool {
        switch outcome {
        case .notExecuted: true
        case .executed, .unknown: false
        }
    }

    static func metadata() -> [String: MetadataValue] {
        var values: [String: MetadataValue] = [
            "text": "t", "number": 7, "part": 0.5, "flag": true, "list": ["a", 1, [2]], "map": ["k": "v"],
        ]
        values["cases"] = .list([.string("s"), .integer(1), .double(2), .bool(false), .map(["k": .string("v")])])
        if case .integer(let number)? = values["number"] { values["number"] = .integer(number + 1) }
        if case .string(let text)? = values["text"] { values["text"] = .string(text + "!") }
        return values
    }

    static func areStampsOrdered() -> Bool {
        let incarnation = Incarnation(rawValue: 7)
        let stamp = Stamp(time: incarnation.rawValue, incarnation: incarnation)
        let epoch = Epoch(stamp)
        let isLater: Bool = stamp > Stamp.zero && epoch > Epoch.none && incarnation < Incarnation(rawValue: 8)
        let texts: [String] = [incarnation.description, stamp.description, epoch.description]
        let stored: [UInt8] = epoch.bytes
        let read: Epoch? = Epoch(bytes: stored)
        let (time, maker): (UInt64, Incarnation) = (epoch.stamp.time, epoch.stamp.incarnation)
        return isLater && !texts.contains("") && read == Epoch(Stamp(time: time, incarnation: maker))
    }

    static func activations() -> [Activation] {
        [.fresh, .handedOver, .restored(version: 1, age: .seconds(2))]
    }

    /// Whether a type has these cases, among others perhaps, and finds them again by their raw values.
    private static func has<Value: CaseIterable & RawRepresentable & Hashable>(_ cases: Value...) -> Bool {
        cases.allSatisfy { Value.allCases.contains($0) && Value(rawValue: $0.rawValue) == $0 }
    }

    static func areCasesThere() -> Bool {
        let (roles, turns): ([Role], [Turns]) = ([.active, .passive], [.one, .concurrent])
        return has(ActivationCause.start, .restart, .move, .failover) && has(DecidedBy.everyNode, .leader)
            && has(RestartPolicy.permanent, .transient, .temporary)
            && has(Member.Service.inService, .draining, .damped) && has(Outcome.executed, .notExecuted, .unknown)
            && has(StartOptions.ExistingPolicy.refuse, .keep) && has(StartOptions.FailurePolicy.continue, .rollBack)
            && roles == roles.compactMap { Role(rawValue: $0.rawValue) } && Set(turns).count == 2
    }

    static func exits(_ failure: String) -> [String] {
        let reasons: [ExitReason] = [.normal, .stopped, .failed(failure)]
        let ends: [TerminationReason] = [.stopped, .shutdown, .superseded, .failed(failure)]
        let failures: [String] = ends.compactMap(\.failure)
        return reasons.map { "\($0)" } + ends.map(\.description) + failures
    }

    static func options() -> (StartOptions, StopOptions) {
        var start = StartOptions()
        start = StartOptions(deadline: StartOptions.defaultDeadline, onFailure: .rollBack, existing: .keep)
        (start.deadline, start.onFailure, start.existing) = (.seconds(1), .continue, .refuse)
        var stop = StopOptions()
        stop = StopOptions(deadline: StopOptions.defaultDeadline)
        stop.deadline = .seconds(1)
        return (start, stop)
    }

    /// What a program keeps of a member.
    static func facts(of member: Member) -> String {
        let (name, incarnation, service): (NodeName, Incarnation, Member.Service) =
            (member.name, member.incarnation, member.service)
        let (traits, hubs): (NodeTraits, [HubID]) = (member.traits, member.hubs)
        return "\(name) \(incarnation) \(service) \(traits) \(hubs)"
    }

    static func traits() -> NodeTraits {
        var traits = NodeTraits()
        traits = NodeTraits(weight: 2, zone: "z", labels: ["k": "v"])
        let (weight, zone, labels): (Double, String?, [String: String]) = (traits.weight, traits.zone, traits.labels)
        (traits.weight, traits.zone, traits.labels) = (weight + 1, zone, labels)
        return traits
    }
}

/// The released conformances, by functions that only take what has them.
enum ReleasedConformances {
    private static func values(_: any (Hashable & Sendable).Type...) {}
    private static func coded(_: any (Hashable & Codable & Sendable).Type...) {}
    private static func ordered(_: any (Comparable & Hashable & Codable & Sendable).Type...) {}
    private static func sendable(_: any Sendable.Type...) {}
    private static func told(_: any CustomStringConvertible.Type...) {}
    private static func thrown(_: any Error.Type...) {}

    @available(*, deprecated)
    static func check() {
        values(
            ActivatedChild.self, ActivationCause.self, Child.self, ChildrenMigrated.self, ChildrenStart.self,
            DeactivatedChild.self, DecidedBy.self, Discovery.self, ExitReason.self, HookKey<Member>.self, Host.self,
            HubError.Code.self, Listen.self, Member.self, Member.Service.self, NodeTraits.self, PlacementView.self,
            PlacementView.Candidate.self, FailingChild.self, RegistryEntry.self, RendezvousHashing.self,
            ResolvedConflict.self, StartOptions.self, StartOptions.ExistingPolicy.self,
            StartOptions.FailurePolicy.self, StartResult.Started.self, StartResult.Status.self, StatusDirectory.self,
            StopOptions.self, StopResult.Status.self, StopResult.Stopped.self, TLS.self, TerminationReason.self,
            Turns.self)
        coded(
            Activation.self, MetadataValue.self, NoArguments.self, Outcome.self, ProcessID.self, RemoteError.self,
            RestartPolicy.self, Role.self)
        ordered(
            ChildID.self, ClusterName.self, Epoch.self, HubID.self, Incarnation.self, MethodName.self, NodeName.self,
            ProcessKind.self, Stamp.self)
        sendable(
            ChildFailure.self, Hook.self, Hub.self, HubActorSystem.self, HubConfiguration.self, Node.self,
            ProcessContext.self, StartOperation.self, StartResult.self, StopOperation.self, StopResult.self)
        told(
            ChildFailure.self, Epoch.self, Host.self, HubError.self, HubError.Code.self, Incarnation.self,
            ProcessID.self, RemoteError.self, Stamp.self, TerminationReason.self)
        thrown(HubError.self, RemoteError.self)
    }
}

struct ReleasedInterceptor: CallInterceptor {
    func intercept(_ call: InterceptedCall, next: () async throws -> Void) async throws { try await next() }
}
