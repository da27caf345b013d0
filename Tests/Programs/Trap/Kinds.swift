// SPDX-License-Identifier: Apache-2.0

internal import Distributed
internal import Foundation
internal import ProcessHub

/// A healthy process.
distributed actor Account: Replicated {
    private var sum = 0

    init(_: NoArguments, actorSystem: HubActorSystem) { self.actorSystem = actorSystem }

    static var replication: CopyPace { .synchronous }
    static var saving: CopyPace { .synchronous }
    static var reads: Set<MethodName> { ["total()"] }
    static var ignoredWarnings: Set<KindWarning> { [.changingRead] }

    distributed func add() { sum += 1 }
    distributed func total() -> Int { sum }
    distributed func relay(to other: Faulty) async throws { try await other.work() }
    distributed func swallow(_ text: String, for time: Duration) async throws { try await Task.sleep(for: time) }
    distributed func block(for seconds: Double) { Thread.sleep(forTimeInterval: seconds) }

    /// Calls the next account of a ring after a pause, in which that one begins to do the same.
    ///
    /// - Returns: the error of that call.
    distributed func pay(_ next: Account, after pause: Duration) async throws -> String? {
        try await Task.sleep(for: pause)
        do { try await next.add() } catch { return "\(error)" }
        return nil
    }

    func prepareHandoverState() -> Int { sum }
    func alterHandoverState(_ received: Int) { sum = received }
}

/// A process that traps wherever the bug is.
distributed actor Faulty: Replicated {
    private var sum = 0

    init(_: NoArguments, actorSystem: HubActorSystem) {
        self.actorSystem = actorSystem
        Bug.strike("init")
    }

    static var replication: CopyPace { .synchronous }
    static var saving: CopyPace { .synchronous }
    static var idempotent: Set<MethodName> { ["work()"] }
    static var reads: Set<MethodName> { ["total()"] }
    static var ignoredWarnings: Set<KindWarning> { [.changingRead] }

    distributed func add() { sum += 1 }
    distributed func total() -> Int { sum }

    distributed func work() {
        Bug.strike("method")
        for crash in Crash.allCases where Bug.isAt(crash.rawValue) { crash.happen() }
        if Bug.isAt("task") { Task { Bug.strike("task") } }
        if Bug.isAt("detached") { Task.detached { Bug.strike("detached") } }
    }

    func run() async throws {
        while true {
            Bug.strike("run")
            try await Task.sleep(for: .milliseconds(200))
        }
    }

    func prepareHandoverState() -> Int {
        Bug.strike("prepare")
        return sum
    }

    func alterHandoverState(_ received: Int) {
        Bug.strike("alter")
        sum = received
    }

    func terminate(_ reason: TerminationReason) { Bug.strike("terminate") }
}

/// Calls `f-0` from its body, for ever.
distributed actor Nag: HubProcess {
    init(_: NoArguments, actorSystem: HubActorSystem) { self.actorSystem = actorSystem }

    func run() async throws {
        while true {
            try? await context.hub.process("f-0", as: Faulty.self).work()
            try await Task.sleep(for: .milliseconds(100))
        }
    }
}

/// The bug is at a place while the folder `BUGS` has a file of that name, so that it outlives the program.
enum Bug {
    private static let folder = ProcessInfo.processInfo.environment["BUGS"]

    static func isAt(_ place: String) -> Bool { folder.map { access("\($0)/\(place)", F_OK) == 0 } ?? false }

    static func strike(_ place: String) { precondition(!isAt(place), "the bug in \(place)") }
}
