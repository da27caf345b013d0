// SPDX-License-Identifier: Apache-2.0

@testable import HubCore

/// Real `DurabilityMachine`s with no hub above them: any node starts an instance of one child at any time, and nothing
/// but the machine stops it. Messages and stores take any time, in any order. Only the rule for states protects the callers.
struct Duel {
    /// A clause of the rule, taken out by changing what a machine is told.
    enum Bug: CaseIterable, Sendable {
        case nothingIsRead, nothingIsPromised, silenceIsConsent, fenceIsNotChecked
        case unchangedIsNotConfirmed, repliesDoNotWait
        case fenceLetsWritesThrough
    }

    private enum Step {
        case event(DurabilityEvent)
        case store(StoreRequest, StoreTicket)
        case snapshot(SnapshotStreamID)
        case end(SnapshotStreamID)

        var isMessage: Bool { if case .event(.received) = self { true } else { false } }
    }

    private struct Instance {
        let node: Int
        let epoch: Epoch
        /// One byte for each update.
        var state: [UInt8]
        var turns: UInt64
    }

    private struct Disk {
        var state: FoundCopy?
        var fence = Epoch.none
        var roster: (news: RosterNews, floor: Epoch)?
        var writeCounts: [WriteCount] = []
    }

    private static let child = Child(id: "c", kind: "k")
    private let bug: Bug?
    private var chance: SeededGenerator
    private var settings = DurabilitySettings()
    private var machines: [DurabilityMachine] = []
    private var disks: [Disk]
    private var steps: [(node: Int, step: Step)] = []
    private var instances: [SnapshotStreamID: Instance] = [:]
    private var starts: [Ticket: Activating] = [:]
    /// What each waiting reply shows, and what had been acknowledged when its turn ran.
    private var replies: [Ticket: (shown: [UInt8], known: [UInt8])] = [:]
    /// A node that is paused, or cut off.
    private var slow: Int?
    private var now = Instant(nanoseconds: 0, wallMilliseconds: 1_000)
    private var last: UInt64 = 0
    private var updates: UInt8 = 0
    /// The highest epoch that has answered from a state, which no earlier instance may change any more.
    private var answering = Epoch.none
    private(set) var acknowledged: [UInt8] = []
    private(set) var fault: String?

    init(seed: UInt64, bug: Bug? = nil) {
        self.bug = bug
        chance = SeededGenerator(seed: seed)
        disks = Array(repeating: Disk(), count: 3 + Int(seed / 3 % 3))
        var policy = CopyPolicy()
        (policy.hasState, policy.isSynchronous) = (true, true)
        settings.kinds = [Self.child.kind: policy]
        settings.store = [.none, .local, .shared][Int(seed % 3)]
        if settings.store == .none { settings.redundancy = .replicated(2 + below(2)) }
        settings.waitsForCopies = true
        settings.storeReadsInWrites = seed % 6 == 5
        settings.storeWritesInOrder = seed % 12 == 11 || seed % 12 == 2
        settings.kinds[Self.child.kind]?.mayBeBlank = settings.storeWritesInOrder
        for node in disks.indices { boot(node) }
        while !steps.isEmpty { take(0) }
        for _ in 0..<60 where fault == nil { act() }
    }

    private mutating func below(_ bound: Int) -> Int { Int(chance.next() % UInt64(bound)) }
    private func name(_ node: Int) -> NodeName { NodeName(rawValue: "\(node)") }

    private mutating func mint() -> UInt64 {
        last += 1
        return last
    }

    private mutating func boot(_ node: Int) {
        let machine = DurabilityMachine(node: name(node), seed: chance.next(), settings: settings) { _ in
            ChildRegistration(kind: Self.child.kind, route: nil)
        }
        if node < machines.count { machines[node] = machine } else { machines.append(machine) }
        var stored = StoredDurability()
        stored.roster = disks[node].roster
        stored.writeCounts = disks[node].writeCounts
        stored.heedsFences = settings.storeReadsInWrites
        tell(node, .recalled(stored))
        let members = disks.indices.map { Member(name: name($0), incarnation: Incarnation(rawValue: UInt64($0 + 1))) }
        tell(node, .viewChanged(MemberView(version: 1, node: name(node), status: .serving, members: members)))
    }

