// SPDX-License-Identifier: Apache-2.0

/// The children that wait for their lost host to return, because their kind has a *grace period*.
///
/// Each node notes from its own registry what a lost member ran. A node that joins later has never seen that, and would
/// start the children that it owns. So each member tells it, before answering its first registry message. Nothing is
/// written to the registry, because the smaller side of a partition would overwrite the changes of the larger one.
///
/// A period only delays a failover. Once it ends, the usual rules place the children.
struct GracePeriods: Equatable, Sendable {
    /// The wait of one kind's children for one node.
    struct Period: Equatable, Sendable {
        let host: NodeName
        let kind: ProcessKind
        var end: Instant
        var children: Set<ChildID> = []
        /// The nodes that need not be told.
        var informed: Set<Incarnation> = []
    }

    var all: [Period] = []

    @inline(__always)
    var isEmpty: Bool { all.isEmpty }
}

extension HubContext {
    /// The grace period for which the child, or else one of its ancestors, must not be started.
    @inline(__always)
    mutating func gracePeriod(of slot: Slot) -> GracePeriods.Period? {
        guard !gracePeriods.isEmpty else { return nil }
        for row in [slot] + (followsRoot(slot) ? registry.ancestors(of: slot) : []) {
            if let period = ownGracePeriod(of: row) { return period }
        }
        return nil
    }

    private mutating func ownGracePeriod(of slot: Slot) -> GracePeriods.Period? {
        let child = registry.id(of: slot)
        guard let period = gracePeriods.all.first(where: { $0.children.contains(child) }),
            case .running(_, isNew: false) = desiredFact(slot)
        else { return nil }
        // A strategy places a root anew once the root's own period is over.
        let row = placingRow(of: slot)
        let grace = settings.registry.lostNodeGrace
        if candidates.places, registry.kind(of: row).flatMap({ grace[$0] }) ?? .zero < grace[period.kind] ?? .zero {
            return period
        }
        // An operator has moved it to a member.
        let nodes = registry.placedOn(row)
        guard let first = nodes.first, nodes == [first] || nodes == .balancerPin(first) else { return period }
        return view?.contains(first) == true ? nil : period
    }

    /// Forgets a child that was stopped, or that runs on a member after all.
    mutating func endGracePeriodIfMoot(for slot: Slot) {
        guard registry.desired(of: slot) == .stopped || activation(of: slot) != nil else { return }
        let child = registry.id(of: slot)
        for index in gracePeriods.all.indices { gracePeriods.all[index].children.remove(child) }
    }

    /// Begins the periods for the members that this view has lost, and ends those of the names that are back. The sweep
    /// after each view then starts their children.
    mutating func seeGracePeriods(in view: MemberView, after old: MemberView?) {
        gracePeriods.all.removeAll { view.contains($0.host) }
        let hosted = exchange(&registry.lastHosted, with: [:])
        for member in old?.members ?? [] {
            guard let children = hosted[member.incarnation] else { continue }
            if view[member.name]?.incarnation == member.incarnation {
                registry.lastHosted[member.incarnation] = children
            } else if !view.contains(member.name), view.departure(of: member.name, member.incarnation) != .left {
                for (kind, ids) in children.sorted(by: { $0.key < $1.key }) {
                    let time = settings.registry.lostNodeGrace[kind] ?? .zero
                    let news = GraceNews(host: member.name, kind: kind, remaining: time, children: ids)
                    noteGracePeriod(news, informed: memberIncarnations)
                }
            }
        }
    }

    mutating func noteGracePeriod(_ news: GraceNews, informed: Set<Incarnation>) {
        guard news.host != node, view?.contains(news.host) != true else { return }
        if let index = gracePeriods.all.firstIndex(where: { $0.host == news.host && $0.kind == news.kind }) {
            return gracePeriods.all[index].children.formUnion(news.children)
        }
        guard gracePeriods.all.count < Limits.peerRows else { return }
        let end = now.advanced(by: min(news.remaining, Limits.lostNodeGrace))
        gracePeriods.all.append(
            .init(host: news.host, kind: news.kind, end: end, children: Set(news.children), informed: informed))
        due.add(.grace, at: end)
    }

    /// Sends a node the periods that it may not know.
    mutating func tellGracePeriods(to peer: NodeName, _ incarnation: Incarnation) {
        for index in gracePeriods.all.indices where gracePeriods.all[index].informed.insert(incarnation).inserted {
            let period = gracePeriods.all[index]
            let (ids, time) = (period.children.sorted(), max(.zero, now.duration(to: period.end)))
            for first in stride(from: 0, to: ids.count, by: Limits.graceRows) {
                let part = Array(ids[first...].prefix(Limits.graceRows))
                let news = GraceNews(host: period.host, kind: period.kind, remaining: time, children: part)
                step.send(.grace(news), to: peer)
            }
        }
    }

    /// Has a node told again, because its last connection may have lost the news.
    mutating func repeatGracePeriods(to incarnation: Incarnation) {
        for index in gracePeriods.all.indices { gracePeriods.all[index].informed.remove(incarnation) }
    }

    /// Lets time pass for all periods, as a test's clock advances.
    mutating func ageGracePeriods(by time: Duration) {
        for index in gracePeriods.all.indices {
            gracePeriods.all[index].end = gracePeriods.all[index].end.advanced(by: .zero - time)
        }
    }

    /// Ends the periods that are over, and returns whether there were any.
    mutating func endGracePeriods() -> Bool {
        let (count, now) = (gracePeriods.all.count, now)
        gracePeriods.all.removeAll { $0.end <= now }
        return gracePeriods.all.count < count
    }
}
