// SPDX-License-Identifier: Apache-2.0

internal import Foundation
internal import TestSupport

/// A directory that goes with the test.
final class TestFolder: Sendable {
    let path = FileManager.default.temporaryDirectory.appending(path: "store-\(UUID().uuidString)")
        .path(percentEncoded: false)

    /// The tests of stores all run at once, and may begin before any live test has raised the limit.
    init() { _ = OpenFiles.isRaised }

    deinit { try? FileManager.default.removeItem(atPath: path) }

    /// The names in it, in their order, but for the lock.
    var names: [String] {
        ((try? FileManager.default.contentsOfDirectory(atPath: path)) ?? []).filter { $0 != "lock" }.sorted()
    }

    func bytes(of name: String) throws -> [UInt8] { [UInt8](try Data(contentsOf: URL(filePath: "\(path)/\(name)"))) }

    /// Makes this the one file in it.
    func hold(only name: String, _ bytes: [UInt8]) throws {
        for name in names { try FileManager.default.removeItem(atPath: "\(path)/\(name)") }
        try FileManager.default.createDirectory(atPath: path, withIntermediateDirectories: true)
        try Data(bytes).write(to: URL(filePath: "\(path)/\(name)"))
    }
}
