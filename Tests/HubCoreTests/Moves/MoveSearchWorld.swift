// SPDX-License-Identifier: Apache-2.0

@testable import HubCore

/// One child, the nodes that it may move between, and a caller that counts in it.
///
/// Both halves of a move, the mailboxes, the reconciler and what slices show are the real ones; the rest is the least
/// that a hub does between them. Time may pass at any moment, and a message that is lost is one that never comes.
struct MoveWorld: Hashable {
    var scope: Scope
    let mistake: Mistake?
    var nodes: [Node]
    /// On its way, in the order of the ranks: the same messages are the same state, whichever was sent first.
    var mail: [Letter] = []
    var caller = Caller()
    var lastStamp: UInt64 = 0
    var hasCrashed = false
    /// The node that crashed was more than a target.
    var hasLost = false
    var fault: String?

    struct Node: Hashable {
        var isUp = true
        /// What its hub does with the child.
        var child: HostedChild?
        /// Of an instance that is in service or was, and what was counted in it.
        var mailbox: Mailbox?
        var count: UInt8 = 0
        /// What a hidden instance took in.
        var taken: HandedState?
        /// What it shows of the child; what it has read of the others, and what comes next.
        var shown: HubCore.Copy?
        var read: [HubCore.Copy?]
        var unread: [[HubCore.Copy?]]
        var hasSeenCrash = false
        /// The highest epoch whose entry is gone.
        var ended = Epoch.none
    }

    struct Letter: Hashable {
        let from: Int
        let to: Int
        let message: MoveMessage
        let rank: UInt64
    }

    init(_ scope: Scope, mistake: Mistake? = nil) {
        self.scope = scope
        self.mistake = mistake
        let blank = [HubCore.Copy?](repeating: nil, count: scope.nodes)
        nodes = Array(repeating: Node(read: blank, unread: blank.map { _ in [] }), count: scope.nodes)
        nodes[0].child = HostedChild(slot: Self.slot, epoch: mint(), cause: .start)
        serve(nil, as: .newLineage, at: 0)
        check(at: 0)
        for node in nodes.indices.dropFirst() { (nodes[node].read[0], nodes[node].unread[0]) = (nodes[0].shown, []) }
    }

    static let names: [NodeName] = ["A", "B", "C"]
    static let id: ChildID = "counter"
    static func incarnation(_ node: Int) -> Incarnation { Incarnation(rawValue: UInt64(node + 1)) }
    static func epoch(_ time: UInt64) -> Epoch { Epoch(Stamp(time: time, incarnation: incarnation(0))) }

    static let slot: SlotReference = {
        var table = SlotTable(bits: 0)
        let slot = table.add(id.rawValue, hash: 0) ?? Slot(0)
        return table.reference(to: slot)
    }()

    private mutating func mint() -> Epoch {
        lastStamp += 1
        return Self.epoch(lastStamp)
    }

    private mutating func send(_ message: MoveMessage, from node: Int, to name: NodeName) {
        guard let to = Self.names.firstIndex(of: name), nodes[to].isUp else { return }
        let rank =
            switch message {
            case .offered(_, let epoch, _, _, _): epoch.stamp.time * 8
            case .accepted(_, let epoch, let isMade): epoch.stamp.time * 8 + (isMade ? 1 : 2)
            case .state(_, let epoch, _): epoch.stamp.time * 8 + 3
            case .declined(_, let epoch): epoch.stamp.time * 8 + 4 + UInt64(to)
            }
        let letter = Letter(from: node, to: to, message: message, rank: rank)
        if mail.contains(letter) { return }
        mail.insert(letter, at: mail.firstIndex { $0.rank > rank } ?? mail.count)
    }
}

// MARK: - What is read, and what follows

