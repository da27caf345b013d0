// SPDX-License-Identifier: Apache-2.0

import Foundation
import HubWire
import Synchronization
import TestSupport
import Testing

@testable import ProcessHub

/// What Foundation's coders carry, ours carries: each value, each encoder's and each decoder's behaviour goes through both.
@Suite("The codec beside JSONEncoder and JSONDecoder", .computing)
struct LikeJSONTests {
    // MARK: Values, written as one type and read as another

    struct Case: Sendable, CustomTestStringConvertible {
        let testDescription: String
        let check: @Sendable () throws -> Void

        init<Written: Encodable & Sendable, Read: Codable & Sendable>(
            _ value: Written, as type: Read.Type, location: SourceLocation = #_sourceLocation
        ) {
            testDescription = "\(Written.self) read as \(Read.self): \(value)".capped(bytes: 120)
            check = {
                let json = outcome { try jsonDecoder.decode(Read.self, from: jsonEncoder.encode(value)) }
                let ours = outcome { try codec.decode(Read.self, from: codec.encode(value)) }
                #expect(ours == json, sourceLocation: location)
            }
        }

        init<Value: Codable & Sendable>(_ value: Value, location: SourceLocation = #_sourceLocation) {
            self.init(value, as: Value.self, location: location)
        }
    }

    static let numbers: [Case] = [
        Case(UInt64.max), Case(Int64.min), Case(UInt64.max, as: Int64.self), Case(UInt64.max, as: Double.self),
        Case(UInt64.max, as: Float.self), Case(Int.max, as: Double.self), Case(-1, as: UInt.self),
        Case(300, as: UInt8.self), Case(3, as: Double.self), Case(3.0, as: Int.self), Case(-0.0, as: Int.self),
        Case(3.5, as: Int.self), Case(1e300, as: Int.self), Case(1e300, as: Float.self), Case(0.1, as: Float.self),
        Case(Float(0.5), as: Double.self), Case(1e19, as: UInt64.self), Case(1, as: Bool.self),
        Case(true, as: Int.self),
        Case(1, as: String.self), Case("1", as: Int.self), Case(Double.infinity), Case(-Float.infinity),
        Case([Double.infinity], as: [Float].self), Case(5, as: Int?.self), Case(Int?.none, as: Int.self),
        Case([Int8.min], as: [Float].self), Case(Decimal(string: "1.25") ?? 0),
    ]

    static let bytes: [Case] = [
        Case([1, 2, 255] as [UInt8], as: [Int].self), Case([1, 2, 255], as: [UInt8].self),
        Case([1, 256], as: [UInt8].self),
        Case([1, -1], as: [UInt8].self), Case([UInt8](), as: [Int].self), Case([Int](), as: [UInt8].self),
        Case([1, 200] as [UInt8], as: [Int8].self), Case([2] as [UInt8], as: Set<UInt8>.self),
        Case(Set<UInt8>([7]), as: [UInt8].self), Case(ContiguousArray<UInt8>([1, 2]), as: [UInt8].self),
        Case([1, 2] as [UInt8], as: ContiguousArray<UInt8>.self),
        Case([1, 2] as [UInt8], as: [UInt8?].self), Case([1, nil] as [UInt8?], as: [UInt8].self),
        Case([1, 2] as [UInt8], as: [Double].self), Case([1, 2] as [UInt8], as: [Wrapper<Int>].self),
        Case([Wrapper(1)], as: [UInt8].self), Case([[1], []] as [[UInt8]], as: [[Int]].self),
        Case(["a": [1]] as [String: [UInt8]], as: [String: [Int]].self), Case([1, 2] as [UInt8], as: String.self),
        Case("ab", as: [UInt8].self), Case([1, 0] as [UInt8], as: [Bool].self),
        Case([1, 2, 3] as [UInt8], as: Couple.self),
        Case(Couple(first: 1, second: 2), as: [UInt8].self),
    ]

