// SPDX-License-Identifier: Apache-2.0

internal import Foundation

/// Standard output: a table that is redrawn in place on a terminal, plain lines elsewhere.
struct Screen {
    let isTerminal: Bool
    let style: TextStyle
    private var drawn = 0

    /// Colours follow NO_COLOR (no-color.org) and are for terminals only.
    init() {
        let environment = ProcessInfo.processInfo.environment
        isTerminal = isatty(STDOUT_FILENO) == 1 && environment["TERM"] != "dumb"
        style = TextStyle(isColoured: isTerminal && (environment["NO_COLOR"] ?? "").isEmpty)
    }

    /// Replaces the previously drawn lines.
    mutating func draw(_ lines: [String]) {
        let up = drawn > 0 ? "\u{1B}[\(drawn)A" : ""
        write(up + lines.map { "\u{1B}[2K\($0)\n" }.joined() + "\u{1B}[J")
        drawn = lines.count
    }

    /// Redraws in place on a terminal, and appends otherwise.
    mutating func refresh(_ lines: [String]) {
        if isTerminal { draw(lines) } else { say(lines.joined(separator: "\n")) }
    }

    /// Appends lines that later draws do not replace.
    mutating func say(_ lines: String...) {
        write(lines.map { $0 + "\n" }.joined())
        drawn = 0
    }

    private func write(_ text: String) {
        try? FileHandle.standardOutput.write(contentsOf: Data(text.utf8))
    }
}
