// SPDX-License-Identifier: Apache-2.0

// The requester's part in operations on children that have a parent.
//
// A new child's start goes to the node that its id hashes to, which puts concurrent starts of that id in order. That
// node may not know the parent yet, so the request names the root's owner, and the parent's start.
extension Requests {
    /// Why the operation's item at `index` cannot go ahead because of a parent, as far as this node can tell.
    func refusalForParent(_ work: AskedOperation.Work, _ index: Int, _ hub: inout HubContext) -> String? {
        guard case .start(let children, let options) = work,
            children[index].link != nil || !hub.registry.families.isEmpty
        else { return nil }
        // This node may have missed the stop of a child that it sees running, so the owner judges those. A 1.6 owner
        // cannot.
        guard !hub.isRunning(hub.registry.find(children[index].id)) || hub.hasMemberWithoutParents else { return nil }
        return hub.refusal(toStart: children[index], replaces: options.isDeclared)
    }

    /// Adds what this node knows of the child's parent.
    func addParent(to item: inout StartItem, _ hub: inout HubContext) {
        guard let parent = item.child.parent else { return }
        let link = hub.updated(ParentLink(to: parent))
        item.child.link = link
        item.placedOn = hub.owner(ofNew: link).map { [$0] } ?? []
    }
}
