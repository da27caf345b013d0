// SPDX-License-Identifier: Apache-2.0

// A child may *require* labels. A node that has them all is *fit* for it, and ``Candidates`` chooses no other. A child
// without a fit member has no owner, and waits.
//
// A node's labels are fixed for its incarnation, and each node knows its own. So an unfit node refuses the child
// whatever the others believe.

extension HubContext {
    /// Whether the node is a member that lacks one of the labels.
    func isUnfit(_ name: NodeName, for requirement: [String: String]) -> Bool {
        !requirement.isEmpty && view?[name]?.traits.labels.meet(requirement) == false
    }

    /// Whether this node must not run the child.
    @inline(__always)
    mutating func isUnfit(for slot: Slot) -> Bool {
        registry.hasRequirement(slot) && isUnfit(node, for: registry.requirement(of: slot))
    }

    mutating func lacksFitMember(_ slot: Slot) -> Bool {
        registry.hasRequirement(slot) && !candidates.hasMember(meeting: registry.requirement(of: slot))
    }

    /// The node that a child's requirement makes it wait for, in words that follow "waits for".
    mutating func awaitedForRequirement(by slot: Slot) -> String? {
        guard registry.hasRequirement(slot), owner(of: slot) == nil else { return nil }
        let labels = registry.requirement(of: slot).asLabels
        if lacksFitMember(slot) { return "a member in service with the labels \(labels)" }
        return isPlacedLater(slot) ? nil : "a member with the labels \(labels) that may run it and has its kind"
    }

    /// Why a new child cannot be started with its requirement.
    mutating func refusal(ofRequirement child: Child) -> String? {
        guard !child.requires.isEmpty, !isRunning(registry.find(child.id)) else { return nil }
        if settings.entities.contains(child.kind) { return "an entity cannot require labels: use a supervised process" }
        if hasMemberWithoutParents { return "a member runs ProcessHub 1.6, which ignores `requires`: upgrade it first" }
        guard child.restart == .temporary, !candidates.hasMember(meeting: child.requires) else { return nil }
        return "no member has the labels \(child.requires.asLabels), and a temporary child cannot wait for one"
    }

    /// Why a start must not keep or update the existing child. Its caller would rely on labels that may be missing.
    mutating func refusal(toKeep slot: Slot, as child: Child) -> String? {
        guard !child.requires.isEmpty, case let own = registry.requirement(of: slot), own != child.requires else {
            return nil
        }
        return
            "it requires \(own.isEmpty ? "no labels" : own.asLabels), which cannot change: stop it, and start it again"
    }
}
