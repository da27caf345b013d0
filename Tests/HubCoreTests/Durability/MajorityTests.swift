// SPDX-License-Identifier: Apache-2.0

import Testing

@testable import HubCore

@Suite("Copies and fences under a majority")
struct MajorityTests {
    /// The node `s` in a cluster of three, whose members acknowledge what they are sent.
    private final class Host {
        var machine: DurabilityMachine
        var now = Instant.zero
        var replicaStores = [ReplicaStore("a", id: 1), ReplicaStore("b", id: 2)]
        var verdicts: [NodeName: FenceAnswer.Verdict] = ["a": .promised, "b": .promised]
        var kinds: [ProcessKind] = ["k"]
        var fullDisks: Set<NodeName> = []
        var epoch = Newcomer.activating.epoch
        private(set) var replicas: [NodeName] = []
        private(set) var recoveries: [Recovery] = []
        private(set) var acknowledged: UInt64 = 0
        private(set) var repairs = 0
        private(set) var uncleanFailovers = 0
        private(set) var disk = StoredDurability()
        private(set) var told: [WriteCount] = []
        /// The states and tombstones in its answers to the members' fences.
        private(set) var shown: [FoundCopy] = []
        /// What the members say in their greetings.
        var counts: [WriteCount] = []
        var shares: [NodeName: RosterNews.Share] = [:]
        private var turns: UInt64 = 0

        init(
            store: DurabilitySettings.Store = .none, kinds: [ProcessKind] = ["k"], size: Int = 3,
            stored: StoredDurability? = nil, waits: Bool = true, seesMembers: Bool = true
        ) {
            var (settings, policy) = (DurabilitySettings(), CopyPolicy())
            (policy.hasState, policy.isSynchronous, settings.margin) = (true, true, .seconds(5))
            (settings.kinds, settings.redundancy, settings.store) = (["k": policy], .replicated(2), store)
            settings.waitsForCopies = size > 1 && waits
            machine = DurabilityMachine(node: "s", seed: stored == nil ? 1 : 2, settings: settings) { _ in nil }
            self.kinds = kinds
            if let stored { tell(.recalled(stored)) }
            tell(.sizeChanged(size))
            if seesMembers { see(["a": 1, "b": 2]) }
        }

        /// - Parameter others: their incarnations.
        func see(_ others: [NodeName: UInt64], draining: NodeName? = nil, gone: Departure.Way = .ended) {
            let members = others.merging(["s": 9]) { $1 }.sorted { $0.key < $1.key }.map {
                Member(
                    name: $0, incarnation: Incarnation(rawValue: $1), service: $0 == draining ? .draining : .inService)
            }
            let departures = machine.view?.members.map { Departure($0.name, $0.incarnation, gone) } ?? []
            tell(
                .viewChanged(
                    MemberView(version: 1, node: "s", status: .serving, members: members, departures: departures)))
            for replicaStore in replicaStores where others[replicaStore.name] != nil {
                var news = RosterNews(own: replicaStore, era: .zero, replicaStores: replicaStores, retired: [])
                news.writeCounts = counts
                news.share = shares[replicaStore.name] ?? .complete
                tell(.received(.keeps(kinds, asks: false, roster: news), from: replicaStore.name))
            }
        }

        func begin() { tell(.began(BegunInstance(1, Newcomer.activating, turns: 0, fenced: nil))) }

        /// - Returns: whether the call is acknowledged within a few seconds.
        func call() -> Bool {
            (turns, replicas) = (turns + 1, [])
            tell(.changed(1, turns))
            tell(.replyWaits(1, turns, changed: turns))
            wait(.seconds(7))
            return acknowledged == turns
        }

        /// - Returns: whether a process could start. A minute passes.
        func wakes() -> Bool {
            tell(.recoveryAsked(Ticket(recoveries.count + 1), Newcomer.activating))
            wait(.seconds(60))
            return if case .run? = recoveries.last { true } else { false }
        }

        func wait(_ time: Duration) {
            let end = now.advanced(by: time)
            while let next = machine.nextTick, next <= end {
                now = max(now, next)
                tell(.timePassed)
            }
            now = end
        }

        func tell(_ event: DurabilityEvent) {
            var effects: [DurabilityEffect] = []
            machine.handle(event, at: now, into: &effects)
            effects.forEach(perform)
        }

