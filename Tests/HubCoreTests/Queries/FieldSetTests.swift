// SPDX-License-Identifier: Apache-2.0

import HubCore
import Testing

@Suite("FieldSet")
struct FieldSetTests {
    private func shape(_ name: String, _ type: FieldShape.ValueType, isList: Bool = false) -> FieldShape {
        var shape = FieldShape(type)
        (shape.name, shape.isList) = (name, isList)
        return shape
    }

    private func text(_ bytes: [UInt8]) -> String { String(decoding: bytes, as: UTF8.self) }

    @Test("the bytes of a row stay as databases have stored them")
    func storedForm() throws {
        let shapes = [shape("user", .text), shape("total", .integer), shape("rush", .bool), shape("due", .date)]
        let row = try FieldSet(shapes, of: "Order").row(of: [
            .text("b\0 é"), .integer(10), .bool(false), .date(821_692_800),
        ])
        #expect(text(row.layout) == #" SIXA@E=YP56 5gbQVG2KX[< OH\6d0?^8?0 Zjb??AA]38; ;e2bcMd>e:="#)
        #expect(
            text(row.entries) == #" SIXA@E=YP56 5gbQVG2KX[<sb#0#P~c3~a9! OH\6d0?^8?0p000000000000000a"#
                + " Zjb??AA]38;f ;e2bcMd>e:=dc1c87d04c0000000")
        #expect(text(row.json) == "{\"user\":\"b\u{FFFD} é\",\"total\":10,\"rush\":false,\"due\":1800000000.0}")
    }

    @Test("a collection that is too large is missing from the row, and the other fields are not")
    func largeCollection() throws {
        let (user, tags) = (shape("user", .text), shape("tags", .text, isList: true))
        let many = FieldValue.list((0..<300).map { .text("\($0)" + String(repeating: "x", count: 250)) })
        let row = try FieldSet([tags, user], of: "Order").row(of: [many, .text("ada")])
        #expect(try row == FieldSet([user], of: "Order").row(of: [.text("ada")]))
    }
}
