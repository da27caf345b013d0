// SPDX-License-Identifier: Apache-2.0

internal import Foundation
internal import ProcessHub
internal import phubSupport

/// A node of the demo as its parent sees it: an operating-system process that ends when its standard input closes.
final class NodeProcess: Sendable {
    let name: String
    let file: TallyFile
    let program: OwnProgram

    typealias Failure = OwnProgram.Failure

    init(_ name: String, plan: DemoPlan, seed: String?, folder: URL) throws {
        let path = folder.appending(path: "\(name).tally").path
        self.name = name
        file = try TallyFile(path: path, layout: TallyLayout(members: plan.ids.count, clients: plan.clients))
        program = try OwnProgram(
            [
                "demo-node", "--name", name, "--cluster", "demo-\(getpid())", "--processes", "\(plan.ids.count)",
                "--clients", "\(plan.clients)", "--tally", path,
            ] + (seed.map { ["--seed", $0] } ?? []),
            errors: name == DemoPlan.trapping ? Self.errorsWithoutStack() : nil)
    }

    /// Passes a node's errors on, but not the stack that Swift prints for a trap: a planned one is no failure.
    private static func errorsWithoutStack() -> Pipe {
        let pipe = Pipe()
        let lines = IncomingLines(pipe.fileHandleForReading).lines
        Task {
            for await line in lines {
                let isFrame = line.first?.isNumber == true && line.contains(" 0x")
                if isFrame || line == "Current stack trace:" { continue }
                try? FileHandle.standardError.write(contentsOf: Data("\(line)\n".utf8))
            }
        }
        return pipe
    }

    func tell(_ fact: DemoFact) throws { try program.tell(fact) }

    func ask<T: Sendable>(_ fact: DemoFact, _ pick: @escaping @Sendable (DemoNews) -> T?) async throws -> T {
        try tell(fact)
        return try await hear(pick)
    }

    /// Waits for a report that `pick` accepts.
    ///
    /// - Throws: ``Failure`` if the node failed, ended or kept silent for 45 s.
    func hear<T: Sendable>(_ pick: @escaping @Sendable (DemoNews) -> T?) async throws -> T {
        if let heard = try await limited(to: .seconds(45), { try await self.next(pick) }) { return heard }
        throw Failure(description: "node \(name) did not respond for 45 s")
    }

    private func next<T>(_ pick: (DemoNews) -> T?) async throws -> T {
        for await line in program.lines {
            let news = try JSONLine.value(line, as: DemoNews.self)
            if case .failed(let reason) = news { throw Failure(description: "node \(name): \(reason)") }
            if let picked = pick(news) { return picked }
        }
        try Task.checkCancellation()
        throw Failure(description: "node \(name) ended")
    }
}