        private func perform(_ effect: DurabilityEffect) {
            switch effect {
            case .continueWork: tell(.workContinued)
            case .store(let ticket, .loadStates): tell(.storeAnswered(ticket, .states([:])))
            case .store(let ticket, .listStates):
                repairs += 1
                tell(.storeAnswered(ticket, .page([])))
            case .store(let ticket, let request):
                if case .saveRoster(let news, _) = request { disk.roster = (news, .none) }
                if case .saveWriteCounts(let counts) = request { disk.writeCounts = counts }
                tell(.storeAnswered(ticket, .done))
            case .send(.wrote(let count), "a"): told.append(count)
            case .send(.candidate(_, let copy), _): shown.append(copy)
            case .send(.fence(let questions, _), let peer):
                guard let verdict = verdicts[peer] else { return }
                let answers = questions.map { FenceAnswer(number: $0.number, $0.isRepeated ? verdict : .promised) }
                tell(.received(.answers(answers, serial: 1), from: peer))
            case .send(.state(let child, let copy), let peer) where verdicts[peer] != nil:
                replicas.append(peer)
                let isStored = !fullDisks.contains(peer)
                tell(.received(.held(child, copy.epoch, number: copy.number, isStored: isStored), from: peer))
            case .outranked:
                epoch = Epoch(Stamp(time: epoch.stamp.time + 1, incarnation: epoch.stamp.incarnation))
                tell(.renewed(1, epoch))
            case .recovered(_, let recovery): recoveries.append(recovery)
            case .tell(.uncleanFailover): uncleanFailovers += 1
            case .release(_, let tickets, nil): acknowledged = tickets.max() ?? 0
            case .snapshot(let stream):
                let mailbox = MailboxCopy(epoch: epoch, version: turns, since: epoch)
                tell(.took(stream, HandedState(bytes: [UInt8(turns)], mailbox: mailbox), changed: turns, isLast: false))
            default: break
            }
        }
    }

    @Test("a member that has forgotten a higher promise shows its tombstone to a host that only asks for its promise")
    func tombstoneForUnsurePromise() {
        func stamp(_ time: UInt64) -> Stamp { Stamp(time: time, incarnation: Incarnation(rawValue: 1)) }
        let host = Host()
        var first = FenceQuestion(number: 1, child: "x", epoch: Epoch(stamp(1)))
        let successor = FenceQuestion(number: 2, child: "x", epoch: Epoch(stamp(2)))
        host.tell(.received(.fence([first], roster: host.machine.roster.digest), from: "a"))
        host.tell(.received(.fence([successor], roster: host.machine.roster.digest), from: "b"))
        host.tell(.stopped([StoppedChild("x", at: stamp(3), kind: "k")], isAwaited: false))
        host.wait(Limits.promiseKept * 2)
        #expect(host.shown.isEmpty)
        (first.isRepeated, first.reads) = (true, false)
        host.tell(.received(.fence([first], roster: host.machine.roster.digest), from: "a"))
        #expect(host.shown == [.erased(at: stamp(3))])
    }

    @Test("a member that drains holds the second copy until it has left, if another is missing")
    func drainingReplica() {
        let host = Host()
        host.see(["a": 1], draining: "a")
        host.begin()
        #expect(host.call() && host.replicas == ["a"])
        host.see([:], gone: .left)
        #expect(!host.call())
        host.tell(.sizeChanged(1))
        #expect(host.call() && host.replicas == [])
    }

    @Test("a node that believes in a quorum acknowledges nothing alone, and says why", arguments: [false, true])
    func alone(isNew: Bool) {
        let host = Host()
        if !isNew { host.begin() }
        host.see([:])
        if isNew { host.begin() }
        #expect(!host.call() && host.machine.stalledChildren == [])
        host.wait(.seconds(7))
        let awaited = isNew ? ViewDoubt.noMajority.awaited : "another member to hold a copy"
        #expect(host.machine.stalls(of: host.machine.stalledChildren).map(\.awaited) == [awaited])
        host.see(["a": 1])
        #expect(host.call() && host.machine.stalledChildren == [])
    }

    @Test("members that lack a kind are not waited for, even when one is lost")
    func newKind() {
        let host = Host(kinds: [])
        host.begin()
        #expect(host.call())
        host.see(["a": 1])
        #expect(host.call())
    }

    @Test("a process goes on when its replica restarts while a lost directory is still waited for")
    func forgottenPromise() {
        let host = Host(store: .local)
        host.begin()
        #expect(host.call())
        let wiped = host.replicas == ["a"] ? 1 : 0
        host.replicaStores[wiped].id = 3
        host.see(wiped == 0 ? ["a": 3, "b": 2] : ["a": 1, "b": 4])
        host.verdicts[host.replicaStores[1 - wiped].name] = .unsure
        host.see(["a": 3, "b": 4])
        #expect(host.call())
    }

    @Test("a state that only a silent node can have is waited for, until that node is back without it")
    func silentReplica() {
        let host = Host()
        host.see(["a": 1], gone: .silent)
        host.replicaStores[0].id = 3
        host.see(["a": 3])
        #expect(!host.wakes() && !host.wakes())
        host.replicaStores[1].id = 4
        host.see(["a": 3, "b": 4])
        #expect(host.wakes())
    }

    @Test("a new process waits for a silent node that may have the only state of its id")
    func silentTwin() {
        let host = Host()
        host.see(["a": 1], gone: .silent)
        host.replicaStores[0].id = 3
        host.see(["a": 3])
        host.begin()
        #expect(!host.call())
        host.wait(.seconds(600))
        #expect(!host.call())
        host.tell(.missingGivenUp)
        #expect(host.call())
    }

