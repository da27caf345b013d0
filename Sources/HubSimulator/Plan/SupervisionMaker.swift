// SPDX-License-Identifier: Apache-2.0

internal import HubCore

/// Draws the worlds of the profile `supervision`: bursts of overlapping requests on a few ids, and one fault at a time.
///
/// The requests are part of the plan, so that the shrinker can leave them out. Each seed uses only some sorts of
/// request, so that a frequent failure does not hide a rare one (Groce et al., *Swarm Testing*, 2012).
struct SupervisionMaker {
    private enum Feature: CaseIterable {
        case keep, update, tags, badArguments, crashes, rareKind, labels, parents
        case moves, restarts, changes, failures, ownStops, deferrals, watches
    }

    /// The ids, each with its usual parent.
    static let ids: [(id: String, parent: String?)] = [
        ("p", nil), ("q", nil), ("r", nil), ("k", "p"), ("m", "p"), ("g", "k"),
    ]

    private var plan: Plan
    private var chance: SeededGenerator
    private var features: [Feature] = []
    private var lastNumbers: [String: UInt8] = [:]
    private var lastKinds: [String: Behaviour] = [:]
    /// When nothing is asked, so that no later request repairs what a fault has left before the model can see it.
    private var rests: [ClosedRange<Time>] = []

    /// A third of the seeds each have no store, directories and a shared store.
    static func conditions(on network: Conditions, of seed: UInt64, nodes: Int) -> Conditions {
        var (conditions, hubs, chance) = (network, HubConditions(), Chance.hubs.stream(of: seed))
        hubs.hubs = 1
        hubs.store = [.none, .local, .shared][Int(seed % 3)]
        hubs.merges = hubs.store == .local
        hubs.setup.storeReadsInWrites = hubs.store == .shared
        hubs.setup.storeWritesInOrder = hubs.store == .shared
        if hubs.store == .shared {
            hubs.setup.partition = .sharedStore
        } else if hubs.store == .local || chance.below(3) == 0 {
            hubs.setup.partition = .majority(initialSize: nodes)
        }
        if chance.below(4) == 0 {
            hubs.setup.distribution = FirstByName(decidedBy: chance.pick([.everyNode, .leader]))
        }
        hubs.giveUpAfter = 6
        hubs.labelled = chance.pick([[0], [0, 1]])
        hubs.lostNodeGrace = .seconds(chance.pick([0, 0, 8]))
        conditions.hubs = hubs
        conditions.seeds = .all
        conditions.callers = 1
        return conditions
    }

    /// Adds the faults and the requests.
    static func complete(_ plan: Plan, _ chance: SeededGenerator) -> Plan {
        var maker = SupervisionMaker(plan: plan, chance: chance)
        maker.features = Feature.allCases.filter { _ in maker.chance.below(2) == 0 }
        if maker.chance.below(4) > 0 { maker.drawFaults() }
        var time = Time.seconds(3)
        while time < plan.duration {
            if !maker.rests.contains(where: { $0 ~= time }) { maker.burst(at: time, from: Array(0..<plan.nodes)) }
            time += maker.chance.within(0...(.milliseconds(1_600)))
        }
        maker.plan.requests.removeAll { $0.time >= plan.duration }
        maker.plan.requests.sort { $0.time < $1.time }
        return maker.plan
    }

