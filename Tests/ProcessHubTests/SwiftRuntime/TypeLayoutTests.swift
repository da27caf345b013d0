// SPDX-License-Identifier: Apache-2.0

import Foundation
import Testing

@testable import ProcessHub

@Suite("The objects in a type")
struct TypeLayoutTests {
    private final class Object {}

    private indirect enum List<Element> { case end, more(Element, rest: List) }

    private struct Plain {
        var text = "", data = Data(), url: URL?, price = Decimal(0), dates: [UUID: Date] = [:], ids: Set<ProcessID> = []
        var list = List<(Int, [Character])>.end, range = 0..<1, time = Duration.zero, zone = TimeZone.gmt,
            name: ChildID?
    }

    @Test("values have none, so that their copies stay cheap")
    func plain() { #expect(!TypeLayout(Plain.self).hasObjects) }

    @Test("one is found at any depth, and so is whatever may hide one")
    func deep() {
        let types: [any Any.Type] = [
            Object?.self, [Int: [Object]].self, List<(Int, Object)>.self, Result<Object, Never>.self,
            [any Sendable].self, UnsafeMutablePointer<Int>.self, UnsafeRawBufferPointer.self, [() -> Int].self,
            AnyHashable.self, Unmanaged<Object>.self, Held<any Sendable>.self, timespec.self,
        ]
        for type in types { #expect(TypeLayout(type).hasObjects, "\(type)") }
        if #available(macOS 26, *) { #expect(TypeLayout(InlineArray<2, Object>.self).hasObjects) }
    }

    private struct Coded: Codable {
        enum Stage: Codable { case open(since: Date), closed }
        enum Size: String, Codable { case small }
        var stages: [Stage] = [], sizes: [String: Size?] = [:], name: ChildID?
    }

    private struct Renamed: Codable {
        enum CodingKeys: String, CodingKey { case text = "t" }
        var text = ""
    }

    @Test("only coding that Swift has written is trusted to depend on nothing but the value")
    func coding() {
        #expect(TypeLayout(Coded.self).hasSynthesizedCoding && !TypeLayout([Renamed?].self).hasSynthesizedCoding)
    }
}
