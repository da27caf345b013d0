// SPDX-License-Identifier: Apache-2.0

import Distributed
import Foundation
import Logging
import ProcessHub
import ServiceLifecycle
import TestSupport
import Testing

import struct ProcessHub.Host

/// A program of a user of the released version. What compiles here compiles in the packages that depend on this one, and
/// has to go on doing so: nothing is taken away from these files. A function that uses a deprecated name is marked as
/// deprecated itself, which silences the warning.
@Suite("Released API", .live)
struct ReleasedAPITests {
    static func node(_ name: NodeName) -> Node {
        Node(
            name: name, listen: .loopback(0), discovery: .all([.none, .seeds([])]), cluster: "released", tls: nil,
            traits: ReleasedValues.traits(), status: nil, callDeadline: .seconds(60), turnsOnEventLoops: false,
            logger: Logger(label: "released") { _ in SwiftLogNoOpLogHandler() })
    }

    static let children = [
        Child(PlainKind.self, id: "plain"),
        Child(
            PlainKind.self, id: "told", metadata: ReleasedValues.metadata(), tags: ["t"], restart: .transient,
            shutdown: Child.defaultShutdown),
        Child(FullKind.self, id: "full", .init(start: 5)),
        Child(
            FullKind.self, id: "whole", .init(start: 5), metadata: ["k": 1], tags: ["t"], restart: .temporary,
            shutdown: .seconds(1)),
    ]

    @Test("values are made, read and compared as they were")
    @available(*, deprecated)
    func values() throws {
        ReleasedConformances.check()
        #expect(try ReleasedValues.names().allSatisfy { $0.count == 10 })
        #expect(Set(ReleasedValues.codes).count == 36)
        #expect(ReleasedValues.error().outcome == .unknown && ReleasedValues.isSafeToRepeat(.notExecuted))
        #expect(ReleasedValues.metadata()["number"] == 8)
        #expect(ReleasedValues.areStampsOrdered() && ReleasedValues.areCasesThere())
        #expect(Set(ReleasedValues.activations()).count == 3 && ReleasedValues.exits("x").last == "x")
        #expect(ReleasedValues.options().0.deadline == .seconds(1))
        #expect(Hooks.all.map(\.id).count == 14 && Hooks.all.map(\.priority).max() == 2)
        #expect(Hooks.payloads(Self.children[0], .none).count == 6)
        for var child in Self.children {
            let (id, kind): (ChildID, ProcessKind) = (child.id, child.kind)
            (child.restart, child.shutdown, child.tags, child.metadata) = (.permanent, .zero, [id.rawValue], [:])
            #expect(child.kind == kind)
        }
        // Places in a network that nothing is asked of here.
        let places: [any Hashable] = [
            Listen.address("127.0.0.1", 1), Discovery.dns("nodes.example", port: 1), StatusDirectory("/tmp/x"),
            StatusDirectory.standard, TLS(certificateChain: "a.pem", privateKey: "a.key", authority: "ca.pem"),
        ]
        #expect(places.count == 5)
    }

    @Test("a strategy of a user places children")
    func placement() throws {
        typealias Candidate = PlacementView.Candidate
        var view = PlacementView(version: 1, node: "a", members: [Candidate(name: "a")])
        view.members.append(Candidate(name: "b", weight: 0, zone: "z", labels: ["k": "v"], load: 0.5))
        let strategies: [any DistributionStrategy] = [PlainStrategy(), FullStrategy(), .consistentHashing]
        for strategy in strategies {
            try strategy.validate(Self.children, StartOptions())
            #expect(strategy.owners(of: ["c"], copies: 1, in: view) == [["a"]])
            let (decider, moves): (DecidedBy, Bool) = (strategy.decidedBy, strategy.movesOnJoin)
            #expect(decider == .everyNode && moves && (strategy is FullStrategy || strategy.hooks.isEmpty))
        }
    }

