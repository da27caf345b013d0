// SPDX-License-Identifier: Apache-2.0

import HubClient

/// What the server and its apps share.
public enum Auctions {
    public static let bid = Command<Int, Standing, Refused>("auction.bid")
    public static let look = Read<Standing>("auction.look")
    public static let open = Read<[String]>("auction.open")
    public static let standing = Live<Standing, Standing>("auction.standing")
}

public struct Standing: Codable, Equatable, Sendable {
    public var price = 0
    public var bids = 0
    public var leader: String?
    public var isClosed = false
    /// How the winner's payment has ended.
    public var payment: String?

    public init() {}
}

public struct Refused: Error, Codable {
    public var why: String

    public init(why: String) { self.why = why }
}
