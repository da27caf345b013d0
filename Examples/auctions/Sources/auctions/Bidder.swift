// SPDX-License-Identifier: Apache-2.0

import Foundation

/// Stands in for your accounts. Its token is `EXPIRY:NAME`, which anybody can make: a real one is signed.
struct Bidder: Identifiable {
    let id: String

    init?(authorization: String?) {
        guard let parts = authorization?.wholeMatch(of: /Bearer ([0-9.]+):(.+)/), let expiry = Double(parts.1),
            expiry > Date().timeIntervalSince1970, let name = parts.2.removingPercentEncoding
        else { return nil }
        id = name
    }
}