    @Test("a replica that cannot write is replaced, and a reply has one copy only if no other node can")
    func fullDisks() {
        let host = Host(store: .local, size: 1)
        host.begin()
        let steps: [(full: Set<NodeName>, copies: UInt16)] = [
            (["a"], 2), (["b"], 2), (["a"], 2), (["a", "b"], 1), (["b"], 2), (["a", "b"], 1), (["a"], 2),
        ]
        for (full, copies) in steps {
            host.fullDisks = full
            #expect(host.call())
            #expect(host.machine.streams[1]?.lineage?.id.copies == copies, "\(full)")
            #expect(host.replicas.contains { !full.contains($0) } == (copies == 2), "\(full)")
        }
        #expect(host.uncleanFailovers >= 2)
    }

    @Test(
        "a reply leaves with one saved copy only under divergence, and then counts as an unclean failover",
        arguments: [true, false])
    func oneSavedCopy(waits: Bool) {
        let host = Host(store: .local, waits: waits)
        host.begin()
        #expect(host.call() && host.uncleanFailovers == 0)
        host.fullDisks = ["a", "b"]
        let isAnswered = host.call()
        #expect((host.uncleanFailovers > 0) == isAnswered)
        #expect(isAnswered == !waits)
        host.fullDisks = ["a"]
        #expect(host.call() && host.machine.streams[1]?.lineage?.id.copies == 2)
    }

    @Test(
        "directories that had handed their states over wait for the one that went on alone",
        arguments: [RosterNews.Share.behind, .complete])
    func lastNode(shareOfOther: RosterNews.Share) throws {
        let first = Host(store: .local)
        first.begin()
        #expect(first.call())
        var disk = first.disk
        let own = try #require(disk.roster?.news.own.id)
        disk.roster?.news.replaced = [own]
        let host = Host(store: .local, stored: disk, seesMembers: false)
        host.shares = ["a": shareOfOther]
        host.see(["a": 1])
        #expect([host.wakes(), host.wakes()] == [shareOfOther == .complete, shareOfOther == .complete])
        host.see(["a": 1, "b": 2])
        #expect(host.wakes())
    }

    @Test("one of two directories does not go on after a restart, until an operator gives up the other")
    func oneOfTwo() {
        let first = Host(store: .local, size: 2, seesMembers: false)
        first.replicaStores.removeLast()
        first.see(["a": 1])
        first.begin()
        #expect(first.call())
        let host = Host(store: .local, stored: first.disk, seesMembers: false)
        host.tell(.sizeChanged(1))
        host.see([:])
        #expect(!host.wakes() && !host.wakes())
        host.tell(.missingGivenUp)
        #expect(host.wakes())
    }

    @Test("a process whose replicas cannot read their directories sleeps late, and a repair follows")
    func failedReplicas() {
        let host = Host(store: .local, size: 1)
        var activating = Newcomer.activating
        activating.child.idle = .seconds(1)
        host.tell(.sleeperSeen)
        host.tell(.began(BegunInstance(1, activating, turns: 0, fenced: nil)))
        host.verdicts = ["a": .failed, "b": .failed]
        host.see(["a": 3, "b": 4])
        host.wait(.seconds(3))
        #expect(!host.machine.isSaved(1, changed: 0))
        host.wait(.seconds(60))
        #expect(host.machine.isSaved(1, changed: 0) && host.repairs == 1)
        host.tell(.ended(1, .other))
        host.wait(.seconds(60))
        #expect(host.repairs == 2)
    }

    @Test("an older copy of a directory does not stand in for a silent replica", arguments: [true, false])
    func olderDirectory(isOlder: Bool) {
        let first = Host(store: .local)
        first.begin()
        #expect(first.call())
        let copy = first.disk
        #expect(first.call())
        let host = Host(store: .local, stored: isOlder ? copy : first.disk)
        host.counts = first.told.suffix(1)
        host.see(["a": 1], gone: .silent)
        host.tell(.recoveryAsked(1, Newcomer.activating))
        host.wait(.seconds(10))
        host.see(["a": 1, "b": 5])
        host.tell(.recoveryAsked(2, Newcomer.activating))
        host.wait(.seconds(10))
        #expect(host.recoveries.map { if case .run = $0 { true } else { false } } == [!isOlder, true])
    }

    @Test("a member remembers a count through its restart, whatever a run that went back tells it")
    func rememberedCount() {
        let host = Host(store: .local)
        let count = WriteCount(replicaStore: 1, bootID: 1, start: 0, count: 5)
        for count in [count, WriteCount(replicaStore: 1, bootID: 2, start: 4, count: 9)] {
            host.tell(.received(.wrote(count), from: "a"))
        }
        host.wait(.seconds(60))
        #expect(host.told.count == 1, "an idle directory stops counting")
        #expect(Host(store: .local, stored: host.disk).machine.writeCounts.known[1] == count)
    }
}
