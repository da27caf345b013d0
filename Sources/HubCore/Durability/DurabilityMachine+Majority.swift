// SPDX-License-Identifier: Apache-2.0

// Under `.majority` and without a shared store, copies and fences are counted against the size of the cluster, and not
// against the members in view. Two views that are both wrong can then not both acknowledge calls. The size shrinks only
// by a leave that a majority saw, or by an operator's reset.
//
// `clusterSize` is `nil` in any other hub. A *synchronous* kind replies only after its change is saved.

extension DurabilityMachine {
    func isMajority(_ nodes: Set<NodeName>) -> Bool {
        clusterSize.map { (nodes.count - members.uncounted.count(where: nodes.contains)) * 2 > $0 } ?? true
    }

    /// Whether the member counts for the cluster's size.
    func isCounted(_ member: Member) -> Bool { !settings.countsOnlyHosts || member.traits.weight > 0 }

    /// Returns how many copies of a state, including the host's, must exist before the child replies, sends or
    /// publishes.
    func requiredCopies(of child: Child) -> Int {
        guard clusterSize != nil else { return 1 }
        return requiredCopies(
            of: child.kind, configured: max(placement.copies(of: child), settings.store == .local ? 2 : 1))
    }

    /// Caps the configured number at a majority, and at the number of members that may be able to hold the kind.
    private func requiredCopies(of kind: ProcessKind, configured: Int) -> Int {
        guard let size = clusterSize, settings.kinds[kind]?.isSynchronous == true else { return 1 }
        let present =
            view?.members.count { $0.name != node && isCounted($0) && heldKinds(of: $0)?.contains(kind) == false } ?? 0
        let missing = size - (placement.present.count - members.uncounted.count)
        let lost = min(members.lostKinds.values.count { !$0.contains(kind) }, max(0, missing))
        return max(1, min(configured, size / 2 + 1, size - present - lost))
    }

    /// Returns the kinds that a member keeps copies of; `nil` if it has not announced them yet.
    private func heldKinds(of member: Member) -> Set<ProcessKind>? {
        member.traits.weight > 0 ? placement.replicaStores[member.name] : []
    }

    /// Remembers which kinds the lost members could hold. Call this before `view` is replaced.
    mutating func noteLostKinds(in new: MemberView) {
        guard let size = clusterSize else { return }
        members.lostKinds = members.lostKinds.filter {
            !new.contains($0.key) && new.members.count(where: isCounted) < size
        }
        for member in view?.members ?? []
        where !new.contains(member.name) && isCounted(member) && members.lostKinds.count < Limits.lostMembers {
            if new.departure(of: member.name, member.incarnation) != .left {
                members.lostKinds[member.name] = heldKinds(of: member)
            }
        }
    }

    /// Returns whether too few members stay, so that a draining member must hold copies of the kind until it has left.
    func needsDrainingReplica(of kind: ProcessKind) -> Bool {
        let required = requiredCopies(of: kind, configured: leastCopies)
        guard required > 1, let view else { return false }
        return view.members.count { $0.service != .draining && heldKinds(of: $0)?.contains(kind) != false } < required
    }

    /// Returns whether to wait for a missing node that kept states only in memory. A silent node may just be cut
    /// off, and still have its states.
    func mayReturn(after gap: ReplicaStoreRoster.Gap) -> Bool {
        settings.waitsForCopies && settings.store == .none && gap.way == .silent && !gap.isEvacuated
    }
}
