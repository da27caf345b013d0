// SPDX-License-Identifier: Apache-2.0

internal import Crypto
internal import Foundation
internal import ProcessHub

/// Lets a client resume only where a gateway has let its user follow. A process keeps its last events, also those from
/// before the user was allowed, and a cursor is easy to lower.
///
/// Each snapshot and each resumption signs the user, the process, the number of the event at which it begins, and the
/// time. That *ticket* ends every cursor of the feed: `CURSOR~NUMBER~TIME~SIGNATURE`. The time limits what a user who
/// loses a right, and gets it back, can read of the events in between.
struct CursorSignature: Sendable {
    private let secret: [UInt8]
    /// No part of it has a line break.
    private let subject: String

    init(secret: [UInt8], account: String, process: ProcessID) {
        self.secret = secret
        subject = "\(account)\n\(process.hub.rawValue)\n\(process.child.rawValue)"
    }

    /// What follows the cursors of a feed that begins after `start`.
    func ticket(from start: EventCursor, at time: Date = .now) -> String {
        let terms = "~\(start.number)~\(Int(time.timeIntervalSince1970))~"
        let code = HMAC<SHA256>.authenticationCode(for: signed(terms), using: key)
        return terms + Data(code).base64EncodedString()
    }

    /// The place that a client's cursor names; `nil` unless its ticket is valid and allows that place.
    func verified(_ text: String, notOlderThan age: Duration) -> EventCursor? {
        let parts = text.split(separator: "~", maxSplits: 4).map(String.init)
        guard parts.count == 4, let cursor = EventCursor(parts[0]), let start = UInt64(parts[1]),
            let time = UInt32(parts[2]), let code = Data(base64Encoded: parts[3]),
            HMAC<SHA256>.isValidAuthenticationCode(code, authenticating: signed("~\(start)~\(time)~"), using: key),
            cursor.number >= start, .seconds(Date.now.timeIntervalSince1970 - Double(time)) < age
        else { return nil }
        return cursor
    }

    private var key: SymmetricKey { SymmetricKey(data: secret) }

    private func signed(_ terms: String) -> Data { Data("\(subject)\n\(terms)".utf8) }
}
