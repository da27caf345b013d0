// SPDX-License-Identifier: Apache-2.0

public import HubCore

extension Hub {
    /// The processes and kinds that are quarantined on this node because their code keeps crashing it, oldest first.
    ///
    /// A kind's quarantine ends by itself. ``restart(_:fresh:deadline:)`` ends that of a process, and that of its kind.
    public var quarantines: [Quarantine] { runtime.calls.penalties[id].quarantines.map(Quarantine.init) }

    /// Like ``quarantines``, but with those on members of other releases.
    package var quarantinesOfMembers: [Quarantine] {
        var seen: Set<Quarantine> = []
        let all = runtime.handler.traps.quarantinesOfMembers.sorted { $0.key < $1.key }.flatMap(\.value.quarantines)
        return all.map(Quarantine.init).filter { seen.insert($0).inserted }
    }
}

extension RegistryEntry {
    /// The entry as users see it, given the quarantines on each member. A quarantined process may have an instance, but
    /// that only keeps its state.
    func shown(under quarantines: [NodeName: Penalties]) -> RegistryEntry {
        if quarantines.isEmpty { return self }
        let nodes = host.map { [$0.node] } ?? quarantines.keys.sorted()
        guard let penalty = nodes.lazy.compactMap({ quarantines[$0]?.penalty(of: id, kind) }).first else { return self }
        var entry = self
        entry.quarantine = Quarantine(penalty)
        entry.host = nil
        entry.others = []
        return entry
    }
}

extension ChildCounts {
    /// Adds the counts of one hub. Its quarantined children count as failing, even if they have instances.
    mutating func add(_ own: ChildCounts, of hub: Hub) {
        let quarantines = hub.runtime.handler.traps.quarantinesOfMembers
        failing += own.failing
        for (node, kinds) in own.running {
            let here = quarantines[node]?.quarantines.filter {
                $0.cause == .kind || hub.nodeWithInstance(of: $0.last.child) == node
            }
            for (kind, count) in kinds {
                let ofKind = here?.filter { $0.last.kind == kind } ?? []
                let held = ofKind.contains { $0.cause == .kind } ? count : min(count, ofKind.count)
                failing += held
                if held < count { add(count - held, of: kind, on: node) }
            }
        }
    }
}
