// SPDX-License-Identifier: Apache-2.0

internal import Foundation
internal import ProcessHub

/// Runs the system's `openssl` command in a temporary directory.
struct OpenSSL {
    private let folder = FileManager.default.temporaryDirectory.appending(path: "phub-\(UUID().uuidString)")

    /// - Throws: ``AdminTarget/Fault`` if the directory cannot be created.
    init() throws(AdminTarget.Fault) {
        do {
            try FileManager.default.createDirectory(
                at: folder, withIntermediateDirectories: false, attributes: [.posixPermissions: 0o700])
        } catch {
            throw AdminTarget.Fault(description: "\(folder.path) cannot be created".escaped)
        }
    }

    func remove() { try? FileManager.default.removeItem(at: folder) }

    subscript(file: String) -> String {
        get throws { try String(contentsOf: folder.appending(path: file), encoding: .utf8) }
    }

    func write(_ text: String, to file: String) throws {
        try Data(text.utf8).write(to: folder.appending(path: file))
    }

    /// Runs a subcommand; arguments are split at spaces.
    ///
    /// - Throws: ``AdminTarget/Fault`` with OpenSSL's error message.
    func run(_ command: String) throws {
        let (process, output) = (Process(), Pipe())
        process.executableURL = URL(filePath: "/usr/bin/env")
        process.arguments = ["openssl"] + command.split(separator: " ").map(String.init)
        process.currentDirectoryURL = folder
        process.standardInput = FileHandle.nullDevice
        process.standardOutput = output
        process.standardError = output
        try process.run()
        let lines = String(decoding: output.fileHandleForReading.readDataToEndOfFile(), as: UTF8.self)
            .split(separator: "\n")
        process.waitUntilExit()
        switch process.terminationStatus {
        case 0: return
        case 127:
            throw AdminTarget.Fault(description: "openssl was not found: install it to create certificates")
        default:
            let reason = lines.first { !$0.hasPrefix("Using configuration") } ?? "no error output"
            throw AdminTarget.Fault(description: "openssl failed: \(reason)".escaped)
        }
    }
}
