// SPDX-License-Identifier: Apache-2.0

import Foundation
import Testing

@testable import HubAdmin

@Suite("Dates in requests")
struct DateTests {
    private func seconds(_ text: String) throws -> Double {
        try JSONDecoder.admin.decode(Date.self, from: Data("\"\(text)\"".utf8)).timeIntervalSince1970
    }

    @Test(
        "a date may have a fraction of a second and an offset",
        arguments: [
            ("00:00:01Z", 1), ("00:00:01.5Z", 1.5), ("00:00:01.250Z", 1.25), ("02:00:01.123456+02:00", 1.123456),
            ("00:00:01.123456789Z", 1.123456789), ("00:00:01-01:00", 3_601),
        ] as [(String, Double)])
    func fractions(time: String, expected: Double) throws {
        #expect(abs(try seconds("1970-01-01T\(time)") - expected) < 1e-6)
    }

    @Test("a date needs a time and a zone", arguments: ["", "1970-01-01", "1970-01-01T00:00:01.5"])
    func incomplete(text: String) { #expect(throws: DecodingError.self) { try seconds(text) } }
}
