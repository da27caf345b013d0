// SPDX-License-Identifier: Apache-2.0

internal import HubCore

/// Checks that an acknowledged start is not forgotten (S8), and that a stopped process does not run again (S9). A stop
/// leaves a tombstone in the registry, which is discarded once it is older than the registry's horizon.
///
/// For each operation the checker records the *holders*: the hubs whose registries had the entry when the caller was
/// answered. A child is checked only if nothing else can have changed it. An unanswered operation may still take effect
/// within ``longestInFlight``. The S numbers name rules in `PROMISES.md`. `world.isCalm` means that all nodes have had time
/// to agree since the last fault, and `isOvertaken` that a start may have been dropped as older than a horizon.
struct DesiredChecker {
    private var entries: [HubChild: Entry] = [:]
    /// Starts whose rollback was reported in time.
    private(set) var undone: Set<RequestID> = []

    struct Entry {
        /// An acknowledged start, and who held it.
        var running: Certain?
        /// An acknowledged stop, and who held it.
        var stopped: Certain?
        /// Until when a start, stop or change with an unknown outcome may take effect.
        var looseStart: Time = 0
        var looseStop: Time = 0
        var looseChange: Time = 0
        var startAsked: Time = -1
        var stopAsked: Time = -1
        var changeAsked: Time = -1
        /// The time of the last request or answer.
        var touched: Time = 0
        var pending = 0
    }

    /// An acknowledged registry entry, and the boots of the hubs that held it.
    struct Certain {
        var version: DesiredChild.Version
        var bootNumbers: [Int]

    }

    /// How long a request may stay in flight.
    static let longestInFlight: Time = .seconds(40)

    subscript(key: HubChild) -> Entry? { entries[key] }

    // MARK: - Asked

    mutating func asked(_ work: inout AskedWork, of hub: HostedHub) {
        work.isAlone = true
        for child in work.children {
            var entry = entries[HubChild(hub: hub.id, child: child)] ?? Entry()
            if entry.pending > 0 { work.isAlone = false }
            entry.pending += 1
            entry.touched = hub.world.now
            switch work.sort {
            case .start:
                entry.stopped = nil
                entry.startAsked = hub.world.now
            case .stop:
                entry.running = nil
                entry.stopAsked = hub.world.now
            case .change, .move, .restart:
                entry.changeAsked = hub.world.now
            }
            entries[HubChild(hub: hub.id, child: child)] = entry
        }
    }

    /// Whether no other operation can have affected the child since this one.
    func isUntouched(_ child: ChildID, by work: AskedWork, _ hub: HostedHub) -> Bool {
        guard let entry = entries[HubChild(hub: hub.id, child: child)] else { return true }
        let loose =
            switch work.sort {
            case .start: entry.looseStop
            case .stop: entry.looseStart
            case .change, .move, .restart: max(entry.looseStart, entry.looseStop)
            }
        var last = max(entry.startAsked, entry.stopAsked)
        if work.sort.isChange { last = max(last, entry.changeAsked) }
        return entry.pending == 1 && last <= work.askedAt && loose < work.askedAt
    }

    // MARK: - Answered