    /// With fewer than three nodes none ends, because it might be the only one that knows of a start.
    private mutating func drawFaults() {
        var time = Time.seconds(chance.within(14...30))
        while time < plan.duration, plan.nodes > 1 {
            let (seat, span) = (chance.index(below: plan.nodes), Time.seconds(chance.within(1...22)))
            let side = plan.nodes > 4 && chance.below(2) == 0 ? [seat, (seat + 1) % plan.nodes].sorted() : [seat]
            var faults: [Fault] = [.pause(seat, for: span), .split(side, for: span)]
            faults += faults + [.empty(seat, for: span), .sever(seat, (seat + 1) % plan.nodes)]
            if plan.nodes > 2 {
                faults += [
                    .crash(seat, backAfter: span), .vanish(seat, backAfter: span), .leave(seat, backAfter: span),
                ]
            }
            plan.faults.append(Planned(time, chance.pick(faults)))
            // The node that returns acts on what it knew before.
            time += span
            for _ in 0..<chance.below(3) { burst(at: time, from: [seat]) }
            if chance.below(3) == 0 { for (id, _) in Self.ids { add(.end, id, on: seat, at: time) } }
            if chance.below(4) > 0 { rests.append(time...time + .seconds(20)) }
            time += .seconds(chance.within(22...28))
        }
    }

    /// Adds a few requests for one id and its parent, at once or in quick succession.
    private mutating func burst(at start: Time, from seats: [Int]) {
        let (id, parent) = chance.pick(Self.ids)
        let gap = Time.milliseconds(chance.pick([0, 3, 40, 600]))
        var time = start
        for _ in 0...chance.below(4) {
            let target = chance.below(4) == 0 ? parent ?? id : id
            plan.requests.append(request(for: target, on: chance.pick(seats), at: time))
            time += chance.within(0...gap)
        }
        guard uses(.changes, oneIn: 6) else { return }
        for step in 1...8 as ClosedRange<Time> {
            add(.change(with: nextNumber(for: id)), id, on: chance.pick(seats), at: start + step * .milliseconds(90))
        }
    }

    private mutating func add(_ asks: Request.Asks, _ id: String, on seat: Int, at time: Time) {
        plan.requests.append(Self.request(asks, id, on: seat, at: time))
    }

    private static func request(_ asks: Request.Asks, _ id: String, on seat: Int, at time: Time) -> Request {
        Request(time / 100_000 * 100_000, on: seat, [id], asks, deadline: .seconds(5))
    }

    private mutating func nextNumber(for id: String) -> UInt8 {
        lastNumbers[id] = lastNumbers[id, default: 0] % 255 + 1
        return lastNumbers[id, default: 1]
    }

    private mutating func request(for id: String, on seat: Int, at time: Time) -> Request {
        let number = nextNumber(for: id)
        let others: [(Feature, Request.Asks)] = [
            (.moves, .pin(to: chance.index(below: plan.nodes))), (.moves, .pin(to: chance.index(below: plan.nodes))),
            (.restarts, .restart), (.changes, .change(with: number)), (.changes, .change(with: number)),
            (.failures, .fail), (.ownStops, .quit), (.deferrals, .deferMoves), (.watches, .watch),
        ]
        let choices = others.filter { features.contains($0.0) }.map(\.1) + [.end, .end]
        var request = Self.request(chance.pick(choices), id, on: seat, at: time)
        guard chance.below(5) < 2 else { return request }
        if uses(.parents, oneIn: 1), chance.below(8) > 0 { request.parent = Self.ids.first { $0.id == id }?.parent }
        var kind = chance.pick([Behaviour.ok, .ok, .slow, .lazy])
        if uses(.crashes, oneIn: 4) { kind = .crash }
        if chance.below(2) == 0 { kind = lastKinds[id] ?? kind }
        lastKinds[id] = kind
        // A child would wait for good on a node that lacks its kind.
        if request.parent == nil, uses(.rareKind, oneIn: 3) { kind = .rare }
        request.asks = .launch(as: kind.rawValue)
        request.arguments = uses(.badArguments, oneIn: 8) ? 0 : number
        request.existing = uses(.update, oneIn: 3) ? .update : uses(.keep, oneIn: 3) ? .keep : .refuse
        request.tag = uses(.tags, oneIn: 2) ? number : nil
        request.requiresLabel = request.parent == nil && uses(.labels, oneIn: 4)
        return request
    }

    private mutating func uses(_ feature: Feature, oneIn count: UInt64) -> Bool {
        features.contains(feature) && chance.below(count) == 0
    }
}
