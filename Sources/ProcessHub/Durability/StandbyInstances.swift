// SPDX-License-Identifier: Apache-2.0

internal import HubCore
internal import Logging
internal import Synchronization

/// Runs the standbys that a ``DurabilityMachine`` orders. It starts them, gives them replicated states, stops them, and
/// reports each result to the machine.
final class StandbyInstances: Sendable {
    private struct State {
        var child: (@Sendable (ChildID) -> Child?)?
        var owner: InstanceOwner?
        var isOver = false
    }

    private let hub: HubID
    private let settings: DurabilitySettings
    private let driver: Driver<DurabilityMachine>
    private let instances: Instances
    private let systemStates: any SystemStateDelegate
    private let log: DurabilityLog
    private let state = Mutex(State())

    private var calls: CallDriver { instances.calls }

    init(
        _ hub: HubID, _ settings: DurabilitySettings, _ driver: Driver<DurabilityMachine>, _ instances: Instances,
        _ systemStates: any SystemStateDelegate, _ log: DurabilityLog
    ) {
        self.hub = hub
        self.settings = settings
        self.driver = driver
        self.instances = instances
        self.systemStates = systemStates
        self.log = log
    }

    func bind(_ child: @escaping @Sendable (ChildID) -> Child?) { state.withLock { $0.child = child } }

    func isReady(_ child: ChildID) -> Bool { driver.inspect { $0.hasStandby(of: child) } }

    var signal: RoleSignal? { settings.hasReplicas ? settings.redundancy.signal : nil }

    func quorumChanged(_ hasQuorum: Bool) {
        guard let owner = state.withLock({ $0.owner }) else { return }
        for instance in instances.all where instance.owner === owner { instance.post(.quorumOfStandby(hasQuorum)) }
    }

    /// What the standbys' instances report to. It is created on first use.
    private var owner: InstanceOwner {
        state.withLock { state in
            if let owner = state.owner { return owner }
            let owner = InstanceOwner(
                hub: hub.ofCopies, shownAs: hub, kinds: Set(settings.kinds.keys), of: calls.kinds,
                systemStates: systemStates,
                signal: signal,
                held: { [driver] child in driver.inspect { $0.replica(of: child) }.map { ($0.copy.turns, $0.since) } },
                on: instances, report: { self.heard($0) })
            if !state.isOver { state.owner = owner }
            return owner
        }
    }

    /// Looks up the children's specifications, and posts them with a new epoch for each standby.
    func describe(_ children: [ChildID]) {
        guard let recorded = state.withLock({ $0.child }) else { return }
        // Use a task, because the lookup waits for the hub's machine, and the durability machine must not.
        Task.detached {
            let all = children.map { ChildDescription(id: $0, child: recorded($0), epoch: self.calls.mintEpoch()) }
            self.driver.post(.described(all))
        }
    }

    func start(_ orders: [StartOrder]) { instances.start(orders, for: owner) }

    private func heard(_ report: InstanceReport) {
        switch report {
        case .started(let standbys, _):
            guard state.withLock({ $0.isOver }) else {
                return driver.post(contentsOf: standbys.map { .standby($0, .made) })
            }
            for standby in standbys { stop(standby, .shutdown) }
        case .failed(let standby, let fault):
            log.fault("a standby instance could not be created", standby.child, "\(fault)")
            driver.post(.standby(standby, .failed(isMade: false)))
        case .ended(let standby, .failed): driver.post(.standby(standby, .failed(isMade: true)))
        case .ended(let standby, _), .slept(let standby): driver.post(.standby(standby, .ended))
        default: break
        }
    }

    /// Applies a replicated state to a standby, and reports when that has ended.
    func give(_ state: HandedState, to standby: InstanceID) {
        // The task has a time limit.
        Task.detached {
            if let instance = self.instances.instance(standby, of: self.owner),
                let why = await self.instances.give(state, to: instance)
            {
                self.log.fault("an instance could not apply a replicated state", standby.child, why)
            }
            self.driver.post(.standby(standby, .took))
        }
    }

    /// Takes a standby out of service, so that a new instance can use its actor.
    func retire(_ standby: InstanceID) async -> Instance? {
        guard let instance = instances.instance(standby, of: owner) else { return nil }
        instance.post(.promoted)
        await instance.untilEnded()
        return instance
    }

    func stop(_ standby: InstanceID, _ cause: StopOrder.Cause) {
        let owner = owner
        let shutdown = instances.instance(standby, of: owner)?.shutdown ?? Limits.childShutdown
        instances.stop([StopOrder(instance: standby, shutdown: shutdown, cause: cause)], for: owner)
    }

    /// Stops all standbys when the hub ends. One that is still being created is stopped when it reports.
    func end() {
        let owner = state.withLock { state in
            state.isOver = true
            state.child = nil
            return state.owner.take()
        }
        guard let owner else { return }
        for instance in calls.table.instances() where instance.owner === owner { stop(instance.activation, .shutdown) }
    }
}
