// SPDX-License-Identifier: Apache-2.0

import Distributed
import Foundation
import ProcessHub

/// A kind that leaves everything to the defaults.
distributed actor PlainKind: HubProcess {
    init(_: NoArguments, actorSystem: HubActorSystem) { self.actorSystem = actorSystem }
    distributed func double(_ number: Int) -> Int { 2 * number }
}

/// A kind that says everything itself, and uses all that a process can use.
distributed actor FullKind: HubProcess {
    struct Arguments: Codable, Sendable { var start = 0 }
    struct Refusal: Error, Codable, Hashable { var limit: Int }

    static var kind: ProcessKind { "full" }
    static var errors: [any (Error & Codable & Sendable).Type] { [Refusal.self] }
    static var idempotent: Set<MethodName> { ["value()"] }
    static var turns: Turns { .concurrent }

    private var count: Int

    init(_ arguments: Arguments, actorSystem: HubActorSystem) async throws {
        self.actorSystem = actorSystem
        count = arguments.start
    }

    func run() async throws { count += 1 }
    func terminate(_ reason: TerminationReason) async { count = 0 }
    func roleChanged(to role: Role) async { if role == .passive { count = 0 } }

    distributed var value: Int { count }
    distributed func add(_ number: Int) throws -> Int {
        guard number < 100 else { throw Refusal(limit: 100) }
        count += number
        return count
    }
    distributed func ask(_ other: PlainKind) async throws -> Int { try await other.double(count) }

    distributed func facts() -> [String] {
        let context: ProcessContext = self.context
        let (id, epoch, activation): (ProcessID, Epoch, Activation) = (context.id, context.epoch, context.activation)
        let (role, metadata, tags): (Role, [String: MetadataValue], Set<String>) =
            (context.role, context.metadata, context.tags)
        let (hub, child): (HubID, ChildID) = (id.hub, id.child)
        return ["\(hub)/\(child)", id.description, "\(epoch == .none)", "\(activation)", "\(role)", "\(metadata)"]
            + tags.sorted()
    }

    distributed func end() { context.stop() }
    func local() -> Int { count }
}

/// A strategy that leaves the rest to the defaults.
struct PlainStrategy: DistributionStrategy {
    func owners(of children: [ChildID], copies: Int, in view: PlacementView) -> [[NodeName]] {
        RendezvousHashing().owners(of: children, copies: copies, in: view)
    }
}

/// A strategy that says everything itself.
struct FullStrategy: DistributionStrategy {
    var decidedBy: DecidedBy { .everyNode }
    var movesOnJoin: Bool { true }
    var hooks: [Hook] { Hooks.all }

    func validate(_ children: [Child], _ options: StartOptions) throws(HubError) {
        guard children.count < 1_000 else { throw HubError(.tooLarge, "at most 999", outcome: .notExecuted) }
        try PlainStrategy().validate(children, options)
    }

    func owners(of children: [ChildID], copies: Int, in view: PlacementView) -> [[NodeName]] {
        let (_, node, members): (UInt64, NodeName, [PlacementView.Candidate]) = (view.version, view.node, view.members)
        let light = members.filter { $0.weight > 0 && ($0.load ?? 0) < 1 && $0.zone == nil && $0.labels.isEmpty }
        return children.map { _ in [light.first?.name ?? node] }
    }
}

/// Every hook and what it is told.
enum Hooks {
    static let own = HookKey<Int>("invoicePaid")

    static var all: [Hook] {
        let members: [HookKey<Member>] = [.preClusterJoin, .postClusterJoin, .preClusterLeave, .postClusterLeave]
        let told: [Hook] = members.map { key in .on(key, id: key.name) { _ = ReleasedValues.facts(of: $0) } }
        let others: [Hook] = [
            .on(.preChildrenStart, id: "a") { (start: ChildrenStart) in _ = (start.children, start.cause) },
            .on(.childrenMigrated, id: "b") { (move: ChildrenMigrated) in _ = (move.children, move.from, move.to) },
            .on(.activated, id: "c", priority: 1) { (one: ActivatedChild) in
                _ = (one.child, one.epoch, one.activation, one.cause)
            },
            .on(.deactivated, id: "d") { (one: DeactivatedChild) in _ = (one.child, one.epoch, one.reason) },
            .on(.childKeepsFailing, id: "e") { (one: FailingChild) in _ = (one.child, one.failures) },
            .on(.conflictResolved, id: "f") { (one: ResolvedConflict) in _ = (one.child, one.kept, one.ended) },
            .on(.droppedAsStopped, id: "g") { (id: ChildID) in _ = id },
            .on(own, id: "h") { (number: Int) in _ = number },
            .alter(id: "i") { child, cause in child.tags.insert("\(cause)") },
            .alter(id: "j", priority: 2) { child, _ in child.metadata["k"] = "v" },
        ]
        return told + others
    }

    static func payloads(_ child: Child, _ epoch: Epoch) -> [any Hashable & Sendable] {
        [
            ChildrenStart(children: [child], cause: .move), ChildrenMigrated(children: [child.id], from: "a", to: "b"),
            ActivatedChild(child: child.id, epoch: epoch, activation: .fresh, cause: .start),
            DeactivatedChild(child: child.id, epoch: epoch, reason: .normal),
            FailingChild(child: child.id, failures: 5),
            ResolvedConflict(child: child.id, kept: epoch, ended: .none),
        ]
    }
}

/// Beside Foundation, `Host` is ambiguous unless a file imports it by name, as the other two do.
func hosts(of entry: RegistryEntry) -> [ChildHost] { entry.hosts }
