// SPDX-License-Identifier: Apache-2.0

import Distributed
import Foundation
import ProcessHub
import Synchronization

/// An entity that adds numbers in the way in which some Swift programmers would.
protocol Habit: Entity {
    distributed func add(_ number: Int, thenThrow: Bool) async throws
    distributed func total() async throws -> Int
}

enum Habits {
    struct Oops: Error {}

    static let all: [any Habit.Type] = [
        Object.self, ObjectsInArray.self, OptionalObject.self, ObjectInEnum.self, ObjectsInDictionary.self,
        LockedObject.self, BoxingWrapper.self, Tree.self, ClampingWrapper.self, Deferring.self, Trying.self, Lazy.self,
        Observing.self, OwnCoding.self, OnMainActor.self, AsyncLet.self, Detaching.self, Grouping.self, Streaming.self,
        Pointing.self, Inout.self, Continuing.self, FoundationValues.self,
    ]

    static func end(_ thenThrow: Bool) throws { if thenThrow { throw Oops() } }

    final class Line: Codable, @unchecked Sendable {
        var cents = 0
        var tags: Set<String> = ["a", "b", "c", "d", "e"]
    }

    distributed actor Object: Habit {
        struct State: Codable { var line = Line() }
        var state = State()
        distributed func total() async throws -> Int { state.line.cents }
        distributed func add(_ number: Int, thenThrow: Bool) async throws {
            state.line.cents += number
            try end(thenThrow)
        }
    }

    distributed actor ObjectsInArray: Habit {
        var state: [Line] = []
        distributed func total() async throws -> Int { state.first?.cents ?? 0 }
        distributed func add(_ number: Int, thenThrow: Bool) async throws {
            state.append(Line())
            for line in state { line.cents += number }
            try end(thenThrow)
        }
    }

    distributed actor OptionalObject: Habit {
        var state: Line?
        distributed func total() async throws -> Int { state?.cents ?? 0 }
        distributed func add(_ number: Int, thenThrow: Bool) async throws {
            if state == nil { state = Line() }
            state?.cents += number
            try end(thenThrow)
        }
    }

    distributed actor ObjectInEnum: Habit {
        enum Stage<Content: Codable & Sendable>: Codable { case empty, named(String), open(since: Int, Content) }
        var state = Stage<Line>.empty
        distributed func total() async throws -> Int { if case .open(_, let line) = state { line.cents } else { 0 } }
        distributed func add(_ number: Int, thenThrow: Bool) async throws {
            if case .empty = state { state = .open(since: 1, Line()) }
            if case .open(_, let line) = state { line.cents += number }
            try end(thenThrow)
        }
    }

    distributed actor ObjectsInDictionary: Habit {
        var state = ["tea": [Line()]]
        distributed func total() async throws -> Int { state["tea"]?[0].cents ?? 0 }
        distributed func add(_ number: Int, thenThrow: Bool) async throws {
            state["tea"]?[0].cents += number
            try end(thenThrow)
        }
    }

    distributed actor LockedObject: Habit {
        final class Counter: Codable, Sendable {
            let count: Mutex<Int>
            init() { count = Mutex(0) }
            init(from decoder: any Decoder) throws { count = Mutex(try Int(from: decoder)) }
            func encode(to encoder: any Encoder) throws { try count.withLock { $0 }.encode(to: encoder) }
        }
        struct State: Codable { var counter = Counter() }
        var state = State()
        distributed func total() async throws -> Int { state.counter.count.withLock { $0 } }
        distributed func add(_ number: Int, thenThrow: Bool) async throws {
            state.counter.count.withLock { $0 += number }
            try end(thenThrow)
        }
    }

    /// No encoder ever sees its object.
    distributed actor BoxingWrapper: Habit {
        @propertyWrapper
        struct Shared: Codable {
            private let box = Line()
            var wrappedValue: Int {
                get { box.cents }
                nonmutating set { box.cents = newValue }
            }
            init(wrappedValue: Int) { box.cents = wrappedValue }
            init(from decoder: any Decoder) throws { box.cents = try Int(from: decoder) }
            func encode(to encoder: any Encoder) throws { try box.cents.encode(to: encoder) }
        }
        struct State: Codable { @Shared var count = 0 }
        var state = State()
        distributed func total() async throws -> Int { state.count }
        distributed func add(_ number: Int, thenThrow: Bool) async throws {
            state.count += number
            try end(thenThrow)
        }
    }

    distributed actor Pointing: Habit {
        struct State: Codable, @unchecked Sendable {  // Only its entity uses it.
            let count = UnsafeMutablePointer<Int>.allocate(capacity: 1)
            init() { count.initialize(to: 0) }
            init(from decoder: any Decoder) throws { count.initialize(to: try Int(from: decoder)) }
            func encode(to encoder: any Encoder) throws { try count.pointee.encode(to: encoder) }
        }
        var state = State()
        distributed func total() async throws -> Int { state.count.pointee }
        distributed func add(_ number: Int, thenThrow: Bool) async throws {
            state.count.pointee += number
            try end(thenThrow)
        }
    }

    distributed actor Tree: Habit {
        indirect enum Branch: Codable, Sendable {
            case leaf(Line)
            case fork(Branch)
            var line: Line {
                switch self {
                case .leaf(let line): line
                case .fork(let branch): branch.line
                }
            }
        }
        var state = Branch.leaf(Line())
        distributed func total() async throws -> Int { state.line.cents }
        distributed func add(_ number: Int, thenThrow: Bool) async throws {
            state = .fork(state)
            state.line.cents += number
            try end(thenThrow)
        }
    }

