// SPDX-License-Identifier: Apache-2.0

// What this node tells other members, and itself.

extension HubContext {
    mutating func enqueue(_ message: HubMessage, from node: NodeName, _ incarnation: Incarnation?) {
        if incarnation != nil, intake.count >= Limits.waitingMessages { return }
        intake.append(Intake(message: message, node: node, incarnation: incarnation))
    }

    /// To another node, or to this one, which hears of it in its turn.
    mutating func send(_ message: OperationMessage, to node: NodeName) {
        if node == self.node {
            enqueue(.operation(message), from: node, nil)
        } else {
            step.send(.operation(message), to: node)
        }
    }

    /// Whom each member tells what changes, where not everybody tells everybody.
    mutating func chooseRecipients() {
        guard registry.needsChoice, let view else { return }
        let members = view.members.filter { registry.mayPassOn($0) }
        let recipients = members.map { settings.synchronization.recipients(of: $0, among: members) }
        registry.choose(recipients, among: members, at: now)
    }

    /// Tells all members what this node cannot run, and again after a while: a message may be lost, or come before its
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

    /// Who joins, or was away, hears what this side knows of the cluster.
    mutating func tellCluster(to node: NodeName) {
        if !quorum.isIdle { step.send(.cluster(quorum.news(at: now)), to: node) }
    }

    /// Whoever names too many for one message says nothing: then the others never take a child for undeclared.
    mutating func tellDeclared(to node: NodeName) {
        if settings.declared.count <= Limits.peerRows { step.send(.declares(settings.declared), to: node) }
    }
}
