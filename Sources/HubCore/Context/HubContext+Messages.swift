// SPDX-License-Identifier: Apache-2.0

// Queues the hub's incoming messages, and sends messages to other members or to this node itself. The `tell…` methods
// bring a member up to date, for example when it connects.

extension HubContext {
    /// Queues a message. A peer's is dropped if the queue is full; this node's own, without an incarnation, never is.
    mutating func enqueue(_ message: HubMessage, from node: NodeName, _ incarnation: Incarnation?) {
        if incarnation != nil, intake.count >= Limits.waitingMessages { return }
        intake.append(Intake(message: message, node: node, incarnation: incarnation))
    }

    mutating func send(_ message: OperationMessage, to node: NodeName) {
        if node == self.node {
            enqueue(.operation(message), from: node, nil)
        } else if case .asked = message, registry.isSuperseded(member: node) {
            // It would reach another node of that name, which may have founded an empty cluster. The requester retries.
        } else if case .asked(let request) = message, request.isSpeculative, !registry.hasSummary(from: node),
            case .start(let items, _) = request.work
        {
            // This wake uses the caller's unconfirmed specification, and the peer has not yet said what it supports.
            // Answer "unknown" at once, so that the caller looks up the stored specification.
            let answers = items.map { ItemAnswer(place: $0.place, result: .decided(.failed(.unknown), stamp: .zero)) }
            send(.answered(request.operation, chunk: request.chunk, answers), to: request.asker)
        } else {
            step.send(.operation(message), to: node)
        }
    }

    /// Computes the recipients of each member's changes, for strategies that do not broadcast.
    mutating func chooseRecipients() {
        guard registry.needsChoice, let view else { return }
        let members = view.members.filter { registry.mayPassOn($0) }
        let recipients = members.map { settings.synchronization.recipients(of: $0, among: members) }
        registry.choose(recipients, among: members, at: now)
    }

    /// Broadcasts the kinds that this node cannot run. It repeats, because a message may be lost or arrive before its
    /// receiver sees this node.
    mutating func announceLacking(_ repeats: Int) {
        let lacked = candidates.lackedKinds(of: incarnation)
        guard !lacked.isEmpty, let view else { return }
        for member in view.members where member.name != node { step.send(.lacking(lacked), to: member.name) }
        guard repeats > 0 else { return }
        due.add(.lacking(repeats - 1), at: now.advanced(by: Limits.lackingRepeat))
    }

    mutating func tellLacking(to node: NodeName) {
        let lacked = candidates.lackedKinds(of: incarnation)
        if !lacked.isEmpty { step.send(.lacking(lacked), to: node) }
    }

    /// Sends this side's quorum information to a node that joins or reconnects.
    mutating func tellCluster(to node: NodeName) {
        if !quorum.isIdle || quorum.reset != .zero { step.send(.cluster(quorum.news(at: now)), to: node) }
    }

    /// Tells a node which children this node's configuration declares. Sends nothing if the list is too long for one
    /// message; the peers then never conclude that no member declares a child.
    mutating func tellDeclared(to node: NodeName) {
        if settings.declared.count <= Limits.peerRows { step.send(.declares(settings.declared), to: node) }
    }
}