    static let shapes: [Case] = [
        Case(Int??.some(.none)), Case(Int??.some(3)), Case([Int??.none, .some(.none), 1]), Case([Int?.none: 1]),
        Case(["a": Int??.some(.none)]), Case(Optionals()),
        Case(Optionals(a: .some(.none), b: [nil, 1], c: ["x": nil])),
        Case([1: "a", -2: "b"]), Case([UInt8(1): 1]), Case([Colour.red: 1]), Case([Colour.red: [Colour.green: 2]]),
        Case([1.5: "a"]), Case([true: 1]), Case([UUID.sample: 1]), Case([Wrapper(1): 2]), Case([Key(name: "k"): 3]),
        Case([Key(name: "k"): 3], as: [String: Int].self), Case(["1": 3], as: [Int: Int].self),
        Case(["x": 3], as: [Int: Int].self), Case([1: 3], as: [String: Int].self), Case([String: Int]()),
        Case([1.5: 2] as [Double: Int], as: [String: Int].self), Case([Int]()), Case([[String: [Int]]()]),
        Case(Empty()),
        Case([Empty()]), Case(Empty(), as: [String: Int].self), Case([String: Int](), as: Empty.self),
        Case([1], as: Empty.self), Case(Silent()), Case([Silent(), Silent()]), Case(["a": Silent()]),
        Case(Event.moved(to: "b", after: 1)), Case(Event.stopped), Case(Event.named("x")), Case(List(count: 200)),
        Case(Clamped()), Case(Clamped(level: 20)), Case(["level": 70], as: Clamped.self),
        Case([String: Int](), as: Clamped.self),
        Case(Wrapper(Wrapper(Wrapper("deep")))), Case(Wrapper<Int?>(nil)),
        Case(Parcel(inner: Wrapper([1, 2]), text: "t")),
        Case(1...5), Case(1..<5), Case(Date(timeIntervalSinceReferenceDate: 0.1)), Case(UUID.sample),
        Case(URL(string: "https://example.com/a?b#c")), Case(Data([1, 2, 3])), Case("é\u{0}\u{1F600}"),
        Case(DateComponents(year: 2_020, month: 2)), Case(CGPoint.sample), Case(Locale(identifier: "de_DE")),
        Case(IndexSet([1, 2, 3, 9])), Case(PersonNameComponents()), Case(TimeZone(secondsFromGMT: 3_600)),
    ]

    static let classes: [Case] = [
        Case(Cat(name: "Tom", lives: 9)), Case(Dog(name: "Rex", toys: ["ball"])),
        Case(Cat(name: "Tom", lives: 9), as: Animal.self),
        Case(Animal(name: "it"), as: Cat.self), Case(Twin(name: "one", own: "two")),
        Case(Twin(name: "one", own: "two"), as: Animal.self),
        Case(Orphan(name: "any", age: 3)), Case(["age": 3], as: Orphan.self), Case(["age": 3], as: Dog.self),
        Case([Dog(name: "a", toys: []), Dog(name: "b", toys: [])]),
    ]

    @Test("numbers round-trip as they do with JSON", arguments: numbers)
    func sameNumbers(_ value: Case) throws { try value.check() }

    @Test("bytes as they are and as lists of numbers", arguments: bytes)
    func sameBytes(_ value: Case) throws { try value.check() }

    @Test("optionals, dictionaries, enums, wrappers and Foundation's own", arguments: shapes)
    func sameShapes(_ value: Case) throws { try value.check() }

    @Test("classes and their superclasses", arguments: classes)
    func sameClasses(_ value: Case) throws { try value.check() }

    @Test("Data is read from whatever was written as a sequence of bytes, and the other way round")
    func data() throws {
        for written in [[1, 2, 3], []] as [[UInt8]] {
            #expect(try codec.decode(Data.self, from: codec.encode(written)) == Data(written))
            #expect(try codec.decode(Data.self, from: codec.encode(written.map(Int.init))) == Data(written))
            #expect(try codec.decode(Data.self, from: codec.encode(ContiguousArray(written))) == Data(written))
            #expect(try codec.decode([UInt8].self, from: codec.encode(Data(written))) == written)
            #expect(try codec.decode([Int].self, from: codec.encode(Data(written))) == written.map(Int.init))
        }
    }

    // MARK: Encoders

