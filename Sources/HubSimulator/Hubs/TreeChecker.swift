// SPDX-License-Identifier: Apache-2.0

internal import HubCore

/// Checks that a child ends if and only if it or an ancestor was stopped. It judges by what callers have asked for.
///
/// A *life* is one start of an id. Only roots have several, and the next begins after a stop was acknowledged.
struct TreeChecker {
    struct Life {
        let id: ChildID
        /// The index of the parent's life.
        let parent: Int?
        let askedAt: Time
        var startedAt: Time?
        /// If the id had a life before, the only hub that is sure to know this one, and so may start its children.
        var starter: Int?
        var isStopAsked = false
    }

    var lives: [Life] = []
    private var latest: [ChildID: Int] = [:]

    mutating func begin(_ life: Life) -> Int {
        latest[life.id] = lives.count
        lives.append(life)
        return lives.count - 1
    }

    func parent(of child: ChildID) -> ChildID? { latest[child].flatMap { lives[$0].parent }.map { lives[$0].id } }

    func hasParent(_ child: ChildID) -> Bool { parent(of: child) != nil }

    /// Whether a caller has asked to stop an ancestor, which is an operation on the child too.
    func isAncestorStopAsked(of child: ChildID) -> Bool {
        latest[child].map { line(from: $0).dropFirst().contains { lives[$0].isStopAsked } } ?? false
    }

    /// This life and those of its ancestors.
    func line(from life: Int) -> [Int] { Array(sequence(first: life) { lives[$0].parent }) }

    /// The lives that have started, and whose stop nobody has asked for.
    var living: [Int] {
        lives.indices.filter { life in
            lives[life].startedAt != nil && !line(from: life).contains { lives[$0].isStopAsked }
        }
    }

    /// No child ends without a stop.
    func checkEnds(in rows: [ReadRow], on hub: HostedHub) {
        for row in rows where !lives.isEmpty && row.end != nil {
            guard let life = latest[row.child], lives[life].parent != nil, lives[life].startedAt != nil,
                !line(from: life).contains(where: { lives[$0].isStopAsked })
            else { continue }
            hub.complain(.trees, "\(row.child) ends, and neither it nor an ancestor was stopped")
        }
    }

    /// Checks that no ancestor of a child that should run has ended. Call this once the cluster has settled.
    ///
    /// - Returns: the root; `nil` if the registry lacks an ancestor's life.
    func checkAncestors(of child: ChildID, on hub: HostedHub) -> ChildID? {
        guard let own = latest[child] else { return nil }
        for life in line(from: own).dropFirst() {
            let id = lives[life].id
            guard let entry = hub.inspect({ $0.registry.peek(id).flatMap($0.registry.desiredEntry(of:)) }),
                let last = latest[id]
            else { return nil }
            let shown = self.life(of: entry) ?? last
            // A child whose start has overlapped a later life's may belong to that one.
            let isReplaced = shown > life && lives[own].startedAt ?? .max < lives[shown].askedAt - .seconds(1)
            if entry.isRunning ? isReplaced : lives[life].isStopAsked && lives[life].starter == nil {
                hub.complain(.trees, "\(child) should run, and its ancestor \(id) was stopped")
            }
            if !entry.isRunning || shown != life { return nil }
        }
        return line(from: own).last.map { lives[$0].id }
    }

    /// The life that a running entry belongs to, which its tag names.
    private func life(of entry: DesiredChild) -> Int? {
        guard case .running(let child, _) = entry.content else { return nil }
        return child.tags.lazy.compactMap { Int($0) }.first
    }
}

// MARK: - Callers

extension HostedHub {
    /// Starts, changes, moves or stops a process of a tree.
    func requestForTree(_ deadline: Duration) {
        let living = world.trees.living
        guard !living.isEmpty, living.count > 6 || chance.below(4) > 0 else { return startInTree(under: nil, deadline) }
        let life = chance.pick(living)
        let line = world.trees.line(from: life)
        let (own, root) = (world.trees.lives[life], world.trees.lives[line.last ?? life])
        switch chance.below(10) {
        case ..<5 where living.count < 30 && line.count < 4:
            if own.starter ?? bootNumber == bootNumber { startInTree(under: life, deadline) }
        case ..<6:
            move(root.id, to: nodeName(at: chance.index(below: world.plan.nodes)), deadline: deadline)
        case ..<8:
            change(own.id, metadata: ["of": .integer(Int64(lastOperation))], tags: ["\(life)"], deadline: deadline)
        default: stopInTree(chance.below(2) == 0 ? life : line.last ?? life, deadline)
        }
    }

    /// - Parameter former: the id of a root that has just been stopped, to use it again.
    private func startInTree(under parent: Int?, as former: ChildID? = nil, _ deadline: Duration) {
        let name = former ?? ChildID("r\(world.trees.lives.count)")
        let life = world.trees.begin(
            .init(id: name, parent: parent, askedAt: world.now, starter: former == nil ? nil : bootNumber))
        var child = Child(id: name, kind: chance.pick([Behaviour.ok, .ok, .slow, .lazy]).kind, tags: ["\(life)"])
        child.parent = parent.map { world.trees.lives[$0].id }
        start([child], StartOptions(deadline: deadline))
        operations[lastOperation]?.goOn = { hub, outcome in
            guard !outcome.isFailure else { return }
            hub.world.trees.lives[life].startedAt = hub.world.now
            // As the parent's `run()` would, before all nodes know the parent.
            if parent == nil, !hub.isLeaving, !hub.world.isClosing { hub.startInTree(under: life, deadline) }
        }
    }

    private func stopInTree(_ life: Int, _ deadline: Duration) {
        let (name, parent) = (world.trees.lives[life].id, world.trees.lives[life].parent)
        world.trees.lives[life].isStopAsked = true
        stop([name], StopOptions(deadline: deadline))
        guard parent == nil, chance.below(2) == 0 else { return }
        operations[lastOperation]?.goOn = { hub, outcome in
            guard !outcome.isFailure, !hub.isLeaving, !hub.world.isClosing else { return }
            hub.startInTree(under: nil, as: name, deadline)
        }
    }
}
