// SPDX-License-Identifier: Apache-2.0

extension HubMachine {
    package var isLoadBalanced: Bool { hub.candidates.balances }

    /// The facts for ``Rebalancing/moves``. The caller asks for each move with ``HubEvent/rebalanceAsked(_:_:to:deadline:)``.
    ///
    /// - Parameter lacks: whether a member lacks a kind, as far as the caller knows.
    package func rebalancing(lacks: (NodeName, ProcessKind) -> Bool = { _, _ in false }) -> Result<
        Rebalancing, HubError
    > {
        var hub = hub  // Its queries are `mutating`.
        func refusal(_ code: HubError.Code, _ why: String) -> Result<Rebalancing, HubError> {
            .failure(HubError(code, "the hub cannot be rebalanced: \(why)", outcome: .notExecuted))
        }
        guard hub.candidates.balances else {
            let why =
                hub.candidates.places
                ? "its distribution chooses the nodes without comparing their costs" : "hashing keeps it even by itself"
            return refusal(.invalidConfiguration, "\(why). Use `.loadBalancer()`, or move single processes")
        }
        guard hub.acts, isInformed, !hub.isPartitioned else {
            return refusal(.partitioned, "this node has no quorum, or has not heard from the members. Try again later")
        }
        // Such a member would take each move for a pin, and place children apart from their parents.
        if hub.hasMemberWithoutParents { return refusal(.refused, "a member runs ProcessHub 1.6. Upgrade it first") }
        return .success(hub.rebalancing(lacks: lacks))
    }
}
