// SPDX-License-Identifier: Apache-2.0

public import Distributed
public import ProcessHub

/// A set of accounts with transfers between them, whose balances survive a move.
public distributed actor Ledger: Handover {
    /// An account has insufficient funds.
    public struct Overdrawn: Error, Codable, Hashable, CustomStringConvertible {
        public let account: String
        public let balance: Int
        public var description: String { "\(account) has \(balance)" }
    }

    private var accounts: [String: Int] = [:]

    public init(_: NoArguments, actorSystem: HubActorSystem) { self.actorSystem = actorSystem }

    /// Adds to an account and returns the new balance, which wraps on overflow.
    public distributed func deposit(_ amount: Int, to account: String) -> Int {
        accounts[account, default: 0] &+= amount
        return accounts[account, default: 0]
    }

    public distributed func transfer(_ amount: Int, from source: String, to target: String) throws {
        let balance = accounts[source, default: 0]
        guard amount >= 0, balance >= amount else { throw Overdrawn(account: source, balance: balance) }
        accounts[source] = balance - amount
        accounts[target, default: 0] &+= amount
    }

    public distributed func balances() -> [String: Int] { accounts }

    public static var kind: ProcessKind { "ledger" }
    public static var errors: [any (Error & Codable & Sendable).Type] { [Overdrawn.self] }
    public static var idempotent: Set<MethodName> { ["balances()"] }

    public func prepareHandoverState() -> [String: Int] { accounts }
    public func alterHandoverState(_ received: [String: Int]) { accounts = received }
}