extension MoveWorld {
    /// Does about the child what the reconciler says, and shows what became of it.
    mutating func check(at node: Int) {
        guard nodes[node].isUp else { return }
        var before: HostedChild?
        repeat {
            before = nodes[node].child
            follow(Reconciler.order(for: facts(of: node)), at: node)
        } while nodes[node].child != before
        // Only a stop reads a passive copy.
        let copy = before.flatMap { $0.copy.status == .passive ? nil : $0.copy }
        guard nodes[node].shown != copy else { return }
        nodes[node].shown = copy
        for other in nodes.indices where other != node && nodes[other].isUp {
            nodes[other].unread[node].append(copy)
        }
    }

    private func facts(of node: Int) -> ChildFacts {
        let own = nodes[node]
        let members = nodes.indices.filter { nodes[$0].isUp || !own.hasSeenCrash }
        let isInformed = own.unread.allSatisfy(\.isEmpty)
        var facts = ChildFacts(
            node: Self.names[node], desiredEntry: .running(.permanent, isNew: false),
            owner: members.last.map { Self.names[$0] },
            own: own.child?.fact(incarnationBegan: .zero, members: Set(members.map(Self.incarnation))) ?? .nothing,
            duplicates: members.compactMap { other in
                own.read[other].map { DuplicateActivation(node: Self.names[other], copy: $0) }
            },
            serves: true, acceptsMoves: true, mayStart: isInformed, mayResume: isInformed, movesToOwner: false)
        facts.awaitsCount = true
        return facts
    }

    private mutating func follow(_ order: ReconcileOrder, at node: Int) {
        switch order {
        case .nothing, .move, .stopDesiring: break
        case .begin(let cause, _):
            nodes[node].child = HostedChild(slot: Self.slot, epoch: mint(), cause: cause)
            nodes[node].child?.phase = .starting
        case .withdraw where nodes[node].child?.arriving != nil: nodes[node].child?.phase = .ending
        case .withdraw: drop(at: node)
        case .end:
            decline(at: node)
            drop(at: node)
        case .renew(let met):
            decline(at: node)
            let epoch = mint()
            nodes[node].mailbox?.take(epoch, as: .newLineage)
            nodes[node].child?.epoch = epoch
            nodes[node].child?.turns = 0
            nodes[node].child?.met = met ?? .none
        case .count:
            let turns = nodes[node].mailbox?.version ?? 0
            nodes[node].child?.turns = turns + 1
        case .commit: tell(node) { $0.prepared() }
        case .arrived where nodes[node].child?.leaving?.stage == .committed:
            tell(node) { move in
                move.arrived(until: .zero)
                return .nothing
            }
        case .arrived: break
        case .activate(let isRestored):
            serve(nodes[node].taken, as: isRestored ? .newLineage : .unbroken, at: node)
        }
    }

    /// An instance goes into service.
    private mutating func serve(_ state: HandedState?, as line: Continuation, at node: Int) {
        guard let old = nodes[node].child else { return }
        var child = HostedChild(
            slot: Self.slot, epoch: old.epoch > nodes[node].ended ? old.epoch : mint(), cause: .move)
        child.phase = .active
        var mailbox = Mailbox(epoch: child.epoch, held: true)
        if let state { mailbox = Mailbox(continuing: state.mailbox, under: child.epoch, as: line) }
        _ = mailbox.open()
        (nodes[node].child, nodes[node].mailbox) = (child, mailbox)
        (nodes[node].count, nodes[node].taken) = (state?.bytes.first ?? 0, nil)
    }

    /// What the hub did with the child is forgotten; who waits there hears that the connection is gone.
    mutating func drop(at node: Int) {
        nodes[node].ended = max(nodes[node].ended, nodes[node].child?.epoch ?? .none)
        (nodes[node].child, nodes[node].mailbox, nodes[node].taken, nodes[node].count) = (nil, nil, nil, 0)
        if caller.isAt == node { caller.loseConnection() }
    }

    mutating func crash(_ node: Int) {
        (scope.crashes, hasCrashed, hasLost) = (0, true, nodes[node].child?.arriving == nil)
        drop(at: node)
        nodes[node] = Node(isUp: false, read: [], unread: [])
        mail.removeAll { $0.to == node }
    }

