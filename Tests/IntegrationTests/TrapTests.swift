// SPDX-License-Identifier: Apache-2.0

import Foundation
import TestSupport
import Testing

#if os(Linux)
    /// Programs whose processes trap or block, as their operator sees them. `dev/nodes/traps.mjs` has the long stories.
    @Suite("Traps", .live)
    struct TrapTests {
        @Test("a trap is blamed on its process, and its node hands the others over before it crashes")
        func handsOver() async throws {
            let folder = try Folder()
            let (a, b) = try await pair(in: folder)
            try await b.expect("start 20 1", "move f-0 a", "move a-0 a", "move a-1 a")
            try folder.plant("method")
            #expect(try await b.ask("relay a-0 f-0") == "trapped: bank/f-0 trapped in work() on a (unknown)")
            #expect(try await a.end().isSignaled)
            #expect(a.text.contains("kind=Faulty method=work() node=a process=bank/f-0"), "\(a.text)")
            #expect(a.text.contains("the bug in method"))
            #expect(try await b.ask("sum 20") == "19", "only the local caller lost its state, and it is not held")
            let refusal = try await b.ask("work f-0")
            #expect(refusal.hasPrefix("trapped: ") && refusal.hasSuffix("(notExecuted)"))
        }

        @Test(
            "the others are handed over after an error of Swift's runtime, an abort or an endless recursion",
            .needs(.fullRun),
            .serialized, arguments: ["cast", "unowned", "exclusivity", "abort", "overflow"])
        func soundMemory(bug: String) async throws {
            let folder = try Folder()
            let (a, b) = try await pair(in: folder)
            try await b.expect("start 5 1", "move f-0 a", "move a-0 a")
            try folder.plant(bug)
            #expect(try await b.ask("work f-0") == "trapped: bank/f-0 trapped in work() on a (unknown)")
            #expect(try await a.end().isSignaled)
            #expect(try await b.ask("sum 5") == "5", "\(a.text)")
        }

        @Test("a signal handler that is stuck ends a program that SIGALRM does not end", .needs(.fullRun))
        func stuckHandler() async throws {
            #expect(try await Misbehaving(in: Folder(), ["STUCK": "1"]).end().status == 128 + SIGABRT)
        }

        @Test(
            "if memory may be corrupt, the process is named and nothing is handed over", .needs(.fullRun),
            .serialized, arguments: [("double-free", SIGABRT), ("bad-access", SIGSEGV)])
        func corruptMemory(bug: String, signal: Int32) async throws {
            let folder = try Folder()
            let (a, b) = try await pair(in: folder)
            try await b.expect("start 1 1", "move f-0 a", "move a-0 a")
            try folder.plant(bug)
            _ = try await b.ask("work f-0")
            #expect(try await a.end().status == signal)
            #expect(a.text.contains("process=bank/f-0") && a.text.contains("memory may be corrupt"), "\(a.text)")
            // A call that `b` sends before it notices the end has an unknown outcome.
            try await b.sees(members: "b")
            let sum = try await b.ask("sum 1")
            #expect(sum == "0")
        }

        @Test("a process that traps twice is quarantined with its state, across restarts of its only node")
        func quarantine() async throws {
            let folder = try Folder()
            let settings = ["STORE": folder.url.appending(path: "store").path, "TRAP_WAIT": "0"]
            // Without a wait, the process may restart and trap again while its first node still drains.
            let first = try await Misbehaving(in: folder, settings.merging(["TRAP_WAIT": "3600"]) { $1 })
            try await first.expect("start 2 1")
            try folder.plant("run")
            #expect(try await first.end().isSignaled)
            #expect(try await Misbehaving(in: folder, settings).end().isSignaled)
            let third = try await Misbehaving(in: folder, settings)
            #expect(try await third.ask("sum 2") == "2")
            #expect(try await third.ask("quarantines") == "f-0")
            #expect(try await third.ask("work f-0").hasPrefix("quarantined: "))
            try folder.fix("run")
            try await third.expect("restart f-0")
            #expect(try await third.ask("faulty-sum 1") == "1")
        }

        @Test("a trap in a detached task ends the program as it would without a hub")
        func detached() async throws {
            let folder = try Folder()
            let node = try await Misbehaving(in: folder, [:])
            try await node.expect("start 0 1")
            try folder.plant("detached")
            try node.tell("work f-0")
            #expect(try await node.end().isSignaled)
            #expect(node.text.contains("the bug in detached") && !node.text.contains("a process trapped"))
        }

        @Test("a node whose pool is blocked names the processes that block it", .needs(.fullRun))
        func blocked() async throws {
            let folder = try Folder()
            let node = try await Misbehaving(in: folder, [:])
            let threads = ProcessInfo.processInfo.processorCount
            try await node.expect("start \(threads) 0")
            for number in 0..<threads { try node.tell("block a-\(number) 3600") }
            try await eventually("the log line: \(node.text)") { node.text.contains("blocking=bank/a-0") }
        }

        private func pair(in folder: Folder) async throws -> (Misbehaving, Misbehaving) {
            let a = try await Misbehaving(in: folder, ["NAME": "a", "TRAP_WAIT": "3600"])
            let b = try await Misbehaving(in: folder, ["NAME": "b", "TRAP_WAIT": "3600", "SEEDS": a.answer(0)])
            for node in [a, b] { try await node.sees(members: "ab") }
            return (a, b)
        }
    }

    /// Holds the bugs, the store and the logs of one test.
    private final class Folder {
        let url = FileManager.default.temporaryDirectory.appending(path: UUID().uuidString)

        init() throws { try FileManager.default.createDirectory(at: url, withIntermediateDirectories: true) }
        deinit { try? FileManager.default.removeItem(at: url) }

        func plant(_ bug: String) throws { try Data().write(to: url.appending(path: bug)) }
        func fix(_ bug: String) throws { try FileManager.default.removeItem(at: url.appending(path: bug)) }
    }

    /// A running `trap-program`.
    private final class Misbehaving {
        private let process: RunningProgram
        private let folder: Folder
        private var commands = 0

        init(in folder: Folder, _ settings: [String: String]) async throws {
            self.folder = folder
            let environment = settings.merging(["SWIFT_BACKTRACE": "enable=no", "BUGS": folder.url.path]) { $1 }
            process = try await RunningProgram(
                [BuiltProgram.url(of: "trap-program").path], environment: environment, takesInput: true)
        }

        var text: String { process.output }

        func tell(_ command: String) throws {
            try process.write(Data("\(command)\n".utf8))
            commands += 1
        }

        func ask(_ command: String) async throws -> String {
            try tell(command)
            return try await answer(commands)
        }

        func expect(_ commands: String...) async throws {
            for command in commands { try #require(try await ask(command) == "done", "\(text)") }
        }

        func sees(members: String) async throws {
            try await eventually("its members are \(members): \(text)") { try await ask("members") == members }
        }

        /// The first answer is the node's address.
        func answer(_ number: Int) async throws -> String {
            func answers() -> [String] { text.components(separatedBy: "\n").dropLast().filter { $0.hasPrefix("= ") } }
            try await eventually("answer \(number): \(text)") { answers().count > number }
            return String(answers()[number].dropFirst(2))
        }

        func end() async throws -> RunningProgram.End { try await process.end() }
    }
#endif
