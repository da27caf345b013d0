// SPDX-License-Identifier: Apache-2.0

// A node is stranded while it reaches its peers but not the authority, or has stepped aside. It says so, all members leave
// it out of placement, and it moves its instances to their new owners. If every node is stranded, nothing moves.

extension HubMachine {
    mutating func changeStranding(_ change: (inout Stranding) -> Void) {
        let before = hub.stranding
        change(&hub.stranding)
        guard hub.stranding != before else { return }
        announceStranding()
        strandingChanged()
    }

    mutating func heard(isStranded: Bool, from peer: NodeName) {
        if hub.stranding.hear(isStranded, from: peer, at: hub.now) { strandingChanged() }
    }

    mutating func strandingDue() {
        hub.stranding.isScheduled = false
        if hub.stranding.isOwn { announceStranding() }
        if hub.stranding.expire(at: hub.now) { strandingChanged() } else { scheduleStranding() }
    }

    private mutating func announceStranding() {
        for member in hub.view?.members ?? [] where member.name != hub.node {
            hub.step.send(.stranded(hub.stranding.isOwn), to: member.name)
        }
    }

    private mutating func strandingChanged() {
        hub.candidates.stranded = hub.stranding.nodes(on: hub.node)
        if let view = hub.view { hub.candidates.see(view, isDraining: hub.drain != nil) }
        if hub.stranding.isOwn, hub.stranding.movesFrom > hub.now {
            hub.due.add(.confirmation, at: hub.stranding.movesFrom)
        }
        scheduleStranding()
        beginSweep()
        requests.wakeOperations(&hub)
        requests.askAgainElsewhere(&hub)
    }

    private mutating func scheduleStranding() {
        guard !hub.stranding.isScheduled, !hub.candidates.stranded.isEmpty else { return }
        hub.stranding.isScheduled = true
        hub.due.add(.stranding, at: hub.now.advanced(by: Limits.strandedRepeat))
    }
}
