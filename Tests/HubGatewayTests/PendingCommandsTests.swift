// SPDX-License-Identifier: Apache-2.0

import Foundation
import ProcessHub
import Testing

@testable import HubClient

@Suite("PendingCommands")
struct PendingCommandsTests {
    @Test("a list shows what the table says", arguments: try Table.shared.get().pending)
    func table(_ row: Table.Steps) {
        var machine = PendingCommands()
        var expected = ""
        for step in row.steps {
            let parts = step.components(separatedBy: ">")
            let words = parts[0].components(separatedBy: " ")
            let before = (value: machine.value as? String, version: machine.version)
            apply(words[0], words.dropFirst().first ?? "1", to: &machine)
            expected = parts.dropFirst().first ?? expected
            let marks = (machine.isBehind ? " behind" : "") + (machine.needsStream ? " reopen" : "")
            let value = machine.value as? String
            #expect((value ?? "") + marks == expected, "\(step)")
            #expect(value == before.value || machine.version > before.version, "\(step)")
        }
    }

    private func apply(_ verb: String, _ word: String, to machine: inout PendingCommands) {
        switch verb {
        case "result": machine.received(word)
        case "add": machine.add(word) { $0 = "\($0)\(word.uppercased())" }
        case "plain": machine.add(word, nil)
        case "send", "reject": machine.attempted(word, mayRun: verb == "send")
        case "answer": machine.answered(word)
        case "timeOut": if machine.timedOut(word) { Issue.record("the stream is reopened in vain") }
        case "end": machine.ended(word)
        case "shown", "shownInError": machine.shown([word], isFailing: verb != "shown")
        case "reopen": machine.reopened()
        case "tick": for _ in 0..<(Int(word) ?? 0) { machine.tick() }
        default: Issue.record("unknown step \(verb)")
        }
    }

    @Test("in any order of events, a list shows each command once")
    func randomOrders() throws {
        for seed in UInt64(1)...200 {
            var world = World(random: SeededGenerator(seed: seed))
            world.machine.received([String]())
            var step = 0
            while step < 60 || !world.open.isEmpty {
                world.step(adding: step < 60 ? "\(step)" : nil)
                step += 1
                try #require((world.machine.value as? [String])?.sorted() == world.wanted.sorted(), "seed \(seed)")
            }
            world.machine.reopened()
            world.machine.received(world.run)
            try #require(world.machine.value as? [String] == world.run && world.machine.isEmpty, "seed \(seed)")
        }
    }

    /// A server whose list has the keys of the commands that have run, and a network that loses things.
    private struct World {
        enum Stage { case unsent, sent, answered }
        enum Event { case result([String]), shown(String) }

        var random: SeededGenerator
        var machine = PendingCommands()
        var run: [String] = []
        /// The commands that have not failed.
        var wanted: [String] = []
        var open: [String: Stage] = [:]
        var stream: [Event] = []

        mutating func step(adding key: String?) {
            switch Int.random(in: 0..<12, using: &random) {
            case 0:
                guard let key else { return }
                machine.add(key) { $0 = ($0 as? [String] ?? []) + [key] }
                wanted.append(key)
                open[key] = .unsent
            case 1:
                machine.reopened()
                stream = [.result(run)]
            case 2: stream.append(.result(run))
            case 3..<7 where !stream.isEmpty:
                switch stream.removeFirst() {
                case .result(let keys): machine.received(keys)
                case .shown(let key): machine.shown([key], isFailing: false)
                }
            default: if let key = open.keys.sorted().randomElement(using: &random) { advance(key) }
            }
        }

        private mutating func advance(_ key: String) {
            switch (open[key], run.contains(key), Int.random(in: 0..<4, using: &random)) {
            case (.unsent, _, _):
                machine.attempted(key, mayRun: true)
                open[key] = .sent
            case (.answered, _, _), (_, false, 0):
                if !run.contains(key) { wanted.removeAll { $0 == key } }
                machine.ended(key)
                open[key] = nil
            case (_, false, 1):
                machine.attempted(key, mayRun: false)
                open[key] = .unsent
            case (_, false, _): run.append(key)
            case (_, true, let choice):
                // The word to the list may be lost, and so may the answer.
                if Int.random(in: 0..<3, using: &random) > 0 { stream += [.result(run), .shown(key)] }
                if choice == 0 { return }
                machine.answered(key)
                open[key] = .answered
            }
        }
    }
}