    typealias Body = @Sendable (any Encoder) throws -> Void

    static let encoders: [(String, Body)] = [
        (
            "a key twice",
            { encoder in
                var map = encoder.container(keyedBy: AnyKey.self)
                for value in 1...3 { try map.encode(value, forKey: "a"); try map.encode(-value, forKey: "b\(value)") }
            }
        ),
        (
            "a value before another kind of value",
            { encoder in
                var map = encoder.container(keyedBy: AnyKey.self)
                try map.encode(["deep": [1, 2, 3]], forKey: "a")
                try map.encode("text", forKey: "a")
                try map.encodeNil(forKey: "a")
                try map.encode("b", forKey: "b")
            }
        ),
        (
            "one map opened twice",
            { encoder in
                var map = encoder.container(keyedBy: AnyKey.self)
                var first = map.nestedContainer(keyedBy: AnyKey.self, forKey: "n")
                var second = map.nestedContainer(keyedBy: AnyKey.self, forKey: "n")
                try second.encode(1, forKey: "x")
                try first.encode(2, forKey: "x")
                try first.encode(3, forKey: "y")
                try map.encode(0, forKey: "between")
                try second.encode(4, forKey: "z")
            }
        ),
        (
            "one array opened twice",
            { encoder in
                var map = encoder.container(keyedBy: AnyKey.self)
                var first = map.nestedUnkeyedContainer(forKey: "n")
                var second = map.nestedUnkeyedContainer(forKey: "n")
                for value in 0..<30 { try first.encode(value); try second.encode(-value) }
                #expect(first.count == 60 && second.count == 60)
            }
        ),
        (
            "containers that go on with values",
            { encoder in
                var map = encoder.container(keyedBy: AnyKey.self)
                try map.encode(["q": 1, "x": 5], forKey: "m")
                try map.encode(Array(0..<40), forKey: "a")
                var list = map.nestedUnkeyedContainer(forKey: "a")
                #expect(list.count == 40)
                var inner = map.nestedContainer(keyedBy: AnyKey.self, forKey: "m")
                try inner.encode([2], forKey: "x")
                try list.encode(["more"])
                try inner.encode(3, forKey: "y")
            }
        ),
        (
            "a value after a container",
            { encoder in
                var map = encoder.container(keyedBy: AnyKey.self)
                var list = map.nestedUnkeyedContainer(forKey: "n")
                try list.encode(1)
                try map.encode("value", forKey: "n")
                try list.encode(2)
            }
        ),
        (
            "a superclass after a value, and its map opened again",
            { encoder in
                var map = encoder.container(keyedBy: AnyKey.self)
                try map.encode(["q": 1], forKey: "super")
                do {
                    var above = map.superEncoder().container(keyedBy: AnyKey.self)
                    try above.encode(2, forKey: "b")
                }
                var again = map.nestedContainer(keyedBy: AnyKey.self, forKey: "super")
                try again.encode(3, forKey: "c")
            }
        ),
        (
            "nothing at all, here and there",
            { encoder in
                var list = encoder.unkeyedContainer()
                try list.encode(Silent())
                _ = list.superEncoder()
                _ = list.nestedContainer(keyedBy: AnyKey.self)
                _ = list.nestedUnkeyedContainer()
                try list.encode(Written { _ = $0.singleValueContainer() })
                try list.encodeNil()
            }
        ),
        (
            "values that throw and are caught",
            { encoder in
                let failing = Written { encoder in
                    var list = encoder.unkeyedContainer()
                    try list.encode(1)
                    throw CancellationError()
                }
                var map = encoder.container(keyedBy: AnyKey.self)
                try map.encode(1, forKey: "a")
                try? map.encode(failing, forKey: "a")
                try? map.encode(failing, forKey: "b")
                var list = map.nestedUnkeyedContainer(forKey: "list")
                try? list.encode(failing)
                try list.encode(2)
            }
        ),
        (
            "one container asked for again",
            { encoder in
                var first = encoder.unkeyedContainer()
                try first.encode(1)
                var second = encoder.unkeyedContainer()
                #expect(second.count == 1)
                try second.encode(2)
                try first.encode(3)
            }
        ),
        (
            "a single value inside a single value",
            { encoder in
                var container = encoder.singleValueContainer()
                try container.encode(
                    Written {
                        var inner = $0.singleValueContainer(); try inner.encode([Int?.none: 2])
                    })
            }
        ),
        (
            "encodeIfPresent and conditional objects",
            { encoder in
                var map = encoder.container(keyedBy: AnyKey.self)
                try map.encodeIfPresent(Int?.none, forKey: "none")
                try map.encodeIfPresent(7, forKey: "some")
                try map.encodeConditional(Animal(name: "c"), forKey: "animal")
                var list = map.nestedUnkeyedContainer(forKey: "l")
                try list.encode(contentsOf: [1, 2] as [UInt8])
                try list.encode(contentsOf: ["a"])
                try list.encodeConditional(Animal(name: "d"))
            }
        ),
    ]

