// SPDX-License-Identifier: Apache-2.0

// Turns a step into effects, each once and in an order that callers may rely on: readers know before callers are answered,
// and desired children travel before the results that speak of them.

extension HubMachine {
    mutating func finishStep(into effects: inout [HubEffect]) {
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
        // A message may tell another node's caller that something is done, who then asks this node for it.
        if !hub.step.rows.isEmpty { effects.append(.publish(exchange(&hub.step.rows, with: []))) }
        let told = exchange(&registrySends, with: [])
        if effects.isEmpty { effects = told } else { effects += told }
        for (message, node) in exchange(&hub.step.sends, with: []) { effects.append(.send(message, to: node)) }
    }
}

extension HubStep.Rest {
    /// What comes before messages.
    fileprivate func begin(_ effects: inout [HubEffect]) {
        for note in first { effects.append(.tell(note)) }
        for question in questions { effects.append(.ask(question)) }
        for question in placements { effects.append(.place(question)) }
        // What is begun and ended in one step is ended after it was begun.
        if !starts.isEmpty { effects.append(.startInstances(starts)) }
        if !opened.isEmpty { effects.append(.openInstances(opened)) }
        if !unsealed.isEmpty { effects.append(.unsealInstances(unsealed)) }
        if !handed.isEmpty { effects.append(.handOver(handed)) }
        if !renewals.isEmpty { effects.append(.renewInstances(renewals)) }
        if !suspended.isEmpty { effects.append(.suspendInstances(suspended)) }
        if !resumed.isEmpty { effects.append(.resumeInstances(resumed)) }
    }

    /// What comes after readers know, and after others hear of it.
    fileprivate func end(_ effects: inout [HubEffect]) {
        if !sealed.isEmpty { effects.append(.sealInstances(sealed)) }
        if !counted.isEmpty { effects.append(.countTurns(counted)) }
        if !stops.isEmpty { effects.append(.stopInstances(stops)) }
        if let records { effects.append(.record(records)) }
        for (id, told) in answers { effects.append(.answer(OperationID(id), told)) }
        for (id, isRolledBack) in finished { effects.append(.finished(OperationID(id), isRolledBack: isRolledBack)) }
        for note in notes { effects.append(.tell(note)) }
        if let drained { effects.append(.drained(moved: drained.moved, failed: drained.failed)) }
    }
}
