// SPDX-License-Identifier: Apache-2.0

internal import HubCore
internal import HubWire

// Simulates callers that stop processes, and the work of a stopping instance. The instance saves a last state that
// records the stop. It then hands the undelivered messages of its outbox to its outbox drainer.
//
// `rows` is the registry as this node sees it.

extension HostedHub {
    func requestStopOrMove(_ deadline: Duration) {
        guard chance.below(3) > 0 else {
            let child = chance.pick(StopChecker.selfStopping + StopChecker.stoppedFromOutside)
            let target = nodeName(at: chance.index(below: world.plan.nodes))
            return move(chance.pick([child, child.drainer]), to: target, deadline: deadline)
        }
        requestStop(of: chance.pick(StopChecker.stoppedFromOutside))
    }

    /// Stops a process from outside, unless it neither runs nor can be asleep.
    func requestStop(of child: ChildID) {
        if rows[child] != nil || world.plan.conditions.hubs.idle != nil { requestStop(of: child, leavesKeys: false) }
    }

    func requestStop(of child: ChildID, leavesKeys: Bool, then goOn: ((HostedHub, ChildOutcome) -> Void)? = nil) {
        var options = StopOptions(deadline: .nanoseconds(HubConditions.longestDeadline))
        options.leavesKeys = leavesKeys
        stop([child], options)
        operations[lastOperation]?.goOn = goOn
        guard let key = operations[lastOperation]?.key else { return }
        let stored = storedProcess(child)
        world.stops.asked(key, toStop: child, stored: stored, at: world.now)
    }

    /// Returns the last state of instance `number`, marked as stopped, or at times a simulated failure. With
    /// `leavesKeys`, its idempotency keys go to the drainer too.
    func takeStoppedState(of number: UInt64, leavesKeys: Bool) -> Result<HandedState, SealFault> {
        guard let instance = instances[number] else { return .failure(.busy) }
        world.coverage.reach(.systemState(instance.start.isStopped ? .stateOnlyStop : .savedStop))
        // The process hangs, or cannot give its state.
        if !instance.start.isStopped, world.liveness == nil, chance.below(8) == 0 {
            return .failure(.noState("it threw"))
        }
        let keys = KeysForDrainer(isAsked: leavesKeys, hasTransactions: copying.allowsTransactions)
        change(schedulerOf: number) { $0.freeze(for: drainer(of: instance.id.child), leaving: keys) }
        let state = instance.start.isStopped ? instance.start.state : instances[number]?.snapshot(at: now)
        return Result { () throws(SealFault) in
            guard let state else { throw .busy }
            return try state.withStopEntry(leaving: keys)
        }
    }

    func passOnPendingMessages(of number: UInt64, as work: WorkID) {
        guard let (drainer, handoffs) = change(schedulerOf: number, { $0.takeHandoffs(at: wall) }) ?? nil else {
            return post(.done(work), to: number)
        }
        deliver(handoffs, to: drainer.receiver.child, of: number, as: work)
    }

    /// Sends the first of the handoffs, which carry the pending messages, to the drainer. The others follow one by one,
    /// and `work` is then reported as done.
    func deliver(_ handoffs: [SavedCall], to drainer: ChildID, of number: UInt64, as work: WorkID) {
        guard let handoff = handoffs.first else { return post(.done(work), to: number) }
        let purpose = OncePurpose.handoff(before: Array(handoffs.dropFirst()), drainer, of: number, work)
        call(drainer, pack(handoff, for: drainer), for: purpose, mayStart: true)
    }
}