    mutating func seeCrash(at node: Int) {
        nodes[node].hasSeenCrash = true
        for other in nodes.indices where !nodes[other].isUp {
            (nodes[node].read[other], nodes[node].unread[other]) = (nil, [])
        }
    }
}

// MARK: - The source

extension MoveWorld {
    mutating func offer(from node: Int, to target: Int) {
        scope.offers -= 1
        let epoch = mistake == .epochReturns ? Self.epoch(2) : mint()
        let kept = nodes[node].child?.state?.state
        nodes[node].child?.move = .leaving(
            MoveSource(to: Self.names[target], under: epoch, .handover, kept: kept, at: .zero))
        send(.offered(Self.id, epoch, makesFirst: true), from: node, to: Self.names[target])
    }

    /// Tells the source's half of a move what happened, and does what it says.
    private mutating func tell(_ node: Int, _ event: (inout MoveSource) -> MoveSource.Action) {
        guard var move = nodes[node].child?.leaving else { return }
        let action = event(&move)
        nodes[node].child?.move = .leaving(move)
        switch action {
        case .nothing, .end: break
        case .giveUp: decline(at: node)
        case .seal: _ = nodes[node].mailbox?.seal()
        case .hand(let state):
            send(.state(Self.id, move.epoch, state), from: node, to: move.target)
            if mistake == .commitsUnprepared { tell(node) { $0.prepared() } }
        case .commit:
            let hasInstance = nodes[node].child?.phase == .active
            nodes[node].child?.phase = hasInstance ? .ending : .given
            let route = Route(node: move.target, epoch: move.epoch)
            for turn in nodes[node].mailbox?.redirect(to: route) ?? [] { refuse(turn, .redirect(route)) }
        }
    }

    /// The target does not take the child, or not in time: it goes on here, and what has no instance waits for one.
    private mutating func decline(at node: Int) {
        guard let child = nodes[node].child, let move = child.leaving else { return }
        nodes[node].child?.move = nil
        if !move.isCommitted { send(.declined(Self.id, move.epoch), from: node, to: move.target) }
        if child.phase == .active {
            _ = nodes[node].mailbox?.open()
        } else {
            nodes[node].child?.phase = .waiting
            if let kept = move.kept { nodes[node].child?.state = RetainedState(kept, since: .zero) }
        }
    }

    private func isLost(_ name: NodeName, to node: Int) -> Bool {
        nodes[node].hasSeenCrash && nodes.indices.contains { Self.names[$0] == name && !nodes[$0].isUp }
    }

    /// What is due is done, or given up.
    mutating func passTime(at node: Int) {
        guard let child = nodes[node].child else { return }
        switch (child.move, child.phase) {
        case (.arriving(let move), .hidden):
            send(.accepted(Self.id, move.id, isMade: true), from: node, to: move.source)
        case (.leaving(let move), let phase):
            let isOver = move.asked > 1 || isLost(move.target, to: node)
            switch move.stage {
            case .offered where !isOver:
                tell(node) { $0.asksAgain(at: .zero, timeout: .seconds(1)) ? .nothing : .giveUp }
                send(.offered(Self.id, move.epoch, makesFirst: true), from: node, to: move.target)
            case .committed where phase == .given && !isLost(move.target, to: node):
                send(.offered(Self.id, move.epoch, makesFirst: true), from: node, to: move.target)
            case .arrived where phase == .given: drop(at: node)
            case .offered, .sealing, .handing: decline(at: node)
            case .committed where phase == .given: decline(at: node)
            case .ending, .committed, .arrived: break
            }
        case (nil, .waiting):
            let epoch = mint()
            nodes[node].child?.epoch = epoch
            nodes[node].child?.phase = .starting
        default: break
        }
    }
}

// MARK: - Messages and instances

