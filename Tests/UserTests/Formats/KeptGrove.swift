// SPDX-License-Identifier: Apache-2.0

import Distributed
import ProcessHub

// The kinds that are new in the kept stores of format 9. Those name these types, so none may change.

/// A parent or a child in a tree of processes.
distributed actor KeptBranch: Handover {
    static var kind: ProcessKind { "branch" }
    private var leaves = 0

    init(_: NoArguments, actorSystem: HubActorSystem) { self.actorSystem = actorSystem }

    @discardableResult
    distributed func grow(by count: Int) -> Int {
        leaves += count
        return leaves
    }

    func prepareHandoverState() -> Int { leaves }
    func alterHandoverState(_ received: Int) { leaves = received }
}

/// Has a watch, and an activity that has made progress after two failures.
distributed actor KeptWarden: Entity {
    struct Survey: Activity {
        static var retry: ActivityRetry { .attempts(4, backOff: .milliseconds(1) ... .milliseconds(1)) }
        struct Rain: Error {}

        /// The fourth attempt lasts until its node ends. With its progress forgotten, it would have been the last.
        func run(_ context: ActivityContext) async throws -> Int {
            if context.attempt == 3 { try context.checkpoint(7) }
            if context.attempt == 4 { try await Task.sleep(for: .seconds(3_600)) }
            guard context.attempt > 4 else { throw Rain() }
            return try context.lastCheckpoint(as: Int.self) ?? 0
        }
    }

    static var kind: ProcessKind { "warden" }
    var state: [String] = []

    distributed func read() -> [String] { state }
    distributed func look(after branch: KeptBranch) async throws { try await watch(branch) { try await $0.lost($1) } }
    distributed func lost(_ end: ProcessEnd) { state.append("\(end.reason)") }
    distributed func survey() async throws { try await perform(Survey()) { try await $0.surveyed($1) } }

    distributed func surveyed(_ answer: SendAnswer<Int>) {
        if case .value(let count) = answer { state.append("\(count)") } else { state.append("given up") }
    }
}
