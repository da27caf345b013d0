// SPDX-License-Identifier: Apache-2.0

internal import Foundation
internal import Handoff
internal import Logging
internal import ProcessHub
internal import ServiceLifecycle
internal import UnixSignals

/// A service that hands numbers over, for the tests that end it in every way.
///
/// `handoff-program NAME FIRST COUNT [SEED…]` leaves the numbers from FIRST on, claims whatever is available, and writes a line
/// about each step when it is done.
@main
struct HandoffProgram {
    static func main() async throws {
        let arguments = Array(CommandLine.arguments.dropFirst())
        guard arguments.count >= 3, let first = Int(arguments[1]), let count = Int(arguments[2]) else {
            return say("usage: handoff-program NAME FIRST COUNT [SEED…]")
        }
        let logger = Logger(label: "handoff") { StreamLogHandler.standardError(label: $0) }
        let node = Node(
            name: NodeName(arguments[0]), discovery: .seeds(Array(arguments.dropFirst(3))), logger: logger)
        let numbers = Numbers(node: node, handoff: StateHandoff(on: node), own: first..<first + count)
        let group = ServiceGroup(
            services: [node, numbers], gracefulShutdownSignals: [.sigterm], logger: logger)
        try await group.run()
        say("ended")
    }

    /// At once: what a program wrote before it was killed counts.
    static func say(_ line: String) { FileHandle.standardOutput.write(Data("\(line)\n".utf8)) }
}

private struct Numbers: Service {
    let node: Node
    let handoff: StateHandoff<Int>
    let own: Range<Int>

    func run() async throws {
        HandoffProgram.say("listening \(try await node.whenListening())")
        try await node.whenReady()
        HandoffProgram.say("ready")
        try await withThrowingTaskGroup(of: Void.self) { group in
            group.addTask {
                for number in own {
                    try await handoff.leave(number)
                    HandoffProgram.say("left \(number)")
                }
            }
            for await item in handoff.available {
                HandoffProgram.say("merged \(item.data)")
                try await item.complete()
                HandoffProgram.say("completed \(item.data)")
            }
            try await group.waitForAll()
        }
    }
}
