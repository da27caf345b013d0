// SPDX-License-Identifier: Apache-2.0

package import Foundation
internal import Synchronization

/// A child process of this same executable. It reads JSON lines from standard input, reports on standard output, and
/// exits when its standard input closes.
package final class OwnProgram: Sendable {
    package let lines: AsyncStream<String>
    private let process: Process
    private let input: FileHandle

    package struct Failure: Error, CustomStringConvertible {
        package let description: String
        package init(description: String) { self.description = description }
    }

    /// With `errors`, its standard error goes there and not to this program's.
    package init(_ arguments: [String], errors: Pipe? = nil) throws {
        let input = Pipe()
        let output = Pipe()
        process = Process()
        process.executableURL = try Self.url()
        process.arguments = arguments
        process.standardInput = input
        process.standardOutput = output
        if let errors { process.standardError = errors }
        try process.run()
        self.input = input.fileHandleForWriting
        lines = IncomingLines(output.fileHandleForReading).lines
    }

    package var processIdentifier: Int32 { process.processIdentifier }
    package var isRunning: Bool { process.isRunning }

    package func tell(_ fact: some Encodable) throws { try input.write(contentsOf: JSONLine.bytes(fact)) }

    /// Sends SIGKILL, so the process cannot clean up.
    package func kill() {
        if process.isRunning { Foundation.kill(process.processIdentifier, SIGKILL) }
    }

    /// Sends SIGTERM, which allows a graceful shutdown.
    package func terminate() { process.terminate() }

    /// Waits for the process to exit.
    ///
    /// - Returns: its exit code, or the signal that ended it.
    package func end() async throws -> Int32 {
        while process.isRunning { try await Task.sleep(for: .milliseconds(10)) }
        return process.terminationStatus
    }

    /// Closes standard input and kills the process after 3 s. Blocks the thread, as the task may be cancelled.
    package func close() {
        try? input.close()
        for _ in 0..<300 where process.isRunning { usleep(10_000) }
        kill()
    }

    private static func url() throws -> URL {
        #if os(Linux)
            if let path = try? FileManager.default.destinationOfSymbolicLink(atPath: "/proc/self/exe") {
                return URL(filePath: path)
            }
        #endif
        guard let url = Bundle.main.executableURL else {
            throw Failure(description: "cannot find the path of this executable")
        }
        return url
    }
}

/// Writes a child process's reports to standard output, one per line.
package enum Stdout {
    /// Keeps long lines, which take several writes, from interleaving.
    private static let turn = Mutex(())

    package static func say(_ news: some Encodable) {
        guard let bytes = try? JSONLine.bytes(news) else { return }
        turn.withLock { _ in try? FileHandle.standardOutput.write(contentsOf: bytes) }
    }
}
