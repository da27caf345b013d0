// SPDX-License-Identifier: Apache-2.0

// The host's side of replication: chooses the nodes that hold copies of an instance's state, sends them snapshots, and
// handles their answers.
//
// A state should have the *wanted* number of copies, and replies wait while it has fewer than the *required* one. A
// replica is `failed` if it cannot read its directory, `unstored` if it cannot write there, and `passedOver` once
// another node has taken its place for that.
//
// A lineage records how many copies its states have, so a new one begins when that number changes.
// `DurabilityMachine+Roster.swift` explains the roster and its eras.
//
// A *stream* (`SnapshotStream`) has one local instance's snapshots and waiting replies. Its `source` tracks which
// replica has acknowledged what, and there `node` stands for this node's store.
extension DurabilityMachine {
    func replicas(of child: Child, without unfit: Set<NodeName>) -> [NodeName] {
        guard settings.sendsCopies else { return [] }
        // A state gets all its copies, also on nodes that may have no instance of the child.
        let hasState = settings.kinds[child.kind]?.hasState == true
        let least = hasState ? max(placement.copies(of: child), settings.store == .local ? 2 : 1) : 1
        var nodes = placement.nodes(of: child, besides: node, atLeast: least, at: now)
        // When all nodes shut down together, their directories still count.
        if hasState, nodes.isEmpty, settings.store == .local { nodes = placement.drainingReplicas(child, at: now) }
        if !unfit.isEmpty, !unfit.isDisjoint(with: nodes) {
            let more = placement.nodes(of: child, besides: node, atLeast: nodes.count + unfit.count + 1, at: now)
            nodes = Array(more.filter { !unfit.contains($0) }.prefix(nodes.count))
        }
        guard case let lacking = requiredCopies(of: child) - 1 - nodes.count, lacking > 0 else { return nodes }
        return nodes + placement.draining(lacking, for: child, without: unfit.union(nodes), at: now)
    }

    /// Returns the stream's replicas. A node that was replaced after a failed write is chosen again only if there are
    /// too few others.
    func replicas(of stream: SnapshotStream) -> [NodeName] {
        let usual = replicas(of: stream.child, without: stream.replicas.failed)
        if stream.replicas.passedOver.isEmpty { return usual }
        let others = replicas(
            of: stream.child, without: stream.replicas.failed.union(stream.replicas.passedOver.map(\.node)))
        return others.count < usual.count ? usual : others
    }

    /// Replaces a replica that cannot write to its directory by another node.
    ///
    /// If as many directories fail in a short time as a state has copies, all may be slow. Further nodes are then tried
    /// only now and then, because each needs the whole state.
    private mutating func passOver(_ peer: NodeName, _ stream: inout SnapshotStream) {
        guard stream.source.wanted.contains(peer), !stream.replicas.passedOver.contains(where: { $0.node == peer })
        else {
            return
        }
        if let oldest = stream.replicas.passedOver.first,
            stream.replicas.passedOver.count + 1 >= wantedCopies(of: stream.child)
        {
            guard oldest.at.duration(to: now) >= Limits.copyResend else { return }
            stream.replicas.passedOver.removeFirst()
        }
        stream.replicas.passedOver.append((peer, now))
        chooseReplicas(&stream)
    }

    /// Replaces the replicas that answered a repeated fence by saying that they cannot read their directories.
    mutating func replaceFailedReplicas(after fence: Fence) {
        if case .repeated(let id) = fence.purpose, streams[id]?.replicas.failed != fence.failed.subtracting([node]) {
            change(id) { machine, stream in
                stream.replicas.failed.subtract(fence.answered)
                stream.replicas.failed.formUnion(fence.failed.subtracting([machine.node]))
                machine.chooseReplicas(&stream)
            }
        }
    }

    /// How many copies the child's states should have, as far as the roster allows.
    func wantedCopies(of child: Child) -> Int {
        if settings.store == .shared { return 1 }
        let configured = child.kind == "" ? 1 : placement.copies(of: child)
        return max(1, min(max(configured, settings.store == .local ? 2 : 1), roster.mostCopies))
    }

    /// How many copies a lineage can count on with these replicas beside the host.
    func copies(of child: Child, on replicas: [NodeName]) -> Int {
        if settings.store == .shared { return 1 }
        // A member that has not introduced itself is waited for, so it counts.
        let counted = ([node] + replicas).count { roster.counts($0) || ($0 != node && roster.reports[$0] == nil) }
        return max(1, min(wantedCopies(of: child), counted))
    }

