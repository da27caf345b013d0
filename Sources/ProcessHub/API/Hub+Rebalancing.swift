// SPDX-License-Identifier: Apache-2.0

public import HubCore

/// What came of a rebalancing. Each planned move is in exactly one of the two lists, which are sorted by id.
public struct RebalanceResult: Sendable {
    /// The moves that were made, or that a dry run would make.
    public fileprivate(set) var moves: [RebalanceMove] = []
    /// The other moves. After ``HubError/Code/deferred`` or ``HubError/Code/deadlineExceeded``, the process may still
    /// move when it can.
    public fileprivate(set) var failures: [(move: RebalanceMove, error: HubError)] = []

    /// Returns the moves if none has failed, and otherwise throws the first failure.
    @discardableResult
    public func get() throws(HubError) -> [RebalanceMove] {
        if let first = failures.first { throw first.error }
        return moves
    }
}

extension Hub {
    /// Evens out the costs of the members under the load balancer with few moves, and waits for those.
    ///
    /// Pinned processes stay, descendants follow their root, and no process becomes pinned. As in any move, only a kind
    /// with handover keeps its state. After a cancellation, the moves that have not begun fail with
    /// ``HubError/Code/cancelled``. See <doc:Strategies#Balancing-the-load>.
    ///
    /// - Parameters:
    ///   - dryRun: whether to return the moves without making them.
    ///   - deadline: for each move.
    /// - Throws: ``HubError``, and nothing has moved then: ``HubError/Code/invalidConfiguration`` under another
    ///   distribution, ``HubError/Code/partitioned`` if this node is not ready or has no quorum, and
    ///   ``HubError/Code/refused`` while a member runs 1.6.
    public func rebalance(
        dryRun: Bool = false, deadline: Duration = StartOptions.defaultDeadline
    ) async throws(HubError) -> RebalanceResult {
        let releases = runtime.deploys.releases
        let moves = try runtime.driver.inspect { $0.rebalancing(lacks: releases.lacks) }.get().moves
        if dryRun { return RebalanceResult(moves: moves) }
        let outcomes = await moves.results(atOnce: Limits.rebalanceMoves) { move in
            if Task.isCancelled { throw HubError(.cancelled, "\(move.id) was not moved", outcome: .notExecuted) }
            try await self.runtime.perform(move, deadline: deadline).outcome().check()
        }
        var result = RebalanceResult()
        for (move, outcome) in outcomes.sorted(by: { $0.0.id < $1.0.id }) {
            do {
                try outcome.get()
                result.moves.append(move)
            } catch {
                result.failures.append(
                    (move, error as? HubError ?? HubError(.cancelled, "\(error)", outcome: .unknown)))
            }
        }
        return result
    }

    package var isLoadBalanced: Bool { runtime.driver.inspect { $0.isLoadBalanced } }
}
