// SPDX-License-Identifier: Apache-2.0

internal import ArgumentParser
internal import Foundation
internal import ProcessHub

/// Asks a person before a command deletes or changes data.
struct Confirmation: ParsableArguments {
    @Flag(name: .shortAndLong, help: "Does not ask first.") var yes = false

    /// Whether to ask. A script that pipes or redirects any of the three standard streams is never asked.
    var asks: Bool { !yes && [STDIN_FILENO, STDOUT_FILENO, STDERR_FILENO].allSatisfy { isatty($0) == 1 } }

    /// Asks on standard error. `isFinal` adds a warning that the change cannot be undone.
    ///
    /// - Throws: ``AdminTarget/Fault`` unless the answer is yes.
    func ask(_ question: String, isFinal: Bool = true, answer: () -> String? = { readLine() }) throws {
        let warning = isFinal ? " This cannot be undone." : ""
        StandardError.write("\(question.escaped)\(warning) [y/N] ")
        guard ["y", "yes"].contains(answer()?.trimmingCharacters(in: .whitespaces).lowercased()) else {
            throw AdminTarget.Fault(description: "nothing was changed; --yes skips the question", code: "declined")
        }
    }
}
