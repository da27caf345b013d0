// SPDX-License-Identifier: Apache-2.0

internal import HubCore

// A *search* asks the other members for a child that this node's read table lacks. A registry may lag behind, so the
// node searches before it tells a caller that a child does not exist. The *read table* is this node's view of the
// registry.

extension HubRuntime {
    /// Asks the members for a child that the read table lacks. The answer comes within ``Limits/search``.
    func search(_ child: ChildID, done: @escaping @Sendable (SearchResult) -> Void) {
        guard (try? child.validate()) != nil else { return done(.absent) }
        guard handler.ready.isOpen else { return done(.unsure(.joining)) }
        guard let number = handler.searches.add(done) else { return done(.unsure(.leaving)) }
        driver.postSoon(.searchAsked(number, child))
    }

    /// Returns once the read table has the child, or no member runs it.
    func search(_ child: ChildID) async throws(HubError) {
        let promise = Promise<SearchResult>()
        search(child) { promise.fulfill($0) }
        if case .unsure(let doubt) = await promise.value(), !isOver { throw HubError(unsureOf: "\(child)", doubt) }
    }

    /// Finds the stored events of a child that the read table lacks, for its subscribers. `done` may never be called,
    /// and the subscribers then retry.
    func lookUpEvents(of child: ChildID, done: @escaping @Sendable (Recovery) -> Void) {
        guard storage?.isShared != false || areFormerMembersBack else { return }
        findSleeperForReaders(child) { result in
            // If nothing is stored, the child may run on another member. Search for it, and read the store again if it
            // does not, since it may just have gone to sleep.
            guard case .found(nil) = result, !(self.storage?.isShared == true && self.isOfEntity(child)) else {
                return done(result)
            }
            self.search(child) { if $0 == .absent { self.findSleeperForReaders(child, done: done) } }
        }
    }

    private func findSleeperForReaders(_ child: ChildID, done: @escaping @Sendable (Recovery) -> Void) {
        guard storage != nil else { return done(.found(nil)) }
        durability.ask({ .eventsAsked($0, child) }) { answer in
            // Only the state of a child that may sleep includes its specification, so any other state is not a
            // sleeper's.
            if case .found(let copy?) = answer.recovery, copy.child == nil { return done(.found(nil)) }
            done(answer.recovery)
        }
    }
}
