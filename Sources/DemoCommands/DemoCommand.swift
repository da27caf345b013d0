// SPDX-License-Identifier: Apache-2.0

package import ArgumentParser
internal import Foundation
internal import phubSupport

/// Runs local nodes that join, leave and are killed under load, and verifies every counter.
package struct DemoCommand: AsyncParsableCommand {
    package static let configuration = CommandConfiguration(
        commandName: "demo",
        abstract: "Lets nodes join, leave and die under load, and counts what that costs.",
        discussion: """
            Three nodes on this machine run counters, and clients on each node call those of all. Under that load a \
            fourth node joins, one leaves by SIGTERM, and one is killed with SIGKILL. On Linux, a process then \
            divides by zero. After each step, every counter is compared with what its callers were told. Ends with 0 \
            if no acknowledged update was lost, only the kill failed calls, and every counter runs exactly once; else \
            with 1, and says what is wrong.
            """)

    @Option(help: "Approximate duration of the load.") var seconds = 12.0
    @Option(help: "Counters on all nodes together.") var processes = DemoBuild.processes
    @Option(help: "Clients on each node.") var clients = DemoBuild.clients

    package init() {}

    package func validate() throws {
        guard (0.5...3600).contains(seconds) else { throw ValidationError("--seconds: 0.5 to 3600") }
        guard (3...100_000).contains(processes) else { throw ValidationError("--processes: 3 to 100000") }
        guard (1...256).contains(clients) else { throw ValidationError("--clients: 1 to 256") }
    }

    package func run() async throws {
        signal(SIGPIPE, SIG_IGN)
        let plan = DemoPlan(processes: processes, clients: clients)
        let seconds = seconds
        try await Interrupts.ending {
            var run = DemoRun(plan: plan, time: .seconds(seconds))
            return try await run.play()
        }
    }
}
