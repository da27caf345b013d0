// SPDX-License-Identifier: Apache-2.0

import Foundation
import Testing

@testable import HubClient
@testable import HubGateway

@Suite("The JSON between a client and a gateway")
struct WireTests {
    private struct Reading: Codable {
        var date = Date(timeIntervalSince1970: .infinity)
        var decimal = Decimal.nan
        var doubles = [Double.nan, -.infinity, 1.5]
        var text = #"a "NaN" and NaN\"#
    }

    @Test("a number that is not finite arrives as a text, which Swift decodes")
    func answers() throws {
        let json = try JSONObject(["result": Reading()]).encoded()
        let fields = #""date":"Infinity","decimal":"NaN","doubles":["NaN","-Infinity",1.5]"#
        #expect(String(decoding: json, as: UTF8.self) == #"{"result":{\#(fields),"text":"a \"NaN\" and NaN\\"}}"#)
        let read = try Wire.decode(Reading.self, at: "result", inAnswer: json)
        #expect(read.decimal.isNaN && read.date == Reading().date && read.text == Reading().text)
        #expect("\(read.doubles)" == "[nan, -inf, 1.5]")
    }

    @Test("an input may have none")
    func inputs() {
        #expect(throws: EncodingError.self) { try Wire.encode([Double.nan]) }
        #expect(throws: EncodingError.self) { try Wire.encode([Decimal.nan]) }
        #expect(throws: DecodingError.self) { try Wire.decode([Double].self, in: Data(#"["NaN"]"#.utf8)) }
    }
}