extension MoveWorld {
    mutating func receive(_ letter: Letter) {
        let (node, peer, child) = (letter.to, Self.names[letter.from], nodes[letter.to].child)
        switch letter.message {
        case .offered(_, let epoch, _, _, _):
            if let answer = answer(to: epoch, from: letter.from, at: node) { send(answer, from: node, to: peer) }
        case .accepted(_, let epoch, let isMade):
            if child?.leaving?.epoch == epoch {
                tell(node) { $0.accepted(isMade: isMade, isRunning: child?.phase == .active, mustLeave: false) }
            } else if isMade {
                send(.declined(Self.id, epoch), from: node, to: peer)
            }
        case .declined(_, let epoch):
            if child?.arriving?.id == epoch { nodes[node].child?.phase = .ending }
            guard let move = child?.leaving, move.epoch == epoch else { return }
            let isKept = move.stage == .committed && child?.phase == .given && move.kept != nil
            if move.stage == .offered || move.stage == .handing || isKept { decline(at: node) }
        case .state(_, let epoch, let state):
            guard var move = child?.arriving, move.id == epoch, child?.phase == .hidden else { return }
            if case .take(let state) = move.received(state, at: .zero) { nodes[node].taken = state }
            nodes[node].child?.move = .arriving(move)
        }
    }

    private mutating func answer(to epoch: Epoch, from source: Int, at node: Int) -> MoveMessage? {
        let own = nodes[node]
        if own.hasSeenCrash, !nodes[source].isUp { return nil }
        if let arriving = own.child?.arriving {
            if arriving.id < epoch { nodes[node].child?.phase = .ending }
            if arriving.id != epoch { return .declined(Self.id, epoch) }
            return arriving.offered() == .accept ? .accepted(Self.id, epoch, isMade: true) : nil
        }
        if own.read.contains(where: { $0?.status == .active && $0?.epoch ?? .none > epoch }) { return nil }
        let isCommitted = own.read.contains { $0?.status == .moved(to: Self.names[node], epoch) }
        if let child = own.child {
            guard child.leaving?.stage == .arrived, child.phase == .given else {
                let isTaken = child.epoch >= epoch && isCommitted
                return isTaken ? .accepted(Self.id, epoch, isMade: false) : .declined(Self.id, epoch)
            }
            drop(at: node)
        }
        if isCommitted { return .declined(Self.id, epoch) }
        var child = HostedChild(
            slot: Self.slot, epoch: epoch > nodes[node].ended ? epoch : mint(), cause: .move)
        child.phase = .starting
        child.move = .arriving(MoveTarget(epoch, from: Self.names[source], Self.incarnation(source)))
        nodes[node].child = child
        return nil
    }

    /// Whether the instance has something to say to its hub.
    func isDue(_ node: Node) -> Bool {
        switch node.child?.phase {
        case .starting, .ending: true
        case .hidden: node.child?.arriving?.stage == .taking
        case .active: node.child?.leaving?.stage == .sealing && node.mailbox?.isSealed ?? false
        default: false
        }
    }

    /// The instance says that it is made, took its state in, is sealed, or has ended.
    mutating func goOn(_ node: Int) {
        guard let child = nodes[node].child else { return }
        switch (child.phase, child.move) {
        case (.starting, .arriving(var move)):
            _ = move.made()
            nodes[node].child?.phase = .hidden
            nodes[node].child?.move = .arriving(move)
            send(.accepted(Self.id, move.id, isMade: true), from: node, to: move.source)
        case (.starting, _): serve(child.state?.state, as: .newLineage, at: node)
        case (.hidden, .arriving(var move)):
            _ = move.took()
            nodes[node].child?.move = .arriving(move)
            if mistake == .activatesUnasked { serve(nodes[node].taken, as: .unbroken, at: node) }
        case (.active, .leaving(let move)):
            guard !isLost(move.target, to: node), var copy = nodes[node].mailbox?.copy() else {
                return decline(at: node)
            }
            if mistake == .windowStays { copy.replies = [] }
            let state = HandedState(bytes: [nodes[node].count], mailbox: copy)
            tell(node) { $0.sealed(state) }
        case (.ending, .leaving(let move)):
            nodes[node].child?.phase = .given
            if isLost(move.target, to: node) { decline(at: node) }
        default: drop(at: node)
        }
    }
}
