// SPDX-License-Identifier: Apache-2.0

import Dispatch
import Distributed
import Foundation
import HubCore
import NIOPosix
import TestSupport
import Testing

@testable import ProcessHub

/// A process that says where its code runs.
distributed actor Lodger: HubProcess {
    private let isMadeOnLoop: Bool

    init(_: NoArguments, actorSystem: HubActorSystem) {
        self.actorSystem = actorSystem
        isMadeOnLoop = isLoopThread()
    }

    distributed func isOnLoop() -> Bool { isLoopThread() || isMadeOnLoop }
}

/// Whether the calling thread is one of SwiftNIO's.
private func isLoopThread() -> Bool { MultiThreadedEventLoopGroup.currentEventLoop != nil }

/// A process whose turns run on a queue of their own.
distributed actor Pinned: HubProcess {
    nonisolated var unownedExecutor: UnownedSerialExecutor { OwnQueue.shared.asUnownedSerialExecutor() }
    init(_: NoArguments, actorSystem: HubActorSystem) { self.actorSystem = actorSystem }
    distributed func isOnOwnQueue() -> Bool { OwnQueue.shared.isCurrent }
}

private final class OwnQueue: SerialExecutor {
    static let shared = OwnQueue()
    private static let key = DispatchSpecificKey<Bool>()
    private let queue = DispatchQueue(label: "pinned")

    private init() { queue.setSpecific(key: Self.key, value: true) }

    var isCurrent: Bool { DispatchQueue.getSpecific(key: Self.key) == true }

    func enqueue(_ job: consuming ExecutorJob) {
        let job = UnownedJob(job)
        queue.async { job.runSynchronously(on: self.asUnownedSerialExecutor()) }
    }
}

@Suite("Threads of turns", .live)
struct TurnThreadTests {
    /// Two connected nodes, the far one with two processes.
    private func run(
        _ body: @Sendable @escaping (_ near: Hub, _ far: Hub) async throws -> Void
    ) async throws {
        let a = testNode("near")
        let b = Node(name: "far", cluster: testCluster, callDeadline: timeout, logger: quietLogger())
        let near = try Hub("h", on: a) { $0.processes = [Lodger.self, Pinned.self] }
        let far = try Hub("h", on: b) { $0.processes = [Lodger.self, Pinned.self] }
        try await running(a, b) {
            try a.connect(to: await b.whenListening())
            near.learn("r", kind: Lodger.kind, at: try await far.place(Lodger.self, id: "r", .init()))
            near.learn("p", kind: Pinned.kind, at: try await far.place(Pinned.self, id: "p", .init()))
            try await body(near, far)
        }
    }

    @Test("remote calls never run on an event loop, however short their turns are", .needs(.fullRun))
    func noLoop() async throws {
        try await run { near, _ in
            let lodger = try near.process("r", as: Lodger.self)
            for _ in 0..<200 { #expect(try await !lodger.isOnLoop()) }
        }
    }

    @Test("no initializer runs on an event loop, whichever node asks for the child", .needs(.fullRun))
    func initializers() async throws {
        try await Cluster.run(2, configure: { $0.processes = [Lodger.self] }) { cluster in
            for number in 0..<100 {
                let lodger = try await cluster.hubs[number % 2].start(Lodger.self, id: ChildID("\(number)"))
                #expect(try await !lodger.isOnLoop())
            }
        }
    }

    @Test("a process with an executor of its own keeps it, also for calls of other nodes", .needs(.fullRun))
    func pinned() async throws {
        try await run { near, far in
            for hub in [near, far] {
                let pinned = try hub.process("p", as: Pinned.self)
                #expect(try await pinned.isOnOwnQueue())
            }
        }
    }

    @Test("a process that blocks its thread does not delay calls to others on the same connection", .needs(.fullRun))
    func blocked() async throws {
        try await run { near, far in
            let instance = try #require(far.node.calls.table.instance(ProcessID(hub: "h", child: "p")))
            let actor = try #require(instance.actor as? Pinned)
            let (held, release) = (Latch(), DispatchSemaphore(value: 0))
            let holder = Task.detached {
                await actor.whenLocal { _ in
                    held.open()
                    release.wait()
                }
            }
            await held.wait()
            defer { release.signal() }
            let pinned = try near.process("p", as: Pinned.self)
            let waiting = Task { try await pinned.isOnOwnQueue() }
            // Behind the first.
            try await eventually { instance.isBusy }
            let lodger = try near.process("r", as: Lodger.self)
            #expect(try await !lodger.isOnLoop())
            release.signal()
            await holder.value
            #expect(try await waiting.value)
        }
    }
}