    @Test("a hub starts, finds, calls, changes and stops children")
    @available(*, deprecated)
    func hub() async throws {
        let node = Self.node("released")
        let hub = try Hub("h", on: node) { configuration in
            configuration.processes = [PlainKind.self, FullKind.self]
            configuration.children = [Child(PlainKind.self, id: "wished")]
            configuration.distribution = FullStrategy()
        }
        try await node.run {
            try await Self.start(in: hub)
            try await Self.call(in: hub)
            try await Self.end(in: hub)
        }
        #expect(hub.id == "h" && hub.node.name == "released")
    }

    @available(*, deprecated)
    private static func start(in hub: Hub) async throws {
        let many: StartOperation = hub.start(children, options: .init(deadline: .seconds(60)))
        let result: StartResult = try await many.result
        #expect(result.status == .ok && result.errors.isEmpty && result.rolledBack.isEmpty && !result.isRolledBack)
        #expect(result.ids == children.map(\.id) && result.nodes == ["released"] && result.node == "released")
        let first: StartResult.Started = try #require(result.first)
        let (child, host, holders): (ChildID, Host, Int) = (first.child, first.host, first.holders)
        #expect(child == "plain" && host.node == "released" && host.epoch > .none && holders == 1)
        #expect(try result.get() == result.started && !host.description.isEmpty)
        let plain: PlainKind = try #require(try result.process(as: PlainKind.self))
        #expect(try await plain.double(2) == 4)
        let one = try await hub.start(PlainKind.self, id: "one")
        let other = try await hub.start(
            PlainKind.self, id: "other", metadata: [:], tags: [], restart: .permanent, options: StartOptions())
        #expect(try await one.double(1) == 2 && other.id.child == "other")
        let again: StartResult = try await hub.start([Child(PlainKind.self, id: "one")]).result
        let failure: ChildFailure = try #require(again.errors.first)
        let (id, place, error): (ChildID, NodeName?, HubError) = (failure.child, failure.node, failure.error)
        #expect(id == "one" && place == "released" && error.code == .alreadyStarted && again.status == .failed)
        #expect(try again.processes(as: PlainKind.self).isEmpty && !failure.description.isEmpty)
    }

    @available(*, deprecated)
    private static func call(in hub: Hub) async throws {
        let full = try await hub.start(FullKind.self, id: "f", .init(start: 1))
        let tagged = try await hub.start(
            FullKind.self, id: "g", .init(), metadata: ["k": "v"], tags: ["x"], restart: .transient,
            options: .init(onFailure: .rollBack, existing: .keep))
        try await full.cast { try await $0.add(1) }
        let value = try await withDeadline(.seconds(60)) { try await full.value }
        #expect(value >= 1)
        let local: Int? = try await full.withLocal { $0.local() }
        #expect(local != nil)
        #expect(try await full.ask(hub.process("plain", as: PlainKind.self)) >= 2)
        #expect(try await tagged.facts().contains("x"))
        await #expect(throws: FullKind.Refusal(limit: 100)) { try await full.add(100) }
        let found: [RegistryEntry] = hub.tagged("x")
        let entry: RegistryEntry = try #require(found.first)
        let (id, kind, host, hosts): (ChildID, ProcessKind, Host?, [Host]) =
            (entry.id, entry.kind, entry.host, entry.hosts)
        let (metadata, tags): ([String: MetadataValue], Set<String>) = (entry.metadata, entry.tags)
        #expect(id == "g" && kind == "full" && host == hosts.first && metadata == ["k": "v"] && tags == ["x"])
        try await hub.update("g", metadata: ["k": "w"], tags: ["y"], deadline: .seconds(60))
        try await hub.update("g", tags: ["z"])
        #expect(hub.lookup("g")?.tags == ["z"])
        #expect(hub.children().count >= 2 && !hub.children(on: hub.node.name).isEmpty)
        let members: [Member] = hub.members + hub.node.members
        #expect(members.map { ReleasedValues.facts(of: $0) }.count == 2)
    }

