// SPDX-License-Identifier: Apache-2.0

internal import Foundation

/// Progress and warnings go here, which leaves standard output to a command's result.
enum StandardError {
    static var isTerminal: Bool { isatty(STDERR_FILENO) == 1 }

    static func write(_ text: String) { try? FileHandle.standardError.write(contentsOf: Data(text.utf8)) }

    static func print(_ line: String) { write(line + "\n") }

    /// Replaces the last line of a terminal, and does nothing elsewhere.
    static func replaceLine(with text: String) { if isTerminal { write("\r\u{1B}[2K\(text)") } }
}
