// SPDX-License-Identifier: Apache-2.0

internal import ProcessHub

/// A progress indicator for slow operations.
enum Progress {
    /// Runs `work`, and after one second shows the elapsed time on standard error, if that is a terminal.
    static func showing<Result: Sendable>(
        _ what: String, _ work: @escaping @Sendable () async throws -> Result
    ) async throws -> Result {
        guard StandardError.isTerminal else { return try await work() }
        let teller = Task {
            var seconds = 0
            while (try? await Task.sleep(for: .seconds(1))) != nil {
                seconds += 1
                StandardError.replaceLine(with: "\(what.escaped) … \(seconds) s")
            }
            if seconds > 0 { StandardError.replaceLine(with: "") }
        }
        let result: Swift.Result<Result, any Error>
        do { result = .success(try await work()) } catch { result = .failure(error) }
        teller.cancel()
        await teller.value
        return try result.get()
    }
}