    mutating func answered(_ answer: ChildAnswer, _ work: AskedWork, _ hub: HostedHub, _ registries: [HubRegistry]) {
        let key = HubChild(hub: hub.id, child: answer.child)
        let isUntouched = work.isAlone && isUntouched(answer.child, by: work, hub)
        guard var entry = entries[key] else { return }
        entry.touched = hub.world.now
        let now = hub.world.now
        // A change gives the entry a newer stamp, which other nodes may not have.
        let isUnchanged = entry.changeAsked <= work.askedAt && entry.looseChange < work.askedAt
        switch answer.outcome {
        // A speculative start only asks where the child runs, and no user sees its answer.
        case .started where work.isSpeculative: break
        case .started where work.sort == .restart: break  // It changes no entry.
        case .started(_, holders: 0):
            if !hub.mayBeUnregistered(answer.child) { hub.complain(.holders, "\(answer.child) has no holder (S8)") }
        case .started(_, let holders):
            guard let held = Holding(of: answer.child, by: hub, registries) else { break }
            guard held.isPermanent else {
                // This start supersedes an earlier one that its owner had not seen, and may end by itself.
                if let running = entry.running, held.isRunning || isUntouched, held.version > running.version {
                    entry.running = nil
                }
                break
            }
            guard isUntouched else { break }
            // If another node kept the child, the holders refer to its entry, not this node's earlier one.
            let isKept = work.keeps && held.count < holders && held.keptBy >= holders
            if isUnchanged, !isKept { held.check(holders, hub, answer) }
            // With short-lived tombstones, a horizon may cover an entry that some nodes have not received.
            let isSafe = !hub.world.forgetsSoon || held.bootNumbers.count == registries.count(where: \.isLiving)
            if held.isHighest, isSafe { entry.running = Certain(version: held.version, bootNumbers: held.bootNumbers) }
        case .stopped(_, holders: 0): break  // Only its host knew it.
        case .stopped(_, let holders):
            guard isUntouched, let held = Holding(of: answer.child, by: hub, registries), !held.isRunning else { break }
            held.check(holders, hub, answer)
            guard held.isHighest else { break }
            entry.stopped = Certain(version: held.version, bootNumbers: held.bootNumbers)
            checkStopped(answer.child, hub)
        case .changed(let holders):
            guard isUntouched, let held = Holding(of: answer.child, by: hub, registries), held.isPermanent else {
                break
            }
            if isUnchanged { held.check(holders, hub, answer) }
        case .failed(.deadlinePassed), .failed(.inDoubt), .failed(.leaving), .failed(.rolledBack),
            .failed(.startFailed(.deferredMove, _)):
            loosen(&entry, work, until: now + Self.longestInFlight)
            fall(&entry, work, hub)
        case .failed(.startFailed): fall(&entry, work, hub)
        case .failed: break
        }
        entries[key] = entry
    }

    /// Records that an operation with an unknown outcome may still take effect until `time`.
    private func loosen(_ entry: inout Entry, _ work: AskedWork, until time: Time) {
        switch work.sort {
        case .start: entry.looseStart = time
        case .stop: entry.looseStop = time
        case .change, .move, .restart: entry.looseChange = time
        }
    }

    /// Stops expecting a child to run after a start has failed. While views differ, the deciding node may not have seen
    /// an earlier start, and the failure then cancels both.
    private func fall(_ entry: inout Entry, _ work: AskedWork, _ hub: HostedHub) {
        guard case .start = work.sort, !hub.world.isCalm || entry.looseStart >= work.askedAt else { return }
        entry.running = nil
        entry.looseStop = hub.world.now + Self.longestInFlight
    }

    mutating func finished(_ work: AskedWork, isRolledBack: Bool, _ hub: HostedHub) {
        if isRolledBack, hub.world.now < work.askedAt + work.deadline { undone.insert(work.key) }
        release(work, hub, isLoose: false)
    }

    /// The caller's process ended, so the outcome is unknown.
    mutating func forgotten(_ work: AskedWork, _ hub: HostedHub) { release(work, hub, isLoose: true) }

    /// Marks an operation as no longer pending. `isLoose` means that its outcome is unknown.
    private mutating func release(_ work: AskedWork, _ hub: HostedHub, isLoose: Bool) {
        for child in work.children {
            let key = HubChild(hub: hub.id, child: child)
            guard var entry = entries[key] else { continue }
            entry.pending -= 1
            entry.touched = hub.world.now
            if isLoose {
                loosen(&entry, work, until: hub.world.now + Self.longestInFlight)
                fall(&entry, work, hub)
            }
            entries[key] = entry
        }
    }

    /// A sleeping child is not desired, although it was started and never stopped.
    mutating func slept(_ child: ChildID, on hub: HostedHub) {
        let key = HubChild(hub: hub.id, child: child)
        entries[key]?.running = nil
        entries[key]?.looseStop = hub.world.now + Self.longestInFlight
        entries[key]?.touched = hub.world.now
    }

    // MARK: - S9

    /// A hub that restores stored entries becomes a holder of their tombstones.
    mutating func recalled(_ kept: DesiredRecords, by hub: HostedHub) {
        for desiredEntry in kept.desiredEntries where !desiredEntry.isRunning {
            let key = HubChild(hub: hub.id, child: desiredEntry.id)
            guard let stopped = entries[key]?.stopped, desiredEntry.version >= stopped.version else { continue }
            entries[key]?.stopped?.bootNumbers.append(hub.bootNumber)
        }
    }

    /// Checks that no holder of an acknowledged stop's tombstone activates the child.
    func ordered(_ instance: InstanceID, on hub: HostedHub) {
        guard let stopped = entries[HubChild(hub: hub.id, child: instance.child)]?.stopped,
            stopped.bootNumbers.contains(hub.bootNumber)
        else { return }
        hub.complain(.resurrection, "\(instance.child) was stopped, and is activated again (S9)")
    }

