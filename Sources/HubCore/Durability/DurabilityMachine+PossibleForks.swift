// SPDX-License-Identifier: Apache-2.0

// A *possible fork* is a saved state that may have updates which the running instance lacks, for example one on a node
// that was unreachable when the instance started. That node keeps offering the state to the process's host, until the
// host answers that its own state includes all its updates.
//
// A state *dominates* another if it has all of the other's updates. `stream.everything` stands for all states that the
// running instance has written or may write, and `outdate` has that instance restarted.

extension DurabilityMachine {
    mutating func offerPossibleForks(of child: ChildID) {
        let copies = replicaCache.possibleForks(of: child)
        guard !copies.isEmpty, let host = registration(child)?.route?.node else { return }
        for copy in copies {
            if host == node {
                change(current[child]) { $0.judge(possibleFork: copy, from: $0.node, &$1) }
            } else {
                send(.possibleFork(child, copy), to: host)
            }
        }
    }

    /// Handles an offered state on the host. If the instance does not dominate it, a fence chooses between the two.
    mutating func judge(possibleFork copy: FoundCopy, from peer: NodeName, _ stream: inout SnapshotStream) {
        guard stream.policy.hasState, !stream.isEnded, copy.hasState else { return }
        guard stream.status == .serving, stream.everything?.dominates(copy) == true else {
            // The host keeps the copy too, because with a shared store the next fence may ask no other node.
            replicaCache.addPossibleFork(copy, of: stream.child.id)
            watchReplicaCache()
            if let fence = stream.fence.number { fences.open[fence]?.add(copy) }
            if stream.status == .serving { resolve(possibleFork: copy, &stream) }
            return
        }
        // The peer may drop its copy only when the state that dominates it would survive this node.
        // Any snapshot of this instance will do, so it is enough that each replica has acknowledged one.
        guard stream.isLatestReplicated || stream.source.isCopied(0) else { return }
        if peer == node { replicaCache.dropPossibleFork(of: stream.child.id, at: copy.point) }
        send(.dominated(stream.child.id, copy.point), to: peer)
    }

    /// Restarts the instance if the offered state, its only rival, wins. Otherwise the loser is merged or set aside.
    ///
    /// That is the last step of a fence, so one is opened that begins there, without asking anybody. A fence that is
    /// open already has been given the state, and will do the same.
    private mutating func resolve(possibleFork copy: FoundCopy, _ stream: inout SnapshotStream) {
        guard let lineage = stream.lineage, let choice = victory(of: stream, over: [copy], among: [copy]) else {
            return outdate(&stream)
        }
        guard stream.fence.number == nil else { return }
        var fence = Fence(.repeated(stream.id), Activating(stream.child, under: stream.epoch), own: nil, at: now)
        fence.reach = stream.fence.reach
        let number = open(fence)
        stream.fence.number = number
        resolve(number, Fence.Resolving(choice: choice, fenced: Fenced(lineage: lineage, reach: stream.fence.reach)))
    }
}
