// SPDX-License-Identifier: Apache-2.0

public import Distributed
public import ProcessHub

/// A set of accounts with transfers between them, whose balances survive a move.
public distributed actor Ledger: Replicated {
    /// An account has insufficient funds.
    public struct Overdrawn: Error, Codable, Hashable, CustomStringConvertible {
        /// The source of the refused transfer.
        public let account: String
        /// The account's balance, which the transfer left unchanged.
        public let balance: Int
        public var description: String { "\(account) has \(balance)" }
    }

    private var accounts: [String: Int] = [:]

    /// Creates a ledger in which every account has a balance of 0.
    public init(_: NoArguments, actorSystem: HubActorSystem) { self.actorSystem = actorSystem }

    /// Adds to an account and returns the new balance, which wraps on overflow.
    public distributed func deposit(_ amount: Int, to account: String) -> Int {
        accounts[account, default: 0] &+= amount
        return accounts[account, default: 0]
    }

    /// Moves an amount, or throws `Overdrawn` if it is negative or exceeds the source's balance.
    public distributed func transfer(_ amount: Int, from source: String, to target: String) throws {
        let balance = accounts[source, default: 0]
        guard amount >= 0, balance >= amount else { throw Overdrawn(account: source, balance: balance) }
        accounts[source] = balance - amount
        accounts[target, default: 0] &+= amount
    }

    /// Returns the balance of each account that a deposit or a transfer has touched.
    public distributed func balances() -> [String: Int] { accounts }

    /// `ledger`.
    public static var kind: ProcessKind { "ledger" }
    /// Callers receive `Overdrawn` unchanged.
    public static var errors: [any (Error & Codable & Sendable).Type] { [Overdrawn.self] }
    /// Only `balances()` is retried when its outcome is unknown.
    public static var idempotent: Set<MethodName> { ["balances()"] }

    /// Returns the balances by account.
    public func prepareHandoverState() -> [String: Int] { accounts }
    /// Replaces all balances.
    public func alterHandoverState(_ received: [String: Int]) { accounts = received }
}