    /// Holds replies back if too few replicas are left, or begins a new lineage if the number of copies has changed.
    mutating func reviewCopies(of lineage: Lineage, _ stream: inout SnapshotStream) {
        stream.replicas.unstored.formIntersection(stream.source.wanted)
        let copies = copies(
            of: stream.child, on: stream.source.wanted.filter { $0 != node && !stream.replicas.unstored.contains($0) })
        // Copies are lacking because a node is missing or cannot write, and not because the cluster is small.
        let isUnclean =
            copies < wantedCopies(of: stream.child)
            && (!missingReplicaStores.isEmpty || !stream.replicas.unstored.isEmpty)
        let isTooFew = stream.source.wanted.count { $0 != node } + 1 < requiredCopies(of: stream.child)
        stream.replicas.areTooFew =
            isTooFew || (isUnclean && settings.waitsForDirectories) || (copies < lineage.id.copies && !trustsQuorum)
        if isUnclean, copies < lineage.id.copies, !stream.replicas.areTooFew, !stream.replicas.unstored.isEmpty {
            effects.append(.tell(.uncleanFailover(stream.child.id, without: stream.replicas.unstored.sorted())))
        }
        // Nodes that start together each begin an era, and then agree on one. The lineage must move to that era, or a
        // successor would mistake its unacknowledged changes for a conflict.
        let isOfOtherEra = settings.store != .shared && lineage.era != roster.era
        let joinsEra = isOfOtherEra && stream.fence.number == nil && trustsQuorum
        if copies != lineage.id.copies || joinsEra, !stream.replicas.areTooFew { branch(&stream, copies: copies) }
    }

    /// Whether this side has quorum, and has heard from the replica stores that returned to it.
    private var trustsQuorum: Bool {
        placement.hasQuorum && !roster.replicaStores.contains { placement.isUnconfirmed($0.name, at: now) }
    }

    /// Begins a new lineage with this number of copies, and saves the current state again in it.
    mutating func branch(_ stream: inout SnapshotStream, copies: Int) {
        stream.lineage = stream.branched(copies: copies, era: settings.store == .shared ? .zero : roster.era)
        stream.source.renewed()
        // An instance that is moving or ending gives no more snapshots.
        guard stream.latest?.epoch == stream.epoch, stream.turns >= stream.source.version else { return }
        took(stream.current, changed: 0, isLast: stream.isEnded, &stream)
    }

    /// Whether the stream has all its copies on current members.
    func isSettled(_ stream: SnapshotStream) -> Bool {
        stream.status == .serving && !stream.replicas.areTooFew && stream.source.isCopied(0)
            && stream.source.wanted.allSatisfy { $0 == node || placement.present.contains($0) }
    }

    /// Sends a snapshot to a replica. With `hasSame`, the replica has that content already, and is only asked to
    /// confirm that the instance has not been replaced.
    mutating func replicate(_ copy: FoundCopy, to peer: NodeName, hasSame: Bool, _ stream: inout SnapshotStream) {
        if hasSame, !stream.replicas.unstored.contains(peer), roster.reports[peer] != nil {
            send(.unchanged(stream.child.id, copy.epoch, number: copy.number), to: peer)
        } else {
            var copy = copy
            if copy.state.isFramed {
                // Send only the changes that the replica lacks. If it also lacks their base, it says so, and gets the
                // full state.
                let known = stream.replicas.journals[peer] ?? stream.replicas.journals[node] ?? .none
                stream.replicas.journals[peer] = copy.state.position
                copy.state = copy.state.changes(after: known) ?? copy.state
            }
            send(.state(stream.child.id, copy), to: peer)
        }
    }

    /// Handles a replica's acknowledgement of a snapshot. Without `isStored`, the replica has it in memory only.
    mutating func held(
        _ number: UInt64, under epoch: Epoch, by peer: NodeName, isStored: Bool, _ stream: inout SnapshotStream
    ) {
        guard stream.epoch == epoch, stream.latest?.epoch == epoch else { return }
        if !isStored { passOver(peer, &stream) }
        // Keep resending to a replica that could not write. Otherwise only the next call would show that its directory
        // works again.
        if !isStored, settings.waitsForDirectories || !stream.source.wanted.contains(peer) {
            stream.source.resend(to: peer, at: now)
        } else {
            stream.source.acknowledged(number, by: peer)
        }
        // Go on only if the replica's ability to write has changed.
        guard isStored == stream.replicas.unstored.contains(peer) else { return }
        if isStored { stream.replicas.unstored.remove(peer) } else { stream.replicas.unstored.insert(peer) }
        chooseReplicas(&stream)
    }

    /// Handles a replica's refusal of a snapshot. Either a later instance exists, or the replica has missed this
    /// instance's fence, which is then repeated.
    mutating func refused(by peer: NodeName, promised: Epoch, _ stream: inout SnapshotStream) {
        if promised > stream.epoch { return outrank(&stream, by: promised) }
        guard stream.status == .serving, stream.fence.reach.missed.insert(peer).inserted else { return }
        close(stream.fence.number.take())
        chooseReplicas(&stream)
    }
}
