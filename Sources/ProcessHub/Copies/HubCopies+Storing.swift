// SPDX-License-Identifier: Apache-2.0

internal import HubCore
internal import HubStores

// Saving states. The store acts as one more replica. With per-node stores, each state also goes to a second node if
// there is one.

extension HubCopies {
    /// How the states of a kind are copied; `nil` if they are not.
    ///
    /// Other nodes and the store get the same states, at the faster of the two paces.
    func plan(of kind: KindPlan) -> CopyPlan? {
        guard storage != nil, let saving = kind.handover?.saving else { return kind.replication }
        guard let copying = kind.replication else { return saving }
        return CopyPlan(
            interval: min(saving.interval, copying.interval),
            isSynchronous: saving.isSynchronous || copying.isSynchronous, reads: copying.reads)
    }

    func storesEveryReply(of kind: KindPlan) -> Bool {
        storage?.isShared == true && plan(of: kind)?.isSynchronous == true
    }

    /// The nodes that should hold a local instance's state. This node's own name represents the store.
    func holders(of flow: CopyFlow) -> [NodeName] {
        guard let storage, flow.hasState else { return nodes(of: flow.child, besides: own) }
        return nodes(of: flow.child, besides: own, atLeast: storage.isShared ? 1 : 2) + [own]
    }

    func store(_ copy: FoundCopy, of flow: CopyFlow) {
        let epoch = copy.state.gate.epoch
        storage?.save(copy, of: flow.child.id) { [own] outcome in
            switch outcome {
            case .kept: flow.held(copy.number, under: epoch, by: own)
            case .refused: flow.notHeld("the store has the state of a later activation")
            case .failed(let why): flow.notHeld("the store write failed: \(why)")
            }
        }
    }

    /// Erases the stored states of stopped children. Must run while the read table still has their kinds.
    ///
    /// - Parameter isAsked: whether a local caller may await a stop, which is acknowledged after this node's writes.
    func erase(_ rows: [ReadRow], isAsked: @autoclosure () -> Bool) {
        guard let storage else { return }
        for row in rows {
            guard case .stopped(let stamp)? = row.end else { continue }
            // A child that just fell asleep is not in the read table. A kind unknown to this node may have a state.
            let kind = calls.table[ProcessID(hub: hub, child: row.child)]?.kind
            guard kind != nil || storage.hasSleepers,
                kind.flatMap(calls.kinds.plan(of:)).map({ $0.handover != nil }) ?? true
            else { continue }
            // One node is enough for a shared store, unless a call on this node could wake the child before that write.
            if !storage.isShared || storage.hasSleepers || stamp.incarnation == calls.incarnation || isAsked() {
                storage.erase(row.child, at: stamp)
            }
        }
    }
}
