// SPDX-License-Identifier: Apache-2.0

import Foundation

/// The program's variables. The README explains them.
enum Settings {
    static let port = number("PORT") ?? 8080
    static let silence = Duration.seconds(number("MODEL_SILENCE") ?? 60)
    static let concurrency = number("MODEL_CONCURRENCY") ?? 200
    static let url = text("MODEL_URL")
    static let model = Model(
        url: url ?? "http://127.0.0.1:\(port)/stand-in", name: text("MODEL_NAME") ?? "stand-in", key: text("MODEL_KEY"),
        continues: read("MODEL_CONTINUES", as: "yes or no") { ["yes": true, "no": false][$0] } ?? (url == nil),
        mostTokens: number("MODEL_TOKENS") ?? 2_000,
        options: read("MODEL_OPTIONS", as: "a JSON object") { jsonObject($0) == nil ? nil : $0 } ?? "{}")

    static func text(_ name: String) -> String? { read(name, as: "a text") { $0 } }

    private static func number(_ name: String) -> Int? {
        read(name, as: "a number from 1 to 65535") { UInt16($0).flatMap { $0 > 0 ? Int($0) : nil } }
    }

    /// Returns `nil` if the variable is not set, and ends the program if it is wrong.
    private static func read<Value>(_ name: String, as form: String, _ parse: (String) -> Value?) -> Value? {
        guard let text = ProcessInfo.processInfo.environment[name], !text.isEmpty else { return nil }
        if let value = parse(text) { return value }
        FileHandle.standardError.write(Data("\(name) must be \(form).\n".utf8))
        exit(1)
    }
}
