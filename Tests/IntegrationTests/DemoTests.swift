// SPDX-License-Identifier: Apache-2.0

import Foundation
import TestSupport
import Testing

/// The program itself, run as its users run it.
@Suite("Demo", .serialized, .live)
struct DemoTests {
    @Test(
        "a node joins, one leaves and one is killed: nothing acknowledged is lost, and no process is left behind",
        .needs(.fullRun),
        arguments: FullRun.cases([["phub-demo"], ["phub", "demo"]]))
    func story(command: [String]) async throws {
        let demo = try await RunningDemo(["--seconds", "2", "--processes", "300", "--clients", "2"], command: command)
        #expect(try await demo.status() == 0, "\(demo.text)\(demo.process.errors)")
        let text = demo.text
        #expect(text.contains("acknowledged updates lost in join and leave: 0\ncalls failed: 0\n"))
        #expect(text.contains("longest pause of one process: ") && text.contains("processes moved, with their state: "))
        #expect(text.contains("acknowledged updates lost with it: 0\n"))
        #expect(text.contains("its caller is told: trapped: demo/divider trapped in divide(_:by:) on d") == isLinux)
        #expect(text.contains("acknowledged updates lost with its node: 0\ncalls failed: 0\n") == isLinux)
        #expect(
            text.contains(#/three times what they can serve.*\nanswers in a second: .*\nrefused, and not executed: /#))

        #expect(text.contains("every process runs exactly once"))
        // The progress lines count no process on a node that has ended.
        #expect(text.contains(#/processes on a \d+, c \d+, d \d+\nnode b has left/#), "\(text)")
        #expect(text.contains(#/processes on a \d+\nnode d has ended/#) == isLinux, "\(text)")
        #if DEBUG
            #expect(text.hasPrefix("This is a debug build") && text.contains("swift run -c release phub-demo"))
            let errors = demo.process.errors
            #expect(errors.contains("Fatal error: Division by zero") == isLinux && !errors.contains(" 0x"), "\(errors)")
        #endif
        #expect(try await demo.nodesAreGone(4))
    }

    @Test(
        "an interrupted demo ends with the status of an interrupt and leaves no process behind",
        arguments: FullRun.cases([SIGINT, SIGTERM]))
    func interrupted(signal: Int32) async throws {
        let demo = try await RunningDemo("--seconds", "60", "--processes", "9", "--clients", "2")
        try await demo.untilNodesRun()
        demo.process.send(signal)
        #expect(try await demo.status() == 130)
        #expect(try await demo.nodesAreGone())
    }

    @Test("nodes whose parent was killed end by themselves", .needs(.fullRun))
    func orphaned() async throws {
        let demo = try await RunningDemo("--seconds", "60", "--processes", "9", "--clients", "2")
        try await demo.untilNodesRun()
        demo.process.send(SIGKILL)
        #expect(try await demo.nodesAreGone())
    }

    @Test(
        "a number out of range is refused before anything starts",
        arguments: [["--clients", "0"], ["--seconds", "0"]], [["phub", "demo"], ["phub-demo"]])
    func refused(arguments: [String], command: [String]) async throws {
        let demo = try await RunningDemo(arguments, command: command)
        #expect(try await demo.status() == 64)
        #expect(demo.nodes.isEmpty)
    }
}

/// The demo and what it printed.
private final class RunningDemo {
    let process: RunningProgram

    convenience init(_ arguments: String...) async throws { try await self.init(arguments) }

    init(_ arguments: [String], command: [String] = ["phub", "demo"]) async throws {
        let program = BuiltProgram.url(of: command[0]).path
        process = try await RunningProgram([program] + command.dropFirst() + arguments, printing: .apart)
    }

    var text: String { process.output }

    /// The process ids that the demo printed.
    var nodes: [Int32] { text.matches(of: #/: process (\d+)/#).compactMap { Int32($0.output.1) } }

    func status() async throws -> Int32 { try await process.end().status }

    func untilNodesRun() async throws { try await eventually("a line of figures: \(text)") { text.contains("calls ") } }

    func nodesAreGone(_ count: Int = 3) async throws -> Bool {
        let nodes = nodes
        try await eventually("the end of its nodes: \(text)") { nodes.allSatisfy { kill($0, 0) != 0 } }
        return nodes.count == count
    }
}
