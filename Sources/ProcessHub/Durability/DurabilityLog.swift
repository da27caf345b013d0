// SPDX-License-Identifier: Apache-2.0

internal import HubCore
internal import Logging

/// Turns the notes of a ``DurabilityMachine`` into log lines and metrics. They report, for example, a process that
/// continues without members that may have a newer state, or two states that have diverged.
final class DurabilityLog: Sendable {
    private let logger: Logger
    private let meters: Meters
    private let faults = LogRate()
    private let uncleanFailovers = LogRate()
    private let shortages = LogRate()

    init(_ logger: Logger, _ meters: Meters) {
        self.logger = logger
        self.meters = meters
    }

    func fault(_ text: Logger.Message, _ child: ChildID, _ why: String) {
        guard faults.admits(at: Clock.elapsed()) else { return }
        logger.error(text, metadata: ["child": "\(Escaped(child.rawValue))", "why": "\(Escaped(why))"])
    }

    func tell(_ note: DurabilityNote) {
        switch note {
        case .uncleanFailover(let child, let missing):
            meters.count(.uncleanFailover)
            guard uncleanFailovers.admits(at: Clock.elapsed()) else { return }
            logger.warning(
                "a process goes on without members that may have a newer state, or cannot save its copies",
                metadata: ["child": "\(Escaped(child.rawValue))", "missing": Self.list(missing)])
        case .waitsFor(let missing):
            logger.notice("former members have not returned yet", metadata: ["missing": Self.list(missing)])
        case .directoryWentBack:
            logger.warning(
                "the directory is older than the members remember it: it counts as a lost one until repaired")
        case .gaveUp(let missing):
            logger.warning(
                "gave up on members that may have the only copies of some states",
                metadata: ["missing": Self.list(missing)])
        case .merged(let child, let states):
            logger.warning(
                "the history of a process had forked, and its states were merged",
                metadata: ["child": "\(Escaped(child.rawValue))", "states": "\(states + 1)"])
        case .setAside(let entry):
            meters.count(.stateSetAside)
            logger.warning(
                "the history of a process had forked, and one state was set aside", metadata: Self.facts(entry))
        case .refusedStateDropped: meters.count(.refusedStateDropped)
        case .asideDropped(let entry):
            logger.error("too many states are set aside in memory: the oldest is lost", metadata: Self.facts(entry))
        case .tooFewNodes(let processes):
            guard shortages.admits(at: Clock.elapsed()) else { return }
            logger.notice(
                "too few nodes for all copies: more are created when nodes join",
                metadata: ["processes": "\(processes)"])
        case .unsavable(let child, let why, reverts: true):
            fault("a process cannot be saved, and returns to its last saved state", child, why)
        case .unsavable(let child, let why, reverts: false):
            fault("a process cannot be saved, and its latest changes are only in memory", child, why)
        case .storeDoubted, .storeWentBack: break
        case .repaired(let copied): logger.info("stored states are replicated", metadata: ["copied": "\(copied)"])
        case .repairFailed(let why):
            logger.warning("stored states could not be copied, retrying", metadata: ["why": "\(Escaped(why))"])
        }
    }

    private static func list(_ nodes: [NodeName]) -> Logger.MetadataValue {
        "\(nodes.map { Escaped($0.rawValue).description }.joined(separator: ", "))"
    }

    private static func facts(_ entry: AsideEntry) -> Logger.Metadata {
        ["child": "\(Escaped(entry.child.rawValue))", "state": "\(entry.id)", "turns": "\(entry.turns)"]
    }
}
