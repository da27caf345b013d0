// SPDX-License-Identifier: Apache-2.0

/// Keeps the texts of errors from the read-only token, because an error may quote the users' data.
enum ErrorText {
    /// Set for the request that is being answered.
    @TaskLocal static var isHidden = false

    static func shown(_ text: String) -> String { isHidden ? "(the error needs the full-access token)" : text }

    /// The same for the library's own words, which an error may follow after a colon.
    static func afterColon(_ sentence: String) -> String {
        sentence.firstRange(of: ": ").map { sentence[..<$0.upperBound] + shown(String(sentence[$0.upperBound...])) }
            ?? sentence
    }
}
