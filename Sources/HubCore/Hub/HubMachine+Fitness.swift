// SPDX-License-Identifier: Apache-2.0

// Performs what ``FitnessWatch`` decides. That watch compares this node's store and clock with the other members'. The
// node is unfit if they differ.
//
// An unfit node *fences itself*: it asks the members to leave it out of placement, which every version of the library
// understands, and moves its processes to them. Until its first comparison has a verdict, a node reads no other
// message, so it has nothing to undo.

extension HubMachine {
    mutating func take(_ event: FitnessEvent) {
        switch event {
        case .polled(let result): watchFitness { $0.polled(result, at: $1) }
        case .storeWentBack:
            renewStore(wentBack: true)
            watchFitness { $0.storeWentBack(at: $1) }
        }
    }

    /// Gives the watch the current members, so that it compares this node with any new ones.
    mutating func compareMembers() {
        guard fitness != nil, let view = hub.view else { return }
        var members: [NodeName: Incarnation] = [:]
        for member in view.members where member.name != hub.node {
            members[member.name] = member.incarnation
        }
        fitness?.weighted = Set(view.members.filter { $0.traits.weight > 0 }.map(\.name))
        watchFitness { $0.see(members, at: $1) }
    }

    mutating func watchFitness(_ change: (inout FitnessWatch, Instant) -> Void) {
        guard var watch = fitness.take() else { return }
        let hadOtherStore = watch.misconfiguration?.isOfStore == true
        watch.mayHost = hub.view?.status == .serving && !hub.isPartitioned
        change(&watch, hub.now)
        for action in watch.takeActions() {
            switch action {
            case .send(let message, let peer): hub.step.send(.fitness(message), to: peer)
            case .note(let note): hub.step.announce(.fitness(note))
            }
        }
        fitness = watch
        // The wait for the first verdict has just ended.
        if exchange(&hub.awaitsVerdict, with: watch.isWaiting), !watch.isWaiting { becameReady() }
        changeSelfFencing { $0.isUnfit = watch.misconfiguration != nil }
        showStatus()
        if hadOtherStore, !hasOtherStore { renewStore(wentBack: false) }
        if !withholdsRecalled, let records = recalled.take() { recall(records, []) }
    }

    var hasOtherStore: Bool { fitness?.misconfiguration?.isOfStore == true }

    /// Whether the registry entries read from the shared store are held back, because it is not yet known to be the
    /// members' store. Entries from a wrong store must not reach the members.
    var withholdsRecalled: Bool {
        fitness != nil && hub.settings.sharesStore
            && (hub.view?.status ?? .joining == .joining || hub.awaitsVerdict || hasOtherStore)
    }

    /// Writes all registry entries to the store again, because it lost data (`wentBack`) or has become the right store.
    private mutating func renewStore(wentBack: Bool) {
        hub.step.announce(.fitness(.storeRenewed(wentBack: wentBack)))
        if !wentBack { recalled = nil }
        sweep.recordsAll = true
        if hasFirstView { beginSweep() }  // the pass over all children, which now also saves their entries
    }
}