    // MARK: The adversary

    private mutating func act() {
        let node = below(disks.count)
        switch below(20) {
        case 0..<3:
            // Clocks differ, so a later start may have a lower epoch.
            let time = (now.wallMilliseconds + UInt64(below(2_000))) << 16 + mint()
            let epoch = Epoch(Stamp(time: time, incarnation: Incarnation(rawValue: UInt64(node + 1))))
            let ticket = mint()
            let activating = Activating(Self.child, under: epoch)
            starts[ticket] = activating
            tell(node, .recoveryAsked(ticket, activating))
        case 3..<11: turn()
        case 11..<14:
            now = Instant(nanoseconds: now.nanoseconds + 1_100_000_000, wallMilliseconds: now.wallMilliseconds + 1_100)
            for node in disks.indices where node != slow { tell(node, .timePassed) }
        case 14..<17:
            // What was sent to it meanwhile may be lost.
            if below(2) == 0 { steps.removeAll { $0.node == slow && $0.step.isMessage } }
            slow = below(3) == 0 ? nil : below(2) == 0 ? node : someInstance().flatMap { instances[$0]?.node }
        case 17..<19 where settings.store != .none:
            // The node restarts with its disk. Messages to it may still arrive.
            steps.removeAll { $0.node == node && !$0.step.isMessage }
            instances = instances.filter { $0.value.node != node }
            boot(node)
        case 19: if let stream = someInstance() { end(stream) }
        default: break
        }
        for _ in 0..<(below(3) == 0 ? below(10) : 200) {
            let ready = steps.indices.filter { steps[$0].node != slow }
            if ready.isEmpty { return }
            take(ready[below(ready.count)])
        }
    }

    private mutating func someInstance() -> SnapshotStreamID? {
        instances.isEmpty ? nil : instances.keys.sorted()[below(instances.count)]
    }

    private mutating func turn() {
        guard let stream = someInstance(), var instance = instances[stream] else { return }
        if below(3) > 0 {
            updates += 1
            instance.state.append(updates)
        }
        instance.turns += 1
        instances[stream] = instance
        let ticket = mint()
        replies[ticket] = (instance.state, acknowledged)
        tell(instance.node, .changed(stream, instance.turns))
        tell(instance.node, .replyWaits(stream, ticket, changed: instance.turns))
        if bug == .repliesDoNotWait { reply(ticket) }
    }

    private mutating func reply(_ ticket: Ticket) {
        guard let (shown, known) = replies.removeValue(forKey: ticket) else { return }
        guard shown.starts(with: known), shown.starts(with: acknowledged) || acknowledged.starts(with: shown) else {
            return fault = "a reply shows \(shown), although \(acknowledged) was acknowledged"
        }
        if shown.count > acknowledged.count { acknowledged = shown }
    }

    private mutating func end(_ stream: SnapshotStreamID) {
        if let instance = instances.removeValue(forKey: stream) { tell(instance.node, .ended(stream, .other)) }
    }

    // MARK: The machines' surroundings

    private mutating func take(_ place: Int) {
        let (node, step) = steps.remove(at: place)
        switch step {
        case .event(let event): tell(node, planted(in: event))
        case .store(let request, let ticket):
            var answer =
                isFenced(request, ticket) ? .refused : perform(request, on: settings.store == .shared ? 0 : node)
            if settings.storeReadsInWrites, case .done = answer, below(4) > 0 {
                if case .checkedState = ticket { answer = perform(.loadFence(Self.child.id), on: 0) }
                if case .fence = ticket { answer = perform(.loadStates([Self.child.id]), on: 0) }
            }
            steps.append((node, .event(.storeAnswered(ticket, answer))))
        case .end(let stream): end(stream)
        case .snapshot(let stream):
            guard let instance = instances[stream] else { return }
            let mailbox = MailboxCopy(epoch: instance.epoch, version: instance.turns, since: instance.epoch)
            let isBlank = settings.storeWritesInOrder && instance.state.isEmpty
            let state = HandedState(bytes: isBlank ? HandedState.blankBytes : instance.state, mailbox: mailbox)
            tell(node, .took(stream, state, changed: instance.turns, isLast: false))
        }
    }