    @Test("encoder operations give the same result as with JSONEncoder", arguments: encoders.indices)
    func sameEncoding(_ index: Int) throws {
        try expectSameTree(Written(body: Self.encoders[index].1), Self.encoders[index].0)
    }

    @Test(
        "containers that share keys can be opened, replaced and written in any order, as with JSONEncoder",
        .needs(.fullRun),
        arguments: 0..<20)
    func anyOrder(_ block: UInt64) throws {
        for seed in block * 20..<block * 20 + 20 { try expectSameTree(Repeating(seed: seed), "seed \(seed)") }
    }

    private func expectSameTree(_ value: some Encodable, _ name: String) throws {
        let json = try jsonDecoder.decode(AnyTree.self, from: jsonEncoder.encode(value))
        let bytes = try codec.encode(value)
        #expect(try codec.decode(AnyTree.self, from: bytes) == json, "\(name)")
        #expect(try ValueTree(decoding: bytes).encoded == bytes, "\(name): shortest heads")
    }

    // MARK: Decoders

    typealias Reading = @Sendable (any Decoder) throws -> Any

    struct Question: Sendable {
        let json: String
        let ask: Reading

        init(_ json: String, _ ask: @escaping Reading) { (self.json, self.ask) = (json, ask) }
    }

    static let questions: [Question] = [
        Question("{}", { try $0.container(keyedBy: AnyKey.self).superDecoder().singleValueContainer().decodeNil() }),
        Question(
            "{}", { try $0.container(keyedBy: AnyKey.self).superDecoder(forKey: "a").codingPath.map(\.stringValue) }),
        Question(
            "{}",
            { try $0.container(keyedBy: AnyKey.self).superDecoder().container(keyedBy: AnyKey.self).allKeys.count }),
        Question(
            "{}",
            { try $0.container(keyedBy: AnyKey.self).superDecoder().singleValueContainer().decode(Int?.self) as Any }),
        Question("{}", { try $0.container(keyedBy: AnyKey.self).decodeNil(forKey: "a") }),
        Question("{}", { try $0.container(keyedBy: AnyKey.self).decode(Int?.self, forKey: "a") as Any }),
        Question("{}", { try $0.container(keyedBy: AnyKey.self).decodeIfPresent(Int.self, forKey: "a") as Any }),
        Question(
            "{}",
            { try $0.container(keyedBy: AnyKey.self).nestedContainer(keyedBy: AnyKey.self, forKey: "a").allKeys.count }),
        Question("{}", { try $0.unkeyedContainer().isAtEnd }),
        Question(
            "{\"a\":null}", { try $0.container(keyedBy: AnyKey.self).decodeIfPresent(Int.self, forKey: "a") as Any }),
        Question(
            "{\"a\":null}", { try $0.container(keyedBy: AnyKey.self).decodeIfPresent(Int?.self, forKey: "a") as Any }),
        Question("{\"a\":null}", { try $0.container(keyedBy: AnyKey.self).decode(Int??.self, forKey: "a") as Any }),
        Question("{\"a\":null}", { try $0.container(keyedBy: AnyKey.self).decode(Int.self, forKey: "a") }),
        Question(
            "{\"a\":null}", { try $0.container(keyedBy: AnyKey.self).nestedUnkeyedContainer(forKey: "a").isAtEnd }),
        Question("{\"a\":1}", { try $0.container(keyedBy: AnyKey.self).nestedUnkeyedContainer(forKey: "a").isAtEnd }),
        Question(
            "{\"a\":1}",
            { try $0.container(keyedBy: AnyKey.self).nestedContainer(keyedBy: AnyKey.self, forKey: "a").allKeys }),
        Question("{\"a\":1}", { try $0.container(keyedBy: AnyKey.self).contains("b") }),
        Question(
            "{\"a\":1}",
            {
                _ = try $0.container(keyedBy: AnyKey.self);
                return try $0.singleValueContainer().decode([String: Int].self)
            }),
        Question(
            "[]",
            {
                var list = try $0.unkeyedContainer(); return try list.decodeNil()
            }),
        Question(
            "[]",
            {
                var list = try $0.unkeyedContainer(); return try list.decode(Int.self)
            }),
        Question(
            "[]",
            {
                var list = try $0.unkeyedContainer(); return try list.decodeIfPresent(Int.self) as Any
            }),
        Question(
            "[]",
            {
                var list = try $0.unkeyedContainer(); return try list.superDecoder().codingPath.count
            }),
        Question(
            "[]",
            {
                var list = try $0.unkeyedContainer(); return try list.nestedUnkeyedContainer().isAtEnd
            }),
        Question("[]", { try $0.container(keyedBy: AnyKey.self).allKeys.count }),
        Question(
            "[null, 1]",
            {
                var list = try $0.unkeyedContainer(); return [try list.decodeIfPresent(Int.self), list.currentIndex]
            }),
        Question(
            "[null, 1]",
            {
                var list = try $0.unkeyedContainer();
                return [try list.decodeNil(), try list.decodeNil(), list.currentIndex == 1]
            }),
        Question(
            "[\"a\", 1]",
            {
                var list = try $0.unkeyedContainer();
                return [(try? list.decode(Int.self)) == nil, try list.decode(String.self) == "a"]
            }),
        Question(
            "[[1], {\"a\": 2}]",
            { decoder in
                var list = try decoder.unkeyedContainer()
                let wrong = try? list.nestedContainer(keyedBy: AnyKey.self)
                let first = try list.nestedUnkeyedContainer()
                let second = try list.nestedContainer(keyedBy: AnyKey.self)
                return [wrong == nil, first.count == 1, try second.decode(Int.self, forKey: "a") == 2, list.isAtEnd]
            }),
        Question("null", { try $0.singleValueContainer().decodeNil() }),
        Question("null", { try $0.singleValueContainer().decode(Int.self) }),
        Question("null", { try $0.unkeyedContainer().isAtEnd }),
        Question("null", { try $0.container(keyedBy: AnyKey.self).allKeys.count }),
        Question("1", { try $0.singleValueContainer().decodeNil() }),
        Question("1", { try $0.unkeyedContainer().isAtEnd }),
        Question("1", { try $0.container(keyedBy: AnyKey.self).allKeys.count }),
    ]

