// SPDX-License-Identifier: Apache-2.0

// Joining a cluster. A node dials its *seeds*, the configured or discovered addresses. It starts serving once it has a
// member's full table or concludes that it is alone.
//
// A *pull* is a request for that table. A member is *settled* once it is in the view, and `expect` marks the view as
// partial until then. `ring` has the other members.

struct Joining: Equatable {
    let since: Instant
    var pulls: [Pull] = []
    var nextPull = Instant.zero
    /// Set once a full table has arrived. The node serves when those members are in its view, or at this deadline.
    var opensBy: Instant?

    init(since: Instant) { self.since = since }

    struct Pull: Equatable {
        var member: NodeName
        var number: UInt64
        var parts: Set<UInt64> = []
    }
}

/// An address that may lead to other nodes.
struct Seed: Hashable {
    let address: PeerAddress
    var isOwn = false
    var refusals = 0
    var node: NodeName?
    /// When discovery last returned it; `nil` for a configured seed, which never expires.
    var foundAt: Instant?

    /// Whether waiting for this seed is pointless: it is this node's own address, or has refused two dials.
    var isFutile: Bool { isOwn || refusals >= 2 }
}

extension Membership {
    /// Adds discovered addresses. Those that discovery stopped returning expire unless they lead to a member, because
    /// addresses are released and reused.
    package mutating func add(candidates: [PeerAddress], at now: Instant) {
        self.now = now
        guard isRunning else { return }
        for address in candidates {
            if let index = seeds.firstIndex(where: { $0.address == address }) {
                if seeds[index].foundAt != nil { seeds[index].foundAt = now }
            } else {
                add(Seed(address: address, foundAt: now))
            }
        }
        let oldest = now.advanced(by: .zero - settings.discoveredTime)
        for seed in seeds where isForgettable(seed) && seed.foundAt ?? now < oldest { forget(seed) }
    }

    /// Adds an address that never expires, even if discovery found it first.
    package mutating func add(seed address: PeerAddress, at now: Instant) {
        self.now = now
        guard isRunning else { return }
        guard let index = seeds.firstIndex(where: { $0.address == address }) else { return add(Seed(address: address)) }
        seeds[index].foundAt = nil
    }

    /// Adds a seed, evicting the least recently discovered one if the list is full.
    mutating func add(_ seed: Seed) {
        guard !seeds.contains(where: { $0.address == seed.address }) else { return }
        if seeds.count >= Limits.seeds {
            let stale = seeds.filter { isForgettable($0) && $0.foundAt != now }
            guard let oldest = stale.min(by: { ($0.foundAt ?? now) < ($1.foundAt ?? now) }) else { return }
            forget(oldest)
        }
        seeds.append(seed)
        actions.append(.dialSeed(seed.address))
    }

    /// Returns whether the seed came from discovery and does not lead to a member.
    private func isForgettable(_ seed: Seed) -> Bool {
        seed.foundAt != nil && seed.node.map { table[$0]?.isPresent == true } != true
    }

    private mutating func forget(_ seed: Seed) {
        seeds.removeAll { $0.address == seed.address }
        actions.append(.forgetSeed(seed.address))
    }

    mutating func noteSeed(_ address: PeerAddress?, leadsTo name: NodeName) {
        guard let index = seeds.firstIndex(where: { $0.address == address }) else { return }
        seeds[index].node = name
        seeds[index].refusals = 0
    }

    mutating func noteSeed(_ address: PeerAddress, failed fault: DialFault) {
        guard let index = seeds.firstIndex(where: { $0.address == address }) else { return }
        switch fault {
        case .ownAddress: seeds[index].isOwn = true
        case .refused: seeds[index].refusals += 1
        case .unreachable, .turnedAway, .otherNode, .nameTaken: break
        }
        if isJoining { return sweepJoining() }
        if !mayFound, hasRuledOutOtherCluster { isViewDirty = true }
    }

    /// Whether the seeds show that no larger cluster runs out of reach. A seed that refuses connections runs no node.
    ///
    /// A node that is alone cannot tell whether the others are new too. So only the lowest seed goes first, and only if
    /// no seed is silent.
    var hasRuledOutOtherCluster: Bool {
        func isHost(_ member: Member) -> Bool { member.traits.weight > 0 }
        func member(at seed: Seed) -> Member? { seed.node.flatMap { table[$0]?.settled } }
        let configured = seeds.filter { $0.foundAt == nil && member(at: $0).map(isHost) != false }
        let silent = configured.count { !$0.isFutile && member(at: $0) == nil }
        if case let others = settled.count(where: isHost), others > 0 { return others >= silent }
        return !settings.discoversNodes && silent == 0 && configured.min { $0.address < $1.address }?.isOwn != false
    }

    /// Takes the next step of joining: starts serving if possible, or else requests a member's table.
    mutating func sweepJoining() {
        guard case .joining(var joining) = phase else { return }
        if let opensBy = joining.opensBy {
            guard opensBy <= now || candidates.isEmpty && isEveryoneSettled else { return }
            serve()
            for name in table.keys.sorted() { expect(name) }
            if expected.isEmpty { expectedUntil = now }
            return
        }
        guard joining.nextPull <= now else { return }
        if let member = chooseServing(except: joining.pulls.last?.member) {
            joining.nextPull = now.advanced(by: settings.probeInterval)
            joining.pulls.append(Joining.Pull(member: member, number: sendComparison(to: member)))
            if joining.pulls.count > 4 { joining.pulls.removeFirst() }
            phase = .joining(joining)
        } else if isAlone(joining) {
            actions.append(.note(.alone))
            serve()
        }
    }

    private mutating func chooseServing(except last: NodeName?) -> NodeName? {
        let serving = (0..<ring.count).map { ring[$0] }.filter { name in
            guard let entry = table[name], entry.isLinked else { return false }
            return entry.status != .joining && entry.status != .left
        }
        let others = serving.filter { $0 != last }
        return (others.isEmpty ? serving : others).randomElement(using: &generator)
    }

    /// Whether to serve without a table: the search timed out, or every seed is this node, refused twice or is also
    /// joining. Among joining nodes, the smallest name goes first.
    private func isAlone(_ joining: Joining) -> Bool {
        let others = table.keys.sorted().filter { table[$0]?.link != nil && table[$0]?.isGone != true }
        let isLate = joining.since.advanced(by: settings.aloneAfter) <= now
        if joining.since.advanced(by: settings.aloneAfter * 3) <= now { return true }
        guard others.allSatisfy({ table[$0]?.status == .joining && name < $0 && table[$0]?.isPresent == true })
        else { return false }
        return isLate || seeds.allSatisfy { $0.isFutile || $0.node.map(others.contains) == true }
    }

    mutating func handleTablePart(_ number: UInt64, _ part: UInt64, _ parts: UInt64, from name: NodeName) {
        guard case .joining(var joining) = phase, joining.opensBy == nil, parts <= UInt64(Limits.tableParts),
            part < parts, table[name]?.status != .joining,
            let index = joining.pulls.firstIndex(where: { $0.number == number && $0.member == name })
        else { return }
        joining.pulls[index].parts.insert(part)
        if joining.pulls[index].parts.count == Int(parts) {
            joining.opensBy = now.advanced(by: settings.settleTime * 3)
        }
        phase = .joining(joining)
        sweepJoining()
    }

    private mutating func serve() {
        phase = .serving
        spread(.alive(own))
        isViewDirty = true
        isRosterDirty = true
    }
}