    private func isFenced(_ request: StoreRequest, _ ticket: StoreTicket) -> Bool {
        guard settings.storeReadsInWrites, bug != .fenceLetsWritesThrough else { return false }
        switch (request, ticket) {
        case (.saveState(_, let copy), .checkedState):
            return copy.epoch < disks[0].fence
        default: return false
        }
    }

    private mutating func perform(_ request: StoreRequest, on disk: Int) -> StoreAnswer {
        switch request {
        case .saveState(_, let copy):
            if disks[disk].state?.isNewer(than: copy) == true { return .refused }
            if settings.store == .shared, copy.epoch < answering, disks[disk].state != nil {
                fault = "a replaced instance has saved \(copy.state.bytes) after its successor's answer"
            }
            disks[disk].state = copy
        case .loadStates: return .states(disks[disk].state.map { [Self.child.id: $0] } ?? [:])
        case .saveFence(_, let epoch, _):
            if disks[disk].fence > epoch { return .refused }
            disks[disk].fence = epoch
        case .loadFence: return .fence(bug == .fenceIsNotChecked ? .none : disks[disk].fence)
        case .saveWriteCounts(let counts): disks[disk].writeCounts = counts
        case .saveRoster(let news, let floor):
            disks[disk].roster = (news, max(floor, disks[disk].roster?.floor ?? .none))
        default: break
        }
        return .done
    }

    private mutating func tell(_ node: Int, _ event: DurabilityEvent) {
        var effects: [DurabilityEffect] = []
        machines[node].handle(event, at: now, into: &effects)
        for effect in effects {
            switch effect {
            case .send(let message, let peer): send(message, from: node, to: Int(peer.rawValue) ?? 0)
            case .store(let ticket, let request): steps.append((node, .store(request, ticket)))
            case .continueWork: steps.append((node, .event(.workContinued)))
            case .snapshot(let stream): steps.append((node, .snapshot(stream)))
            case .merge(let number, _, _, _): steps.append((node, .event(.merged(number, nil))))
            case .outranked(let instance, _), .outdated(let instance, _):
                if let stream = instances.first(where: { $0.value.epoch == instance.epoch })?.key {
                    steps.append((node, .end(stream)))
                }
            case .release(let stream, let tickets, nil):
                if let instance = instances[stream], disks[0].state != nil {
                    answering = max(answering, instance.epoch)
                }
                for ticket in tickets { reply(ticket) }
            case .recovered(let ticket, .run(let copy, _, let fenced)):
                guard let activating = starts.removeValue(forKey: ticket) else { continue }
                let (state, turns) = (copy?.state.bytes ?? [], copy?.turns ?? 0)
                instances[ticket] = Instance(node: node, epoch: activating.epoch, state: state, turns: turns)
                tell(node, .began(BegunInstance(ticket, activating, turns: turns, fenced: fenced)))
            default: break
            }
        }
    }

    private mutating func send(_ message: CopyMessage, from node: Int, to peer: Int) {
        var answer: CopyMessage?
        switch (bug, message) {
        case (.silenceIsConsent, .fence(let questions, _)) where peer == slow || below(2) == 0:
            answer = .answers(questions.map { FenceAnswer(number: $0.number, .promised) }, serial: 0)
        case (.unchangedIsNotConfirmed, .unchanged(let child, let epoch, let number)):
            answer = .held(child, epoch, number: number)
        default: return steps.append((peer, .event(.received(message, from: name(node)))))
        }
        if let answer { steps.append((node, .event(.received(answer, from: name(peer))))) }
    }

    private func planted(in event: DurabilityEvent) -> DurabilityEvent {
        switch (bug, event) {
        case (.nothingIsRead, .received(.candidate(let candidate, var copy), let peer)):
            (copy.state.stateVersion, copy.number) = (0, 0)
            return .received(.candidate(candidate, copy), from: peer)
        case (.nothingIsPromised, .received(.refused(let child, let epoch, _), let peer)):
            return .received(.held(child, epoch, number: .max), from: peer)
        default: return event
        }
    }
}