    /// Without faults, an acknowledged stop leaves no instance, not even a terminating one.
    private func checkStopped(_ child: ChildID, _ hub: HostedHub) {
        guard hub.world.isCalm else { return }
        for other in hub.world.hubs(of: hub.id) {
            guard other.places.keys.contains(where: { $0.child == child }) else { continue }
            hub.complain(
                .resurrection, "\(child) is said to be stopped and runs on \(other.name) (S9)")
        }
    }
}

struct HubRegistry {
    var bootNumber: Int
    var isLiving: Bool
    var members: Int
    let holder: any MachineHolder
}

/// Gives access to a hub's machine without copying it.
protocol MachineHolder: AnyObject {
    func inspect<R>(_ body: (inout HubMachine) -> R) -> R
}

final class HubRemains: MachineHolder {
    private var machine: HubMachine

    init(_ machine: HubMachine) { self.machine = machine }

    func inspect<R>(_ body: (inout HubMachine) -> R) -> R { body(&machine) }
}

/// The holders of an entry that was acknowledged to a caller.
private struct Holding {
    var version: DesiredChild.Version
    var isRunning: Bool
    /// It ends neither by itself nor with a parent.
    var isPermanent: Bool
    var bootNumbers: [Int] = []
    /// Includes holders that ended recently.
    var count = 0
    /// Hubs that also desire the child, under any stamp.
    var keptBy = 0
    /// Whether no live hub has a later entry, which clock skew can cause.
    var isHighest = true
    var smallestView = Int.max

    init?(of child: ChildID, by hub: HostedHub, _ registries: [HubRegistry]) {
        guard let own = hub.inspect({ KnownDesired(child, $0.registry) }) else { return nil }
        version = own.version
        isRunning = own.isRunning
        isPermanent =
            isRunning && own.restart == .permanent && own.behaviour != .exit && !hub.world.trees.hasParent(child)
        for known in registries {
            if known.isLiving { smallestView = min(smallestView, known.members) }
            let (desiredEntry, horizon) = known.holder.inspect {
                (KnownDesired(child, $0.registry), $0.registry.horizon)
            }
            // A collected tombstone is held by the horizon that covers it.
            guard desiredEntry != nil || (!isRunning && horizon >= version.since) else { continue }
            var held = desiredEntry?.version ?? version
            // Two owners may have decided the same operation in turn. Their entries are equivalent.
            if let desiredEntry, desiredEntry.isRunning == isRunning, desiredEntry.operationID == own.operationID {
                held = max(held, version)
            }
            if held >= version { count += 1 }
            if held >= version || (isRunning && desiredEntry?.isRunning ?? false) { keptBy += 1 }
            if held >= version, known.isLiving { bootNumbers.append(known.bootNumber) }
            if held > version, known.isLiving { isHighest = false }
        }
    }

    /// S8: the entry has as many holders as reported, and at least a majority or the gossip fanout.
    func check(_ holders: Int, _ hub: HostedHub, _ answer: ChildAnswer) {
        if isRunning, hub.world.isOvertaken(answer.child, on: hub) { return }
        // A node that dropped the start because a horizon passed it needs no tombstone.
        if !isRunning, hub.world.isDroppedAnywhere(answer.child, hub.id) { return }
        if holders > count {
            hub.complain(.holders, "\(answer.child): said to be held by \(holders), and \(count) do (S8)")
        }
        let fanout = (hub.world.plan.conditions.hubs.setup.synchronization as? Gossip).map { max(2, $0.fanout) }
        if count < min(smallestView / 2 + 1, fanout ?? .max) {
            hub.complain(.holders, "\(answer.child): held by \(count) of at least \(smallestView) (S8)")
        }
    }
}

private struct KnownDesired {
    let version: DesiredChild.Version
    let operationID: RequestID
    let isRunning: Bool
    let restart: RestartPolicy
    let behaviour: Behaviour?

    init?(_ child: ChildID, _ registry: borrowing Registry) {
        guard let slot = registry.peek(child), let desired = registry.desired(of: slot) else { return nil }
        version = registry.version(of: slot)
        operationID = registry.operationID(of: slot)
        isRunning = desired == .running
        restart = registry.restart(of: slot)
        behaviour = registry.kind(of: slot).map(Behaviour.init)
    }
}
