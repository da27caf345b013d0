// SPDX-License-Identifier: Apache-2.0

/// A bounded cache of where unregistered processes were last found. Only its host has such a process in its registry,
/// so callers must remember the route themselves.
///
/// A route names a node and an epoch. A call names the epoch that it expects, so a stale route costs one refusal, and a
/// resent call still runs once.
struct RecentRoutes: Sendable {
    struct Entry: Sendable {
        let route: Route
        let learned: Instant
        let until: Instant
    }

    /// Two generations. When `young` is full it replaces `old`, which evicts the oldest routes.
    private var young: [ChildID: Entry] = [:]
    private var old: [ChildID: Entry] = [:]
    private var members: [NodeName: Incarnation] = [:]
    /// The nodes that left last. A route to one is ignored, because an answer that was in flight may still add it.
    private var gone: Set<NodeName> = []

    subscript(child: ChildID) -> Entry? {
        get { young.isEmpty && old.isEmpty ? nil : young[child] ?? old[child] }
        set {
            if young.count >= Limits.recentRoutes { old = exchange(&young, with: [:]) }
            young[child] = newValue
            if newValue == nil { old[child] = nil }
        }
    }

    /// Replaces a cached route by one with a later epoch. The entry keeps its expiry.
    mutating func raise(_ child: ChildID, to route: Route) {
        guard let known = self[child], known.route.epoch < route.epoch else { return }
        self[child] = Entry(route: route, learned: known.learned, until: known.until)
    }

    func route(of child: ChildID, at now: Instant) -> Entry? {
        self[child].flatMap { now < $0.until && (gone.isEmpty || !gone.contains($0.route.node)) ? $0 : nil }
    }

    /// Takes the new member list, and drops the routes to nodes that have left.
    ///
    /// - Returns: whether the members have changed. The first list does not count as a change. A new incarnation
    ///   does, because a node hears of no wakes while the others take it for dead.
    mutating func see(_ new: [NodeName: Incarnation]) -> Bool {
        let before = exchange(&members, with: new)
        let names = Set(new.keys)
        let left = Set(before.keys).subtracting(names)
        gone.subtract(names)
        if left.isEmpty { return !before.isEmpty && before != new }
        young = young.filter { names.contains($1.route.node) }
        old = [:]
        gone = left
        return true
    }
}
