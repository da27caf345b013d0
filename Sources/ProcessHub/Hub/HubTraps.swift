// SPDX-License-Identifier: Apache-2.0

internal import CSwiftRuntime
internal import Foundation
internal import HubCore
internal import HubStores
internal import HubWire
internal import Logging
internal import Synchronization

/// Performs a hub's decisions about traps. It logs them, tells the hooks, and enforces the *penalties* that keep the
/// code from running again. It also keeps the list of traps in the store, so that the penalties survive a restart.
final class HubTraps: Sendable {
    private let hub: HubID
    private let instances: Instances
    private let storage: HubStorage?
    private let hooks: HookDispatcher
    private let logger: Logger
    private let reading = Mutex<Task<Void, Never>?>(nil)
    private let quarantines = Mutex<[NodeName: Penalties]>([:])
    /// Lookups check this first, to avoid the lock.
    private let hasQuarantines = Atomic(false)
    private let isRead = Latch()
    /// Opens when the last change is in the store.
    private let written = Mutex<Latch?>(nil)

    init(of hub: HubID, _ instances: Instances, _ storage: HubStorage?, _ hooks: HookDispatcher, _ logger: Logger) {
        self.hub = hub
        self.instances = instances
        self.storage = storage
        self.hooks = hooks
        self.logger = logger
    }

    func perform(_ note: TrapNote) {
        switch note {
        case .recorded(let traps): write(traps)
        case .penaltiesChanged(let penalties): instances.enforce(penalties, of: hub)
        case .trapped(let trap):
            instances.calls.meters.count(.trap)
            if trap.stamp.incarnation != instances.calls.incarnation {
                logger.warning("a process trapped and ended its node", metadata: Self.metadata(of: trap))
            }
            hooks.tell(.processTrapped, ProcessTrap(trap))
        case .quarantined(let penalty):
            let pause: Logger.Metadata = penalty.pause.map { ["pause": "\($0)"] } ?? [:]
            logger.error(
                penalty.cause == .kind ? "a kind is quarantined after traps" : "a process is quarantined after traps",
                metadata: Self.metadata(of: penalty.last).merging(pause) { first, _ in first })
            hooks.tell(.quarantineBegan, Quarantine(penalty))
        case .quarantineEnded(let kind):
            logger.notice("the quarantine of a kind has ended", metadata: ["kind": "\(Escaped(kind.rawValue))"])
        case .quarantinesChanged(let all):
            quarantines.withLock { $0 = all }
            hasQuarantines.store(!all.isEmpty, ordering: .relaxed)
        }
    }

    /// The quarantines that apply on each member. Members without one are left out.
    var quarantinesOfMembers: [NodeName: Penalties] {
        hasQuarantines.load(ordering: .relaxed) ? quarantines.withLock { $0 } : [:]
    }

    private static func metadata(of trap: Trap) -> Logger.Metadata {
        [
            "child": "\(Escaped(trap.child.rawValue))", "kind": "\(Escaped(trap.kind.rawValue))",
            "method": "\(Escaped(trap.site.name))", "on": "\(trap.node)",
        ]
    }

    /// Stops reading and lifts the penalties, because the hub ends on this node.
    func end() {
        reading.withLock { $0 }?.cancelElsewhere()
        isRead.open()
        instances.calls.penalties.replace(with: Penalties(), of: hub)
    }

    // MARK: The store

    /// Begins to read the stored traps, once. It retries until the store answers.
    func read(_ post: @escaping @Sendable (HubEvent) -> Void) {
        guard let storage else { return isRead.open() }
        reading.withLock { reading in
            guard reading == nil, !isRead.isOpen else { return }
            // The task ends when the store responds or the hub ends.
            reading = Task.detached {
                while !Task.isCancelled, await !self.read(from: storage, post) {
                    try? await Task.sleep(for: Limits.trapRound)
                }
                self.isRead.open()
            }
        }
    }

    /// Waits a limited time for the stored traps. A shared store that is down must not keep the node from joining, and
    /// the members know the traps too.
    func untilRead() async { _ = await isRead.wait(atMost: Limits.storeBeforeJoining) }

    func untilWritten() async { _ = await written.withLock { $0 }?.wait(atMost: Limits.exitGrace) }

    private func read(from storage: HubStorage, _ post: (HubEvent) -> Void) async -> Bool {
        guard let records = try? await storage.reader.read([storage.key(.hub(StoredForm.trapLedger))]) else {
            return false
        }
        for record in records {
            // New writes must get higher versions, even if the clock was set back.
            if let epoch = Epoch(bytes: record.version) { _ = instances.calls.observe(epoch) }
            do {
                post(.traps(.recalled(try StoredForm.traps(from: record.value))))
            } catch {
                storage.unreadable(record.key, error)
            }
        }
        return true
    }

    private func write(_ traps: [Trap]) {
        guard let storage else { return }
        let isWritten = Latch()
        written.withLock { $0 = isWritten }
        storage.write(.hub(StoredForm.trapLedger), instances.calls.mintEpoch().bytes) {
            () throws(WireFault) in try StoredForm.bytes(of: traps)
        }
        storage.afterWrites(of: [StoredForm.trapLedger]) { _ in isWritten.open() }
    }
}

extension Release {
    /// The release of the running executable, identified by its build id, or else by its size.
    static let current: Release = {
        let id = hub_build_id()
        guard id == 0, let path = Bundle.main.executablePath else { return Release(id) }
        return Release((try? FileManager.default.attributesOfItem(atPath: path))?[.size] as? UInt64 ?? 0)
    }()
}
