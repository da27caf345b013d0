// SPDX-License-Identifier: Apache-2.0

internal import ArgumentParser
internal import Foundation

/// Calls a closure on Control-C or SIGTERM, so that the program can clean up.
package final class Interrupts {
    private let sources: [any DispatchSourceSignal]

    package init(_ body: @escaping @Sendable () -> Void) {
        sources = [SIGINT, SIGTERM].map { number in
            signal(number, SIG_IGN)
            let source = DispatchSource.makeSignalSource(signal: number, queue: .global())
            source.setEventHandler(handler: body)
            source.resume()
            return source
        }
    }

    /// Runs `work` and cancels it on an interrupt.
    ///
    /// - Parameter work: returns whether it succeeded.
    /// - Throws: the error from `work`, `ExitCode` 1 if it returns `false`, or 130 after an interrupt.
    package static func ending(_ work: @escaping @Sendable () async throws -> Bool) async throws {
        let work = Task(operation: work)
        let interrupts = Interrupts { work.cancel() }
        defer { withExtendedLifetime(interrupts) {} }
        do {
            if try await !work.value { throw ExitCode(1) }
        } catch is CancellationError {
            throw ExitCode(130)
        }
    }
}
