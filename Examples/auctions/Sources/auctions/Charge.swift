// SPDX-License-Identifier: Apache-2.0

import Foundation
import ProcessHub

/// Charges the winner. It is retried with the same key until the bank answers, even if all nodes restart meanwhile.
struct Charge: Activity {
    var bidder: String
    var price: Int

    func run(_ context: ActivityContext) throws -> String {
        try context.dependency(Bank.self).charge(price, to: bidder, key: context.key)
    }
}

/// Stands in for a payment service. It books each key once, as a file, and loses its first answer.
struct Bank {
    struct AnswerLost: Error {}

    let folder: String

    func charge(_ price: Int, to bidder: String, key: String) throws -> String {
        let booking = "\(folder)/charge-\(key)"
        if let receipt = try? String(contentsOfFile: booking, encoding: .utf8) { return receipt }
        try "\(bidder) has paid \(price)".write(toFile: booking, atomically: true, encoding: .utf8)
        throw AnswerLost()
    }
}
