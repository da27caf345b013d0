// SPDX-License-Identifier: Apache-2.0

internal import Distributed
internal import ProcessHub

/// A replicated counter for the network partition test in `SplitNodeCommand`. It logs its lifecycle. Each instance
/// counts in its own slot, so copies that diverged during a partition merge without loss.
distributed actor SplitCounter: Replicated {
    struct Count: Codable, Sendable {
        var hub: String
        var child: String
        var slots: [Int: Int] = [:]
    }

    private let slot = Int.random(in: 0..<1 << 48)
    private lazy var count = Count(hub: id.hub.rawValue, child: id.child.rawValue)

    init(_: NoArguments, actorSystem: HubActorSystem) { self.actorSystem = actorSystem }

    distributed func increment() -> [Int: Int] {
        count.slots[slot, default: 0] += 1
        return count.slots
    }

    func run() async throws {
        say("works", "yes")
        defer { say("works", "no") }
        while true { try await Task.sleep(for: .seconds(3_600)) }
    }

    func roleChanged(to role: Role) { say("role", "\(role)") }
    func terminate(_ reason: TerminationReason) { say("role", "ended") }

    static var replication: CopyPace { .synchronous }
    func prepareHandoverState() -> Count { count }
    func alterHandoverState(_ received: Count) { count = received }

    static func resolveConflict(mine: Held<Count>, theirs: Held<Count>) -> Count {
        var count = mine.state
        count.slots.merge(theirs.state.slots, uniquingKeysWith: max)
        // The hub also tries the merge out, with the same instance on both sides. Do not report that.
        if mine.epoch != theirs.epoch { SplitNodeCommand.say(count.hub, count.child, "merged", "yes") }
        return count
    }

    private func say(_ fact: String, _ value: String) {
        SplitNodeCommand.say(count.hub, count.child, fact, value, instance: slot)
    }
}
