// SPDX-License-Identifier: Apache-2.0

internal import CSwiftRuntime
internal import Foundation
internal import Logging
internal import ProcessHub

/// A user's program whose processes misbehave on command. The environment configures it, and each line of its input
/// gets a line that begins with `= `.
@main
struct TrapProgram {
    static func main() async throws {
        let settings = ProcessInfo.processInfo.environment
        if settings["STUCK"] != nil { abortWithStuckHandler() }
        func number(_ name: String) -> Double? { settings[name].flatMap(Double.init) }
        let node = Node(
            name: NodeName(settings["NAME"] ?? "a"), listen: .loopback(Int(number("PORT") ?? 0)),
            discovery: .seeds(settings["SEEDS"]?.split(separator: ",").map(String.init) ?? []),
            traits: NodeTraits(weight: number("WEIGHT") ?? 1),
            logger: Logger(label: "traps") { StreamLogHandler.standardError(label: $0) })
        let hub = try Hub("bank", on: node) {
            $0.processes = [Account.self, Faulty.self, Nag.self]
            $0.release = settings["RELEASE"]
            if let copies = number("COPIES") { $0.redundancy = .replicated(Int(copies)) }
            if let path = settings["STORE"] { $0.store = .directory(path) }
            if let wait = number("TRAP_WAIT") { $0.restarts.trapWait = .seconds(wait) }
        }
        if settings["GROWS"] != nil { node.contain(Containment(growsPool: true)) }
        if let limit = number("ENDS") { node.contain(Containment(endsWhenBlocked: .seconds(limit))) }
        let lines = input()
        try await node.run {
            let commands = Commands(hub: hub)
            say(try await node.whenListening())
            for await line in lines {
                do { say(try await commands.perform(line.split(separator: " ").map(String.init))) } catch {
                    say("\(error)")
                }
            }
        }
    }

    /// Ignores SIGALRM, as the first process of a container does.
    private static func abortWithStuckHandler() {
        signal(SIGALRM, SIG_IGN)
        _ = hub_traps_catch { _ in while true { pause() } }
        abort()
    }

    private static func say(_ text: String) {
        try? FileHandle.standardOutput.write(contentsOf: Data("= \(text)\n".utf8))
    }

    private static func input() -> AsyncStream<String> {
        AsyncStream { lines in
            Thread.detachNewThread {
                while let line = readLine() { lines.yield(line) }
                _exit(1)  // Its parent is gone.
            }
        }
    }
}
