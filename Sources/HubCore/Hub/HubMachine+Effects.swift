// SPDX-License-Identifier: Apache-2.0

// A *step* collects what the hub's machine decides while it handles one event. This file turns the step into effects,
// in a guaranteed order: the rows that local lookups read are published before callers are answered, and registry
// changes are sent before the results that refer to them.

extension HubMachine {
    mutating func finishStep(into effects: inout [HubEffect]) {
        // `rest` holds everything but rows and messages, and is `nil` in most steps.
        if let rest = hub.step.rest.take() {
            rest.begin(&effects)
            finishMessages(into: &effects)
            rest.end(&effects)
        } else {
            finishMessages(into: &effects)
        }
        if wantsToContinue() { effects.append(.continueWork) }
    }

    private mutating func finishMessages(into effects: inout [HubEffect]) {
        // Publish first: a message may complete an operation whose caller then calls the child on this node.
        if !hub.step.rows.isEmpty { effects.append(.publish(exchange(&hub.step.rows, with: []))) }
        let due = exchange(&registrySends, with: [])
        if effects.isEmpty { effects = due } else { effects += due }
        for (message, node) in exchange(&hub.step.sends, with: []) { effects.append(.send(message, to: node)) }
    }
}

extension HubStep.Rest {
    fileprivate func begin(_ effects: inout [HubEffect]) {
        for note in first { effects.append(.tell(note)) }
        for question in questions { effects.append(.ask(question)) }
        for question in placements { effects.append(.place(question)) }
        // Starts precede stops, because one step may order both for an instance.
        if !starts.isEmpty { effects.append(.startInstances(starts)) }
        if !opened.isEmpty { effects.append(.openInstances(opened)) }
        if !unsealed.isEmpty { effects.append(.unsealInstances(unsealed)) }
        if !renewals.isEmpty { effects.append(.renewInstances(renewals)) }
        if !handed.isEmpty { effects.append(.handOver(handed)) }
        if !suspended.isEmpty { effects.append(.suspendInstances(suspended)) }
        if !resumed.isEmpty { effects.append(.resumeInstances(resumed)) }
        if !acknowledged.isEmpty { effects.append(.acknowledgeInstances(acknowledged)) }
        if !parents.isEmpty { effects.append(.tellParents(parents)) }
    }

    fileprivate func end(_ effects: inout [HubEffect]) {
        if !sealed.isEmpty { effects.append(.sealInstances(sealed)) }
        if !counted.isEmpty { effects.append(.countTurns(counted)) }
        if !passivating.isEmpty { effects.append(.passivateInstances(passivating)) }
        if !sleeping.isEmpty { effects.append(.sleepInstances(sleeping)) }
        if !stops.isEmpty { effects.append(.stopInstances(stops)) }
        if let records { effects.append(.record(records)) }
        for (id, due) in answers { effects.append(.answer(OperationID(id), due)) }
        for (id, isRolledBack) in finished { effects.append(.finished(OperationID(id), isRolledBack: isRolledBack)) }
        for (id, fault) in failed { effects.append(.failed(OperationID(id), fault)) }
        for note in notes { effects.append(.tell(note)) }
        // Lookups follow the rows and notes, so that they do not find a state that this step has erased.
        for lookup in lookups { effects.append(.lookUp(lookup)) }
        if let drained { effects.append(.drained(moved: drained.moved, failed: drained.failed)) }
    }
}
