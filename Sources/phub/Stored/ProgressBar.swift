// SPDX-License-Identifier: Apache-2.0

internal import ProcessHub

/// Shows on standard error, if that is a terminal, how far a backup or a restore has come.
enum ProgressBar {
    private static let width = 30

    static func showing<End>(_ what: String, _ work: ((BackupProgress) -> Void) async throws -> End) async throws -> End
    {
        guard StandardError.isTerminal else { return try await work { _ in } }
        defer { StandardError.replaceLine(with: "") }
        var steps = 0
        return try await work { progress in
            steps += 1
            // Without a known end, a mark runs along the bar.
            let filled = progress.fraction.map { 0..<Int($0 * Double(width)) } ?? (steps % width)..<(steps % width + 1)
            let bar = String((0..<width).map { filled.contains($0) ? "#" : "." })
            StandardError.replaceLine(with: "\(what) [\(bar)] \(progress.processes) processes")
        }
    }
}
