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
        let fields = try FieldSet(shapes, of: "Order", stateVersion: 1)
        let row = fields.row(of: [
            .text("b\0 é"), .integer(10), .bool(false), .date(821_692_800),
        ])
        let values = ["", "", "sb#0#P~c3~a9!", "p000000000000000a", "f", "dc1c87d04c0000000"]
        #expect(row.layout == fields.layout && fields.tags.count == values.count)
        #expect(text(row.entries) == zip(fields.tags, values).map { text($0) + $1 }.joined())
        #expect(text(row.json) == "{\"user\":\"b\u{FFFD} é\",\"total\":10,\"rush\":false,\"due\":1800000000.0}")
    }

    @Test("so do the tags of a state's version")
    func versionedTags() throws {
        let fields = try FieldSet([shape("user", .text)], of: "Order", stateVersion: 1)
        #expect(text(fields.row(of: [.none]).layout) == #" SIXA@E=YP56 ^[S7Ik9OiY; cXY`Gb6TM;;"#)
        #expect(fields.leftOut.layout == fields.layout && fields.leftOut.entries.isEmpty)
    }

    @Test("a field gets a new tag with a new version of changes, or a type that may have flags")
    func newTags() throws {
        var mail = shape("mail", .text)
        let before = try FieldSet([mail], of: "Order", stateVersion: 1).prefix(of: 0)
        #expect(try FieldSet([mail], of: "Order", stateVersion: 1, changeVersion: 2).prefix(of: 0) != before)
        mail.operators.hashesAsRaw = { _ in false }
        let flagged = try FieldSet([mail], of: "Order", stateVersion: 1)
        #expect(flagged.prefix(of: 0) != before)
        #expect(
            text(flagged.row(of: [.text("Ada")]).entries) == #" SIXA@E=YP56 ^[S7Ik9OiY; WTFg?e>F3b8sAda! 9ma=<57d6D<!"#)
    }

    @Test("the bytes of values stay, and they can be read back")
    func values() {
        let cases: [(FieldValue, FieldShape.ValueType, String)] = [
            (.text("\u{E9} "), .text, "s~c3~a9#P!"), (.integer(-2), .integer, "nfffffffffffffffe"),
            (.number(-.infinity), .number, "d000fffffffffffff"), (.decimal("NaN"), .decimal, "A"),
            (.decimal("-12.5"), .decimal, "N7ffe874~"), (.decimal("0"), .decimal, "O"),
            (.decimal("0.05"), .decimal, "P7fff5!"), (.decimal("100"), .decimal, "P80031!"), (.none, .date, "!"),
        ]
        for (value, type, bytes) in cases {
            #expect(text(value.wholeBytes) == bytes)
            #expect(FieldValue(bytes: value.wholeBytes, of: type) == value)
            #expect(FieldValue(bytes: value.wholeBytes.dropLast(), of: type) == nil)
        }
    }

    @Test("a collection that is too large is missing from the row, and the other fields are not")
    func largeCollection() throws {
        let (user, tags) = (shape("user", .text), shape("tags", .text, isList: true))
        let many = FieldValue.list((0..<300).map { .text("\($0)" + String(repeating: "x", count: 250)) })
        let row = try FieldSet([tags, user], of: "Order", stateVersion: 1).row(of: [many, .text("ada")])
        #expect(try row == FieldSet([user], of: "Order", stateVersion: 1).row(of: [.text("ada")]))
    }
}
