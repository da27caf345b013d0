// SPDX-License-Identifier: Apache-2.0

internal import HubCore
internal import HubWire
internal import Logging
internal import Synchronization

// Resolves duplicate instances of a process: the loser hands over its state, and the survivor merges it.

extension Instances {
    /// Hands over the losing duplicate's state, if its kind merges states.
    func leaveState(of instance: Instance) async {
        guard let handover = instance.kind.handover, instance.isQuiet else { return }
        // A state with copies reaches the survivor through its fence.
        if instance.copies?.hasState == true, instance.owner.copies?.hasEarlierReleases != true { return }
        let (actor, codec) = (instance.actor, calls.stateCodec)
        let epoch = instance.epoch
        let gate = GateCopy(epoch: epoch, version: instance.gate.withLock { $0.version }, since: epoch)
        instance.info.record?.state.withLock { $0.writer.forgetJournal() }
        let result = await inTime(.merging, of: instance) { () -> HandedState? in
            let state = try await handover.take(actor, codec).taken(with: gate)
            return try handover.merges(state, codec) ? state : nil
        }
        switch result {
        case .success(nil): return
        case .success(var left?) where left.byteCount <= Limits.stateBytes:
            left.isRival = true
            instance.owner.report(.sealed(instance.activation, left))
        case .success(let left?): warn(instance, "its state of \(left.byteCount) bytes exceeds the handover limit")
        case .failure(let error): warn(instance, Self.text(of: error))
        }
    }

    /// Merges the loser's state into the surviving instance. Has a time limit and always reports completion.
    func merge(_ order: HandoverOrder, for owner: InstanceOwner) {
        guard let instance = calls.table.instance(owner.process(order.instance.child)) else {
            return owner.report(.took(order.instance))
        }
        let sealing = instance.beginSealing()
        Task.detached {
            do throws(SealFault) {
                try await self.merge(order.state, into: instance, sealing)
                instance.copies?.altered()
            } catch {
                self.warn(instance, "\(error)")
            }
            if instance.isSealed(by: sealing) { self.unseal(instance) }
            owner.report(.took(order.instance))
        }
    }

    private func merge(
        _ theirs: HandedState, into instance: Instance, _ sealing: Instance.Sealing
    ) async throws(SealFault) {
        instance.info.record?.state.withLock { $0.writer.forgetJournal() }
        let mine = try await state(of: instance, sealing, Limits.retention)
        guard let handover = instance.kind.handover else { return }
        let (actor, codec) = (instance.actor, calls.stateCodec)
        let merged = await inTime(.merging, of: instance) {
            if let state = try handover.resolve(mine, [theirs], codec) { try await handover.give(state, actor, codec) }
        }
        guard case .failure(let error) = merged else { return }
        // Roll back, so that no partially merged state remains.
        _ = await give(mine, to: instance)
        throw .noState(Self.text(of: error))
    }

    private func warn(_ instance: Instance, _ why: String) {
        logger.error(
            "could not merge two instances of a process: the state of one is lost",
            metadata: ["process": "\(Escaped("\(instance.id)"))", "error": "\(Escaped(why))"])
    }
}
