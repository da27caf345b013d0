// SPDX-License-Identifier: Apache-2.0

internal import Foundation
internal import HubCore

/// A directory in which nodes keep their status files, for `phub nodes`.
///
/// It must be owned by the current user and not be writable by others. Nodes of several clusters may share it.
public struct StatusDirectory: Hashable, Sendable {
    package let path: String

    /// Names a directory, which a node creates for its owner alone if it is missing. Its parent must exist.
    public init(_ path: String) { self.path = path }

    /// `phub` in the user's runtime directory (`XDG_RUNTIME_DIR`), or else `/tmp/phub-<uid>`. In a container with a
    /// read-only `/tmp`, it is in `/dev/shm`.
    public static var standard: StatusDirectory {
        let runtime = ProcessInfo.processInfo.environment["XDG_RUNTIME_DIR"] ?? ""
        if runtime.hasPrefix("/") { return StatusDirectory("\(runtime)/phub") }
        #if os(Linux)
            let parent = ["/tmp", "/dev/shm"].first(where: FileManager.default.isWritableFile(atPath:)) ?? "/tmp"
        #else
            let parent = "/tmp"
        #endif
        return StatusDirectory("\(parent)/phub-\(geteuid())")
    }
}

extension StatusDirectory {
    private static let ending = ".json"

    /// The status file path for a node and pid. Names are escaped, and long ones are truncated and hashed.
    func file(of node: NodeName, in cluster: ClusterName, process: Int32) -> String {
        "\(path)/\(Self.stem(of: node, in: cluster)).\(process)\(Self.ending)"
    }

    private static func stem(of node: NodeName, in cluster: ClusterName) -> String {
        let stem = "\(plain(cluster.rawValue))+\(plain(node.rawValue))"
        guard stem.utf8.count > 200 else { return stem }
        let hash = XXHash64.hash(Array(stem.utf8), seed: 0)
        return "\(stem.prefix(180))-\(String(hash, radix: 16))"
    }

    /// Percent-encodes everything except letters, digits, `-` and `_`, which prevents path traversal.
    private static func plain(_ text: String) -> String {
        text.utf8.map { byte in
            let isPlain =
                (UInt8(ascii: "a")...UInt8(ascii: "z")).contains(byte)
                || (UInt8(ascii: "A")...UInt8(ascii: "Z")).contains(byte)
                || (UInt8(ascii: "0")...UInt8(ascii: "9")).contains(byte)
                || byte == UInt8(ascii: "-") || byte == UInt8(ascii: "_")
            return isPlain
                ? String(UnicodeScalar(byte)) : "%" + String(byte, radix: 16, digits: 2)
        }.joined()
    }

    /// Makes the directory if it is not there.
    ///
    /// - Throws: ``HubError`` with ``HubError/Code/invalidConfiguration`` if it cannot be made, is a link, belongs to
    ///   another user, or others can write to it.
    package func prepare() throws(HubError) {
        mkdir(path, 0o700)
        var status = stat()
        guard lstat(path, &status) == 0, status.st_mode & S_IFMT == S_IFDIR, status.st_uid == geteuid(),
            status.st_mode & 0o022 == 0
        else {
            throw HubError(
                .invalidConfiguration,
                "\(Escaped(path)) must be a directory owned by this user and not writable by others",
                outcome: .notExecuted)
        }
    }

    /// Removes this node's status files left by dead OS processes.
    func sweep(_ node: NodeName, in cluster: ClusterName) {
        let stem = Self.stem(of: node, in: cluster) + "."
        for file in names() where file.hasPrefix(stem) {
            // Includes the temporary files of interrupted writes.
            let process = Int32(file.dropFirst(stem.count).prefix { $0 != "." })
            if let process, !Self.isAlive(process) { unlink("\(path)/\(file)") }
        }
    }

    private func names() -> [String] {
        ((try? FileManager.default.contentsOfDirectory(atPath: path)) ?? []).sorted()
    }

    /// Reads all status files, skipping any that do not decode.
    package func statuses() -> [NodeStatus] {
        names().filter { $0.hasSuffix(Self.ending) }.compactMap { name in
            guard let data = FileManager.default.contents(atPath: "\(path)/\(name)") else { return nil }
            return try? JSONDecoder().decode(NodeStatus.self, from: data)
        }
    }

    package static func isAlive(_ process: Int32) -> Bool { kill(process, 0) == 0 || errno == EPERM }

    /// Replaces a file atomically.
    func write(_ status: NodeStatus, to file: String) throws {
        let encoder = JSONEncoder()
        encoder.outputFormatting = [.sortedKeys, .prettyPrinted, .withoutEscapingSlashes]
        let bytes = try encoder.encode(status)
        let draft = "\(file).\(UInt64.random(in: 0 ... .max))"
        let descriptor = open(draft, O_WRONLY | O_CREAT | O_EXCL | O_CLOEXEC | O_NOFOLLOW, 0o600)
        guard descriptor >= 0 else { throw POSIXError(POSIXErrorCode(rawValue: errno) ?? .EIO) }
        let handle = FileHandle(fileDescriptor: descriptor, closeOnDealloc: true)
        do {
            try handle.write(contentsOf: bytes)
            guard rename(draft, file) == 0 else { throw POSIXError(POSIXErrorCode(rawValue: errno) ?? .EIO) }
        } catch {
            unlink(draft)
            throw error
        }
    }
}
