// SPDX-License-Identifier: Apache-2.0

internal import HubCore
internal import Synchronization

// Giving a new instance the state that its hub's `DurabilityMachine` has chosen.

/// What an instance starts from.
struct Recovered {
    /// A state to apply instead of the one that came with the start order, if any did.
    var copy: FoundCopy?
    /// The state that came with the start order must not be used.
    var dropsOwn = false
    /// The state holds every update that was acknowledged.
    var isUnbroken = false
    var fenced: Fenced?
    /// The local standby instance, if any.
    var standby: Instance?
    /// Why the process must not start.
    var fault: String?
}

extension Instances {
    /// Finds the state for an instance whose predecessor was lost, failed or went to sleep.
    ///
    /// - Parameter arguments: the child's arguments after the hooks.
    func recover(_ start: PendingStart, _ kind: KindPlan, arguments: [UInt8]) async -> Recovered {
        let order = start.order
        var recovered = Recovered()
        guard let copies = start.owner.copies, order.cause != .start || order.child.idle != nil, !order.isHidden
        else { return recovered }
        if copies.mayHaveState(kind) {
            switch await copies.recover(
                Activating(order.child, under: order.epoch, own: order.state))
            {
            case .run(let copy, let isUnbroken, let fenced):
                recovered = Recovered(
                    copy: copy, dropsOwn: true, isUnbroken: isUnbroken && order.state == nil, fenced: fenced)
            case .keepOwn(let fenced): recovered.fenced = fenced
            case .found: break
            case .retry(let epoch):
                start.owner.report(.outdated(start.activation, by: epoch))
                return Recovered(fault: Self.outranked)
            case .unreachable(let why): return Recovered(fault: why)
            }
        }
        var child = order.child
        child.arguments = arguments
        let isWanted = order.state == nil && (recovered.copy != nil || !copies.mayHaveState(kind))
        recovered.standby = await copies.promoteStandby(of: child, isWanted: isWanted)
        return recovered
    }

    private static let outranked = "its state was saved under a later epoch, by a node whose clock was ahead"

    /// Reveals the hidden instance of a move once it is known which state it goes on from.
    func catchUp(_ instance: Instance, _ activating: Activating, _ order: OpenOrder) async {
        var (fenced, failure): (Fenced?, String?)
        while let copies = instance.owner.copies, !instance.isEnding {
            switch await copies.recover(activating) {
            case .keepOwn(let result): fenced = result
            case .run(let copy?, _, let result):
                (fenced, failure) = (result, await give(copy.state, to: instance))
                if instance.isEnding { return }
                goOn(from: copy.state.gate, in: instance, under: order.epoch, isUnbroken: false)
                instance.info.update { $0.activation = .restored(version: copy.turns, age: copy.age) }
            case .run(nil, _, let result):
                fenced = result
                if activating.own != nil { failure = "it was stopped after the state that moved" }
            case .found: break
            // The moved state may have updates that no other has, so it runs, and saves nothing until that is resolved.
            case .retry where activating.own != nil: break
            case .retry(let epoch):
                instance.owner.report(.outdated(instance.activation, by: epoch))
                failure = Self.outranked
            case .unreachable where activating.isHandedOver: break
            case .unreachable:
                try? await Task.sleep(for: Limits.settleTime)
                continue
            }
            break
        }
        guard !instance.isEnding, state.withLock({ $0.hidden.take(instance.id, order.epoch) }) != nil else { return }
        guard let failure else { return reveal(instance, activating, fenced: fenced) }
        begin(ending: instance, End(.failed(failure), instance), isReported: false)
        instance.owner.report(
            .failed(InstanceID(child: instance.child, epoch: order.epoch), .initializerThrew(failure)))
    }
}
