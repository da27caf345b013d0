// SPDX-License-Identifier: Apache-2.0

public import ProcessHub

/// The kinds that `phub node` can run.
public enum DemoKinds {
    /// The id of the hub that `phub node` runs.
    public static let hub: HubID = "demo"
    /// The types, for `HubConfiguration.processes`.
    public static let all: [any HubProcess.Type] = [
        Counter.self, Ledger.self, Ticker.self, Crasher.self, Slow.self, Auction.self,
    ]
    /// The kind names, in the order of `all`.
    public static let names = [Counter.kind, Ledger.kind, Ticker.kind, Crasher.kind, Slow.kind, Auction.kind]
}
