// SPDX-License-Identifier: Apache-2.0

import HubWire
import Testing

@Suite("Values whose types have grown")
struct GrowingTests {
    private struct Old: Codable, Equatable { var a = 1 }
    private struct New: Codable, Equatable { var a = 0, b = 7, c = [8] }
    private struct Maybe: Codable, Equatable { var a = 0, b: Int? = 7 }
    private struct Box<Value: Codable & Equatable>: Codable, Equatable { var inner: Value }
    private enum Choice: Codable, Equatable { case none, some(Int, name: String?) }

    /// Writes a property that it never reads.
    private struct Stamped: Codable, Equatable {
        init() {}
        init(from decoder: any Decoder) {}
        func encode(to encoder: any Encoder) throws { try Old().encode(to: encoder) }
    }

    private func grow<Value: Codable>(_ stored: some Encodable, to fresh: Value) throws -> GrownValue<Value> {
        try ValueDecoder().decode(ValueEncoder().encode(stored), growingTo: fresh, ValueEncoder())
    }

    @Test("a property that decoding needs comes from the fresh value, at any depth")
    func missing() throws {
        #expect(try grow(Old(), to: New()).value == New(a: 1))
        #expect(try grow(Box(inner: Old()), to: Box(inner: New())).value.inner == New(a: 1))
        #expect(try grow(Old(), to: Maybe()).value == Maybe(a: 1, b: nil))
    }

    @Test("an unknown property at the top is written again")
    func unknown() throws {
        let grown = try grow(New(b: 3), to: Old())
        let bytes = try ValueDecoder().restoring(grown.unknown, to: ValueEncoder().encode(Old(a: 2)))
        #expect(try ValueDecoder().decode(New.self, from: bytes) == New(a: 2, b: 3))
    }

    @Test("collections are not filled, nothing deeper is dropped, and a rename is not guessed")
    func refused() {
        #expect(throws: GrowthFault.self) { try grow([Old()], to: [New()]) }
        #expect(throws: GrowthFault.self) { try grow(["x": Old()], to: ["x": New()]) }
        #expect(throws: GrowthFault.self) { try grow(Box(inner: Old()), to: Box<New?>(inner: nil)) }
        #expect(throws: GrowthFault.self) { try grow([New()], to: [Old]()) }
        #expect(throws: GrowthFault.self) { try grow(Box(inner: New()), to: Box(inner: Old())) }
        #expect(throws: GrowthFault.self) { try grow(Old(), to: Box(inner: 1)) }
    }

    @Test("a value of the same type is read as it was written")
    func unchanged() throws {
        func check<Value: Codable & Equatable>(_ value: Value, _ fresh: Value) throws {
            let grown = try grow(value, to: fresh)
            #expect(grown.value == value && grown.unknown.isEmpty && !grown.isFilled)
        }
        try check(["x": 1], ["y": 2])
        try check([1: [Choice.none, .some(1, name: nil)]], [:])
        try check(Box(inner: ["x": [Stamped()]]), Box(inner: [:]))
        try check(Int128.max, 0)
        try check(Old?.none, Old())
    }
}
