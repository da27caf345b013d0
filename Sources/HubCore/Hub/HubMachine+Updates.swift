// SPDX-License-Identifier: Apache-2.0

// Decides a start with ``StartOptions/ExistingPolicy/update`` whose child exists. The child's host decides it, and not
// its owner, because only the host knows what the instance was made from. `Hosting+Updating.swift` does the work.
//
// Arguments are compared as bytes here. The requester has seen to it that equal values have equal bytes.

extension HubMachine {
    /// The node that has the child's instance, or will restart it; `nil` if there is none.
    mutating func host(toUpdate found: Registry.Found) -> NodeName? {
        guard hub.isRunning(found), let slot = found.slot else { return nil }
        if let child = hosting.children[slot], child.phase != .given { return hub.node }
        return hub.activation(of: slot)?.node ?? hub.failures(of: slot)?.host.node
    }

    /// Begins an update, refuses it, or makes it wait until the child is at rest.
    ///
    /// - Returns: `false` if the child has these arguments already. It then has the given tags too.
    mutating func update(_ slot: Slot, _ item: StartItem, _ request: OperationRequest, _ place: ItemPlace) -> Bool {
        guard let child = hub.registry.child(of: slot) else { return false }
        let isAtRest = hosting.updates[slot] == nil && !hosting.isOutdated(slot, &hub)
        let updated = child.updated(to: item.child)
        if isAtRest, child.kind == item.child.kind, updated == child { return false }
        var fault = isAtRest ? refusal(toUpdate: updated, slot, to: item.child.kind) : nil
        let restarts = isAtRest && fault == nil && updated.arguments != child.arguments
        let verdict = restarts ? hosting.deferUpdate(of: slot, request, &hub) : .goesOn
        if verdict == .fails { fault = .startFailed(.deferredUpdate, on: hub.node) }
        if let fault {
            acknowledgements.say(.decided(.failed(fault), stamp: .zero), place, &hub)
        } else if hub.registry.stamp(of: slot) > request.stamp {
            acknowledgements.say(.outdated(hub.registry.stamp(of: slot)), place, &hub)
        } else if rejectsIfTooOld(request, place) {
            return true
        } else if isAtRest, updated.arguments == child.arguments {
            revise(slot, to: updated, by: RequestID(node: hub.incarnation))
            return false
        } else if !(isAtRest && verdict == .goesOn && hosting.beginUpdate(slot, item, request, &hub)) {
            park(.start([item], .update), of: request, at: slot)
        }
        return true
    }

    private mutating func refusal(toUpdate child: Child, _ slot: Slot, to kind: ProcessKind) -> ChildFault? {
        if child.kind != kind { return .alreadyStarted(hub.activation(of: slot)) }
        if isDeclared(child.id) { return .refused(Declarations.refusalOfUpdate) }
        if let why = hub.refusal(ofTagsOf: child) { return .refused(why) }
        guard let penalty = hub.penalty(of: slot) else { return nil }
        return .startFailed(StartFault(penalty.errorCode, penalty.reason), on: hub.node)
    }

    /// Answers the requester of the child's update, if that has ended.
    mutating func answerUpdate(of slot: Slot) {
        hosting.forgetUpdateIfUnsealed(slot, &hub)
        guard let update = hosting.updates[slot] else { return }
        var fault: ChildFault?
        switch update.stage {
        case .sealing, .restarting, .trying: return
        case .failed(let reason): fault = reason
        case .recorded: break
        }
        hosting.updates[slot] = nil
        guard let chunk = open(update.request) else { return }
        let place = ItemPlace(chunk: chunk, place: update.item.place)
        if let fault { return acknowledgements.say(.decided(.failed(fault), stamp: .zero), place, &hub) }
        let position = hub.registry.replicateAgain(slot).number
        hub.decided.set(.starting(stamp: update.stamp, position: position, isOurs: false), of: place, slot: slot)
        acknowledgements.watch(slot, place, &hub)
    }
}