    distributed actor ClampingWrapper: Habit {
        @propertyWrapper
        struct Natural: Codable { var wrappedValue: Int { didSet { wrappedValue = max(0, wrappedValue) } } }
        struct State: Codable { @Natural var count = 0 }
        var state = State()
        distributed func total() async throws -> Int { state.count }
        distributed func add(_ number: Int, thenThrow: Bool) async throws {
            state.count += number
            try end(thenThrow)
        }
    }

    distributed actor Deferring: Habit {
        var state = 0
        distributed func total() async throws -> Int { state }
        distributed func add(_ number: Int, thenThrow: Bool) async throws {
            defer { state += number }
            try end(thenThrow)
        }
    }

    distributed actor Trying: Habit {
        var state = 0
        distributed func total() async throws -> Int { state }
        distributed func add(_ number: Int, thenThrow: Bool) async throws {
            state += number
            try? await context.hub[Deferring.self, "other"].add(1, thenThrow: true)
            try? await schedule("", after: .seconds(1)) { try await $0.add(100, thenThrow: false) }
            try end(thenThrow)
        }
    }

    distributed actor Lazy: Habit {
        struct State: Codable {
            var numbers: [Int] = []
            lazy var unit = 1
        }
        var state = State()
        distributed func total() async throws -> Int { state.unit * state.numbers.reduce(0, +) }
        distributed func add(_ number: Int, thenThrow: Bool) async throws {
            state.numbers.append(number * state.unit)
            try end(thenThrow)
        }
    }

    distributed actor Observing: Habit {
        @Transient private var sum = 0
        var state: [Int] = [] { didSet { sum = state.reduce(0, +) } }
        distributed func total() async throws -> Int { sum }
        distributed func add(_ number: Int, thenThrow: Bool) async throws {
            state.append(number)
            try end(thenThrow)
        }
    }

    distributed actor OwnCoding: Habit {
        struct State: Codable {
            var count = 0
            init() {}
            init(from decoder: any Decoder) throws { count = try String(from: decoder).count }
            func encode(to encoder: any Encoder) throws { try String(repeating: "|", count: count).encode(to: encoder) }
        }
        var state = State()
        distributed func total() async throws -> Int { state.count }
        distributed func add(_ number: Int, thenThrow: Bool) async throws {
            state.count += number
            try end(thenThrow)
        }
    }

    distributed actor OnMainActor: Habit {
        var state = 0
        distributed func total() async throws -> Int { state }
        distributed func add(_ number: Int, thenThrow: Bool) async throws {
            state += await MainActor.run { number }
            try await MainActor.run { try end(thenThrow) }
        }
    }

    distributed actor AsyncLet: Habit {
        var state = 0
        distributed func total() async throws -> Int { state }
        private func step(_ number: Int) { state += number }
        distributed func add(_ number: Int, thenThrow: Bool) async throws {
            async let _ = step(number - 1)
            async let one: Void = step(1)
            await one
            try end(thenThrow)
        }
    }

    distributed actor Detaching: Habit {
        var state = 0
        distributed func total() async throws -> Int { state }
        distributed func add(_ number: Int, thenThrow: Bool) async throws {
            await Task.detached { await self.whenLocal { $0.state += number } }.value
            try await Task { try end(thenThrow) }.value
        }
    }

    distributed actor Grouping: Habit {
        var state = 0
        distributed func total() async throws -> Int { state }
        distributed func add(_ number: Int, thenThrow: Bool) async throws {
            try await withThrowingTaskGroup(of: Int.self) { group in
                for _ in 0..<number { group.addTask { 1 } }
                for try await one in group { state += one }
                group.cancelAll()
                try end(thenThrow)
            }
        }
    }

    distributed actor Streaming: Habit {
        var state = 0
        distributed func total() async throws -> Int { state }
        distributed func add(_ number: Int, thenThrow: Bool) async throws {
            let (ones, source) = AsyncThrowingStream.makeStream(of: Int.self)
            for _ in 0..<number { source.yield(1) }
            source.finish(throwing: thenThrow ? Oops() : nil)
            for try await one in ones { state += one }
        }
    }

    distributed actor Inout: Habit {
        var state = [0]
        distributed func total() async throws -> Int { state[0] }
        distributed func add(_ number: Int, thenThrow: Bool) async throws {
            try state.withUnsafeMutableBufferPointer {
                $0[0] += number
                try end(thenThrow)
            }
        }
    }

    distributed actor Continuing: Habit {
        var state = 0
        distributed func total() async throws -> Int { state }
        distributed func add(_ number: Int, thenThrow: Bool) async throws {
            state += await withCheckedContinuation { done in
                DispatchQueue.global().async { done.resume(returning: number) }
            }
            try end(thenThrow)
        }
    }

    distributed actor FoundationValues: Habit {
        struct State: Codable { var data = Data(), price = Decimal(0), ratio = Double.nan, dates: [UUID: Date] = [:] }
        var state = State()
        distributed func total() async throws -> Int {
            state.price == Decimal(state.data.count) ? state.dates.count : -1
        }
        distributed func add(_ number: Int, thenThrow: Bool) async throws {
            state.data.append(contentsOf: repeatElement(0, count: number))
            state.price += Decimal(number)
            for _ in 0..<number { state.dates[UUID()] = Date() }
            try end(thenThrow)
        }
    }
}