    @Test("decoder operations give the same results and errors as with JSONDecoder", arguments: questions.indices)
    func sameDecoding(_ index: Int) throws {
        let (json, reading) = (Self.questions[index].json, Self.questions[index].ask)
        let tree = try jsonDecoder.decode(AnyTree.self, from: Data(json.utf8))
        let theirs = Reader.result(of: reading) { _ = try jsonDecoder.decode(Reader.self, from: Data(json.utf8)) }
        let ours = Reader.result(of: reading) { _ = try codec.decode(Reader.self, from: codec.encode(tree)) }
        #expect(ours == theirs, "\(json)")
    }

    // MARK: Depth

    @Test("an enum nested 200 deep round-trips, and one beyond the limit is refused")
    func depth() throws {
        for count in [200, 256] {
            let list = List(count: count)
            let back = try onThread(stackBytes: 8 << 20) { try codec.decode(List.self, from: codec.encode(list)) }
            #expect(back == list)
        }
        #expect(reason { _ = try codec.encode(List(count: 257)) } == .tooDeep)
    }

    /// The sizes are those of threads on macOS and with musl.
    @Test("types that use a lot of stack are refused before it overflows", arguments: [(512, 100), (128, 20)])
    func stack(kibibytes: Int, fittingDepth: Int) throws {
        let bytes = try onThread(stackBytes: 8 << 20) { try codec.encode(Fat(depth: 250)) }
        #expect(try onThread(stackBytes: 8 << 20) { try codec.decode(Fat.self, from: bytes).depth } == 250)
        let (list, fat) = (List(count: fittingDepth), Fat(depth: 250))
        // The larger stack comes first. At the program's first `throw`, Swift Testing's hook needs more than a small has left.
        for size in [512, kibibytes] {
            let (encoded, decoded, small) = try onThread(stackBytes: size << 10) {
                (
                    reason { _ = try codec.encode(fat) },
                    reason { _ = try codec.decode(Fat.self, from: bytes) },
                    try codec.decode(List.self, from: codec.encode(list))
                )
            }
            #expect(encoded == .tooDeep && decoded == .tooDeep && small == list)
        }
    }

