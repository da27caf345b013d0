// SPDX-License-Identifier: Apache-2.0

internal import Distributed
internal import HubCore

// The caller's side of a transaction: `TransactionScope` records the closure's calls, which then run as one chain
// through the entities. `Participant.swift` describes the protocol.

extension Hub {
    /// Makes the calls of a closure take effect together, or not at all.
    ///
    /// ```swift
    /// try await hub.transaction {
    ///     try await ada.withdraw(5)
    ///     try await bob.deposit(5)
    /// }
    /// ```
    ///
    /// The closure runs once, unless the node is overloaded, and only records its calls. They go to at most 16
    /// entities of this hub, and return nothing.
    ///
    /// Inside ``withIdempotencyKey(_:isolation:_:)``, the transaction happens once. The hub needs
    /// ``HubConfiguration/allowsTransactions``. See <doc:Transactions>.
    ///
    /// The entities take their turns in the order of their ids, and each runs its methods in the order of your calls. A
    /// task that outlives a method is not undone. On the caller's side, an interceptor sees one call, named
    /// `(transaction)`.
    ///
    /// One entity remembers the idempotency key, for its `keyRetention` and even after it stops. That is the lead, or
    /// else the entity whose id sorts first. A repeat may make its calls in another order.
    ///
    /// The closure cannot call `hub.stop` or `hub.erase`, so call a method that uses `context.stop()`. It cannot
    /// contain another transaction or an idempotency key, nor call a kind that saves at intervals.
    ///
    /// - Parameters:
    ///   - isolation: the caller's actor, on which the closure runs.
    ///   - body: makes the calls.
    /// - Throws: the error of the closure or of a method, and nothing has changed then. ``HubError`` as a call does,
    ///   or with ``HubError/Code/invalidConfiguration`` for what cannot be part of a transaction.
    public func transaction(isolation: isolated (any Actor)? = #isolation, _ body: () async throws -> Void) async throws
    {
        let transactions = try checkMayBegin()
        let scope = TransactionScope(.closure(id), under: CallFrame.current.purpose)
        try await scope.run(isolation: isolation, body)
        // If the closure made no calls, there is nothing to do.
        guard let (step, keys) = try scope.recorded() else { return }
        do {
            try await transactions.perform(step, key: keys.first)
        } catch let error as HubError where error.code == .keyReused && keys.count > 1 {
            try await transactions.perform(step, key: keys.last)
        }
    }

    /// Makes one call of an entity, the *lead*, take effect together with the calls that its method includes.
    ///
    /// ```swift
    /// let number = try await hub.transaction(from: tenant) { try await $0.open(draft) }
    /// ```
    ///
    /// The method adds calls with ``Entity/include(_:_:)``. Its result must have less than 256 KiB. Inside
    /// ``withIdempotencyKey(_:isolation:_:)``, the transaction happens once, and a repeat returns the same result.
    /// See <doc:Transactions>.
    ///
    /// - Parameters:
    ///   - lead: an entity of this hub.
    ///   - isolation: the caller's actor, on which the closure runs.
    ///   - call: makes one call of the lead, and no other. When that call returns a result, the transaction has
    ///     committed, whatever the closure does next.
    /// - Returns: what the closure returns.
    /// - Throws: the error of any of the methods, and nothing has changed then. ``HubError`` as
    ///   ``transaction(isolation:_:)`` does.
    public func transaction<Lead: Entity, Value>(
        from lead: Lead, isolation: isolated (any Actor)? = #isolation, _ call: (Lead) async throws -> Value
    ) async throws -> Value {
        let transactions = try checkMayBegin()
        guard lead.id.hub == id else {
            throw HubError(inTransaction: "\(lead.id) cannot lead a transaction of hub \(id): use its own hub")
        }
        let scope = TransactionScope(
            .closureOfLead(lead.id) { try await transactions.perform($0, key: $1) }, under: CallFrame.current.purpose)
        let reference = try Lead.resolve(id: lead.id, using: lead.actorSystem)
        let value = try await scope.run(isolation: isolation) { try await call(reference) }
        // A call without a result has only been recorded, so that a second call is refused before anything changes.
        _ = try await scope.commitLead()
        return value
    }

    /// Throws unless the current task may begin a transaction.
    private func checkMayBegin() throws(HubError) -> Transactions {
        let frame = CallFrame.current
        try frame.purpose?.transaction?.refuse("begin another transaction", instead: "make all calls in one")
        // Refuse if this task is part of a method call that a process is running.
        guard frame.turn?.awaitsCurrentTask != true else {
            throw HubError(
                inTransaction: "a process cannot begin a transaction in a call: use a send, or begin it in an activity")
        }
        guard let transactions = runtime.handler.transactions else {
            throw HubError(withoutTransactions: id, on: node.name)
        }
        try transactions.waiting.checkRoom(for: frame, in: id)
        return transactions
    }
}

extension Entity {
    /// Adds calls of another entity to the transaction that this method leads.
    ///
    /// ```swift
    /// state.last += 1
    /// try await include(context.hub[Ticket.self, "\(key).\(state.last)"]) { try await $0.open(draft) }
    /// ```
    ///
    /// The calls are only recorded, and run after this method has returned. If one throws, this method is undone too,
    /// and the caller of ``Hub/transaction(from:isolation:_:)`` gets the error. A lead can include 15 entities, and
    /// each of them several times.
    ///
    /// - Parameters:
    ///   - other: another entity of this hub.
    ///   - calls: calls methods that return nothing.
    /// - Throws: the closure's error, and none of its calls is included then. ``HubError`` if this method leads no
    ///   transaction, or a call cannot be part of it. That fails the transaction, even if you catch it.
    public func include<Other: Entity>(_ other: Other, _ calls: (Other) async throws -> Void) async throws {
        let reference = try Other.resolve(id: other.id, using: actorSystem)
        try await TransactionScope.include(in: id) { try await calls(reference) }
    }
}
