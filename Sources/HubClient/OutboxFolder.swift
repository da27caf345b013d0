// SPDX-License-Identifier: Apache-2.0

internal import Foundation

/// A queued command, as its file has it.
struct OutboxEntry: Codable, Sendable {
    /// Also its idempotency key.
    let ticket: UUID
    let number: Int
    let name: String
    let id: String
    let input: Data
    let deadline: Date
    /// Saved before the first attempt, so a command without it has never left.
    var born: Int64?
    var verdict: Reply?
    /// The sequence that has returned the verdict.
    var reader: UUID?
}

/// One user's queued commands, a file for each.
struct OutboxFolder {
    private let url: URL

    init(of user: String, in folder: URL) {
        // Capitals are escaped too, because some file systems ignore case.
        let name = Wire.escape(user, keeping: "abcdefghijklmnopqrstuvwxyz0123456789-".utf8.contains)
        url = folder.appending(path: "user-\(name)")
    }

    /// Files are replaced whole, so one that does not decode is not ours, and is left alone.
    func load() throws -> [OutboxEntry] {
        try FileManager.default.createDirectory(
            at: url, withIntermediateDirectories: true, attributes: [.posixPermissions: 0o700])
        return try FileManager.default.contentsOfDirectory(atPath: url.path).filter { $0.hasSuffix(".json") }
            .map { try Data(contentsOf: url.appending(path: $0)) }
            .compactMap { try? Wire.decode(OutboxEntry.self, in: $0) }
            .sorted { $0.number < $1.number }
    }

    func save(_ entry: OutboxEntry) throws { try Wire.encode(entry).write(to: file(of: entry), options: .atomic) }

    func remove(_ entry: OutboxEntry) { try? FileManager.default.removeItem(at: file(of: entry)) }

    private func file(of entry: OutboxEntry) -> URL { url.appending(path: "\(entry.ticket).json") }
}