    /// Runs the closure on a thread of its own and waits for it.
    private func onThread<Value: Sendable>(
        stackBytes: Int, _ body: @escaping @Sendable () throws -> Value
    ) throws -> Value {
        let done = DispatchSemaphore(value: 0)
        let result = Mutex<Result<Value, any Error>?>(nil)
        let thread = Thread {
            let value = Result { try body() }
            result.withLock { $0 = value }
            done.signal()
        }
        thread.stackSize = stackBytes
        thread.start()
        done.wait()
        return try #require(result.withLock { $0 }).get()
    }
}

// MARK: - Comparing

private func reason(_ body: () throws -> Void) -> ValueError.Reason? {
    do {
        try body()
        return nil
    } catch {
        return (error as? ValueError)?.reason
    }
}

private let codec = Codec { nil }

private let jsonEncoder: JSONEncoder = {
    let encoder = JSONEncoder()
    encoder.outputFormatting = .sortedKeys
    encoder.nonConformingFloatEncodingStrategy = .convertToString(
        positiveInfinity: "∞", negativeInfinity: "-∞", nan: "?")
    return encoder
}()

private let jsonDecoder: JSONDecoder = {
    let decoder = JSONDecoder()
    decoder.nonConformingFloatDecodingStrategy = .convertFromString(
        positiveInfinity: "∞", negativeInfinity: "-∞", nan: "?")
    return decoder
}()

/// The value as text, or what sort of error came in its place.
private func outcome<Value: Encodable>(_ body: () throws -> Value) -> String {
    do {
        return String(decoding: try jsonEncoder.encode(body()), as: UTF8.self)
    } catch {
        return sort(of: error)
    }
}

private func sort(of error: any Error) -> String {
    switch error {
    case DecodingError.typeMismatch: return "another type"
    case DecodingError.valueNotFound: return "null"
    case DecodingError.keyNotFound: return "no such key"
    case DecodingError.dataCorrupted: return "does not fit"
    case let error as ValueError:
        switch error.reason {
        case .wrongType: return "another type"
        case .missingValue, .noMoreElements: return "null"
        case .missingKey: return "no such key"
        case .numberDoesNotFit: return "does not fit"
        case .refusedByType: return error.cause.map(sort) ?? "\(error)"
        default: return "\(error)"
        }
    default: return "\(error)"
    }
}

/// Whatever is written, read without knowing what it is.
private indirect enum AnyTree: Codable, Equatable {
    case null, flag(Bool), number(Double), text(String), list([AnyTree]), map([String: AnyTree])

    init(from decoder: any Decoder) throws {
        let container = try decoder.singleValueContainer()
        if container.decodeNil() {
            self = .null
        } else if let flag = try? container.decode(Bool.self) {
            self = .flag(flag)
        } else if let number = try? container.decode(Double.self) {
            self = .number(number)
        } else if let text = try? container.decode(String.self) {
            self = .text(text)
        } else if let list = try? container.decode([AnyTree].self) {
            self = .list(list)
        } else {
            self = .map(try container.decode([String: AnyTree].self))
        }
    }

    func encode(to encoder: any Encoder) throws {
        var container = encoder.singleValueContainer()
        switch self {
        case .null: try container.encodeNil()
        case .flag(let flag): try container.encode(flag)
        case .number(let number): try container.encode(number)
        case .text(let text): try container.encode(text)
        case .list(let list): try container.encode(list)
        case .map(let map): try container.encode(map)
        }
    }
}