    private static func end(in hub: Hub) async throws {
        try await hub.stop("g")
        try await hub.stop("f", options: StopOptions(deadline: .seconds(60)))
        let stop: StopOperation = hub.stop(["one", "other"])
        let result: StopResult = try await stop.result
        #expect(result.status == .ok && result.errors.isEmpty && result.ids == ["one", "other"])
        let first: StopResult.Stopped = try #require(result.first)
        let (child, nodes, holders): (ChildID, [NodeName], Int) = (first.child, first.nodes, first.holders)
        #expect(child == "one" && nodes == ["released"] && nodes == result.nodes && holders == 1)
        #expect(try result.get() == result.stopped)
        hub.stop(["plain"], options: .init())
        hub.start([Child(PlainKind.self, id: "late")])
        do {
            try await hub.stop("nobody")
            Issue.record("stopped nobody")
        } catch {
            // The type of the error is known.
            let code: HubError.Code = error.code
            #expect(code == .unknownProcess && error.outcome == .notExecuted)
        }
        do {
            let wrong = try hub.process("told", as: FullKind.self)
            Issue.record("a reference of another kind: \(wrong.id)")
        } catch {
            #expect(error.code == .wrongKind)
        }
    }

    @Test("a node is a service, and its system serves distributed actors")
    func service() async throws {
        let node = Self.node("service")
        let services: [any Service] = [node]
        let system: HubActorSystem = node.actorSystem
        let lone = PlainKind(NoArguments(), actorSystem: system)
        let id: ProcessID = lone.id
        #expect(services.count == 1 && node.members.isEmpty && Node.defaultCallDeadline > .zero)
        let names: [any Any.Type] = [
            HubActorSystem.ActorID.self, HubActorSystem.InvocationEncoder.self, HubActorSystem.InvocationDecoder.self,
            HubActorSystem.ResultHandler.self, HubActorSystem.SerializationRequirement.self,
            HubInvocationEncoder.SerializationRequirement.self, HubInvocationDecoder.SerializationRequirement.self,
            HubResultHandler.SerializationRequirement.self,
        ]
        #expect(!id.description.isEmpty && names.first == ProcessID.self)
        do throws(HubError) {
            try node.reloadCertificates()
            Issue.record("a node that does not run read certificates")
        } catch {
            #expect(error.code == .nodeNotRunning)
        }
        await #expect(throws: (any Error).self) {
            try await Node(name: "", logger: Logger(label: "x") { _ in SwiftLogNoOpLogHandler() }).run()
        }
    }

    /// What the compiler's thunks call, which nobody else needs to.
    private static func thunks(
        _ system: HubActorSystem, _ actor: PlainKind, _ decoder: inout HubInvocationDecoder, _ handler: HubResultHandler
    ) async throws {
        var encoder: HubInvocationEncoder = system.makeInvocationEncoder()
        try encoder.recordGenericSubstitution(Int.self)
        try encoder.recordArgument(RemoteCallArgument(label: nil, name: "number", value: 1))
        try encoder.recordReturnType(Int.self)
        try encoder.recordErrorType(HubError.self)
        try encoder.doneRecording()
        let target = RemoteCallTarget("double")
        _ = try await system.remoteCall(
            on: actor, target: target, invocation: &encoder, throwing: Never.self, returning: Int.self)
        try await system.remoteCallVoid(on: actor, target: target, invocation: &encoder, throwing: Never.self)
        let id: ProcessID = system.assignID(PlainKind.self)
        system.actorReady(actor)
        system.resignID(id)
        _ = try system.resolve(id: id, as: PlainKind.self)
        _ = try (decoder.decodeGenericSubstitutions(), decoder.decodeErrorType(), decoder.decodeReturnType())
        let number: Int = try decoder.decodeNextArgument()
        try await handler.onReturn(value: number)
        try await handler.onReturnVoid()
        try await handler.onThrow(error: RemoteCallFailed())
    }

    private struct RemoteCallFailed: Error {}

    /// An error of a type that the caller does not know.
    private static func text(of error: RemoteError) -> String {
        let (type, message): (String, String) = (error.typeName, error.message)
        return "\(type): \(message), \(error.description)"
    }
}
