// SPDX-License-Identifier: Apache-2.0

// A node on which all children of a kind keep failing lacks that kind for a while, so that they move to nodes where
// they work. ``FailingKinds`` decides. This file gathers its facts, sends its messages and changes the owners.

extension HubMachine {
    mutating func failingKindsDue() {
        guard let due = hub.failingKinds.nextTick, due <= hub.now else { return }
        var watch = hub.failingKinds
        let others = hub.view?.members.filter { $0.name != hub.node } ?? []
        let notes = watch.round(failing(of: watch.toCheck), others: others.map(\.incarnation), at: hub.now) { child in
            hub.registry.slot(of: child).map { hub.failures(of: $0)?.count ?? 0 >= Limits.failuresOfEach } ?? false
        }
        hub.failingKinds = watch
        for note in notes { hub.step.tell(.failingKind(note)) }
        for member in others { tellFailingKinds(to: member.name, evenIfNone: !notes.isEmpty) }
        leaveOutFailingNodes()
    }

    mutating func tellFailingKinds(to node: NodeName, evenIfNone: Bool = false) {
        guard case let asked = hub.failingKinds.asked, evenIfNone || !asked.isEmpty else { return }
        hub.step.send(.kinds(.failing(asked: asked, lacked: hub.failingKinds.lacked)), to: node)
    }

    mutating func heard(_ message: KindMessage, from peer: NodeName, _ incarnation: Incarnation) {
        hub.failingKinds.hear(message, from: incarnation, at: hub.now)
        guard case .failing(let asked, _) = message else { return }
        let unsteady = sift(Set(asked)) { _, child, hub in
            child.phase != .active || child.history.keepsFailing(times: 2, at: hub.now)
        }
        hub.step.send(.kinds(.steady(asked.filter { !unsteady.contains($0) })), to: peer)
        leaveOutFailingNodes()
    }

    /// Recomputes the owners if the members that lack kinds have changed.
    private mutating func leaveOutFailingNodes() {
        guard let view = hub.view, case let lacking = hub.failingKinds.lacking(in: view),
            lacking != hub.candidates.failing
        else { return }
        hub.candidates.failing = lacking
        hub.candidates.see(view, isDraining: hub.drain != nil)
        beginSweep()
        requests.wakeOperations(&hub)
        requests.retryOpenChunks(&hub)
    }

    /// Those of the kinds whose children on this node all keep failing, and are enough to blame the node. Entities are
    /// left out: a call wakes them on the node of their hash.
    private mutating func failing(of kinds: Set<ProcessKind>) -> [ProcessKind: [ChildID]] {
        var seen: [ProcessKind: [ChildID]] = [:]
        let failing = sift(kinds.filter { !$0.isSystem && !hub.settings.entities.contains($0) }) { kind, child, hub in
            if seen[kind]?.count != Limits.failingOfKind {
                seen[kind, default: []].append(hub.registry.id(of: child.slot.slot))
            }
            return child.history.keepsFailing(times: Limits.failuresOfEach, at: hub.now)
        }
        return seen.filter { failing.contains($0) && $1.count == Limits.failingOfKind }
    }

    /// Those of the kinds of which every child on this node passes the test. It stops as soon as none is left.
    private mutating func sift(_ kinds: Set<ProcessKind>, _ test: (ProcessKind, HostedChild, inout HubContext) -> Bool)
        -> Set<ProcessKind>
    {
        var kinds = kinds
        for index in 0..<UInt32(hosting.children.capacity) {
            if kinds.isEmpty { break }
            guard let child = hosting.children[index], child.phase != .given,
                let kind = hub.registry.kind(of: child.slot.slot), kinds.contains(kind)
            else { continue }
            if !test(kind, child, &hub) { kinds.remove(kind) }
        }
        return kinds
    }
}