/// Reads by a closure and keeps what it gives or throws.
private struct Reader: Decodable {
    @TaskLocal static var reading: LikeJSONTests.Reading = { _ in () }
    @TaskLocal static var found = Found()

    final class Found: @unchecked Sendable {  // Used by one task.
        var text = ""
    }

    static func result(of reading: @escaping LikeJSONTests.Reading, _ decode: () throws -> Void) -> String {
        let found = Found()
        return $reading.withValue(reading) {
            $found.withValue(found) {
                do {
                    try decode()
                    return found.text
                } catch {
                    return sort(of: error)
                }
            }
        }
    }

    init(from decoder: any Decoder) throws { Self.found.text = "\(try Self.reading(decoder))" }
}

private struct Written: Encodable {
    let body: (any Encoder) throws -> Void
    func encode(to encoder: any Encoder) throws { try body(encoder) }
}

struct AnyKey: CodingKey, ExpressibleByStringInterpolation, CustomStringConvertible {
    let stringValue: String
    var intValue: Int? { nil }
    var description: String { stringValue }
    init(stringValue: String) { self.stringValue = stringValue }
    init(stringLiteral text: String) { stringValue = text }
    init?(intValue: Int) { nil }
}

/// Writes under the same few keys again and again, into whichever container chance picks, and does only what
/// Foundation's encoder does not trap at: a container of another kind than the one that is there.
private struct Repeating: Encodable {
    let seed: UInt64

    private final class Node {
        enum Kind { case value, list, map }
        var kind: Kind
        var children: [String: Node] = [:]
        init(_ kind: Kind) { self.kind = kind }
    }

    private enum Place {
        case map(KeyedEncodingContainer<AnyKey>, Node)
        case list(any UnkeyedEncodingContainer)
    }

    func encode(to encoder: any Encoder) throws {
        var random = SeededGenerator(seed: seed)
        var places = [Place.map(encoder.container(keyedBy: AnyKey.self), Node(.map))]
        let names = Int.random(in: 1...40, using: &random)
        for _ in 0..<Int.random(in: 1...120, using: &random) {
            let place = places.randomElement(using: &random) ?? places[0]
            switch place {
            case .list(var list): try list.encode(Int.random(in: 0..<300, using: &random))
            case .map(var map, let node):
                let key = AnyKey(stringValue: "k\(Int.random(in: 0..<names, using: &random))")
                if let opened = try write(key, &map, node, &random) { places.append(opened) }
            }
        }
    }

    private func write(
        _ key: AnyKey, _ map: inout KeyedEncodingContainer<AnyKey>, _ node: Node, _ random: inout SeededGenerator
    ) throws -> Place? {
        let known = node.children[key.stringValue]
        func child(_ kind: Node.Kind) -> Node {
            let child = Node(kind)
            node.children[key.stringValue] = child
            return child
        }
        switch Int.random(in: 0..<6, using: &random) {
        case 0 where known == nil || known?.kind == .map:
            return .map(map.nestedContainer(keyedBy: AnyKey.self, forKey: key), known ?? child(.map))
        case 1 where known == nil || known?.kind == .list:
            _ = known ?? child(.list)
            return .list(map.nestedUnkeyedContainer(forKey: key))
        case 2:
            try map.encode((0..<Int.random(in: 0..<30, using: &random)).map { $0 }, forKey: key)
            _ = child(.list)
        case 3:
            let value = ["k0": 1, "k1": 300, "x": 2]
            try map.encode(value, forKey: key)
            let fresh = child(.map)
            for name in value.keys { fresh.children[name] = Node(.value) }
        default:
            try map.encode("\(random.next() % 1_000)", forKey: key)
            _ = child(.value)
        }
        return nil
    }
}
