// SPDX-License-Identifier: Apache-2.0

internal import Foundation
internal import HubCore
internal import HubStores

/// The layout of a backup: ``magic``, the format's version, and frames, of which the last is `end`.
///
/// A frame is its type, its length in 4 bytes, its payload, and 8 bytes of XXH64 over the previous frame's checksum and
/// all of that. A frame that is changed, lost or moved therefore fails the next checksum. Numbers are little-endian.
enum BackupFormat {
    static let magic = Array("ProcessHub backup\n".utf8)
    static let version: UInt8 = 1
    static let largestFrame = 2 * Limits.stateBytes

    enum Frame: UInt8 {
        /// The name of the hub that the next frames belong to.
        case hub = 1
        case processes
        case end
    }

    static func bytes(of number: some FixedWidthInteger) -> [UInt8] {
        withUnsafeBytes(of: number.littleEndian) { Array($0) }
    }

    static func checksum(after previous: [UInt8], _ head: [UInt8], _ payload: [UInt8]) -> [UInt8] {
        bytes(of: XXHash64.hash(previous + head + payload))
    }
}

/// Reads or writes a file in the ``BackupFormat``. The blocking system calls run on a queue of its own.
actor BackupFile {
    private let queue = DispatchQueue(label: "process-hub.backup")
    private let path: String
    private let descriptor: Int32
    /// The temporary path of a file that is being written. ``finish(as:)`` renames it.
    private var draft: String?
    private var checksum: [UInt8] = []
    private var offset = 0
    private var size = 0

    private init(_ path: String, _ descriptor: Int32, draft: String? = nil) {
        self.path = path
        self.descriptor = descriptor
        self.draft = draft
    }

    deinit {
        close(descriptor)
        if let draft { unlink(draft) }
    }

    nonisolated func fault(_ reason: String) -> BackupError { BackupError(path: path, reason: reason) }

    private static func systemFault(_ path: String) -> BackupError {
        BackupError(path: path, reason: String(cString: strerror(errno)).lowercased())
    }

    /// Runs `work` with the file descriptor on the queue. If it returns `nil`, throws the error in `errno`.
    private func blocking<Value: Sendable>(_ work: @escaping @Sendable (Int32) -> Value?) async throws -> Value {
        try await withCheckedThrowingContinuation { [path, descriptor] continuation in
            queue.async {
                guard let value = work(descriptor) else { return continuation.resume(throwing: Self.systemFault(path)) }
                continuation.resume(returning: value)
            }
        }
    }
}

// MARK: - Writing

extension BackupFile {
    /// Begins a backup under a temporary name beside `path`, so that an unfinished one never replaces an earlier
    /// backup.
    static func create(_ path: String) async throws -> BackupFile {
        var status = stat()
        guard !path.isEmpty, stat(path, &status) != 0 || status.st_mode & S_IFMT == S_IFREG else {
            throw BackupError(path: path, reason: "it is not a regular file")
        }
        let draft = "\(path).\(UInt32.random(in: 0 ... .max)).partial"
        let descriptor = open(draft, O_WRONLY | O_CREAT | O_EXCL | O_CLOEXEC, 0o600)
        guard descriptor >= 0 else { throw systemFault(path) }
        let file = BackupFile(path, descriptor, draft: draft)
        try await file.append(BackupFormat.magic + [BackupFormat.version])
        return file
    }

    /// A file without a name, so that not even a crash leaves its states behind.
    ///
    /// - Parameter name: what errors call it.
    static func temporary(for name: String) async throws -> BackupFile {
        let path = FileManager.default.temporaryDirectory.appending(path: "phub-\(UUID())").path
        let descriptor = open(path, O_RDWR | O_CREAT | O_EXCL | O_CLOEXEC, 0o600)
        guard descriptor >= 0 else { throw systemFault(path) }
        unlink(path)
        let file = BackupFile(name, descriptor)
        try await file.append(BackupFormat.magic + [BackupFormat.version])
        return file
    }

    func append(_ frame: BackupFormat.Frame, _ payload: [UInt8]) async throws {
        guard payload.count <= BackupFormat.largestFrame else { throw fault("a process is too large") }
        let head = [frame.rawValue] + BackupFormat.bytes(of: UInt32(payload.count))
        checksum = BackupFormat.checksum(after: checksum, head, payload)
        try await append(head + payload + checksum)
    }

    private func append(_ bytes: [UInt8]) async throws {
        _ = try await blocking { writeAll(bytes, to: $0) ? true : nil }
    }

    /// Makes the file durable, and gives it a name in the same folder.
    func finish(as path: String) async throws {
        try await append(.end, [])
        guard let draft else { return }
        _ = try await blocking { descriptor -> Bool? in
            guard fsync(descriptor) == 0, rename(draft, path) == 0 else { return nil }
            let folder = open(URL(filePath: path).deletingLastPathComponent().path, O_RDONLY | O_CLOEXEC)
            guard folder >= 0 else { return true }
            defer { close(folder) }
            return fsync(folder) == 0 || errno == EINVAL ? true : nil
        }
        self.draft = nil
    }
}

// MARK: - Reading

extension BackupFile {
    /// Opens a backup for reading. Call `rewind()` before the first `next()`.
    static func read(_ path: String) throws -> BackupFile {
        // Without `O_NONBLOCK`, a named pipe would wait for a writer.
        let descriptor = open(path, O_RDONLY | O_CLOEXEC | O_NONBLOCK)
        guard descriptor >= 0 else { throw systemFault(path) }
        return BackupFile(path, descriptor)
    }

    var fraction: Double { Double(offset) / Double(max(1, size)) }

    /// Goes to the first frame, after checking that the file is a backup in this release's format.
    func rewind() async throws {
        var status = stat()
        guard fstat(descriptor, &status) == 0, status.st_mode & S_IFMT == S_IFREG else {
            throw fault("it is not a regular file")
        }
        size = Int(status.st_size)
        offset = 0
        checksum = []
        let start = try await take(min(size, BackupFormat.magic.count))
        guard BackupFormat.magic.starts(with: start) else { throw fault("it is not a backup") }
        let version = try await take(1)[0]
        guard version == BackupFormat.version else {
            throw fault("it has format \(version), and this release reads only format \(BackupFormat.version)")
        }
    }

    /// Reads the next frame and verifies its checksum; `nil` at the end.
    func next() async throws -> (frame: BackupFormat.Frame, payload: [UInt8])? {
        let damaged = fault("it is damaged after byte \(offset)")
        let head = try await take(5)
        let length = head.dropFirst().reversed().reduce(0) { $0 << 8 | Int($1) }
        guard let frame = BackupFormat.Frame(rawValue: head[0]), length <= BackupFormat.largestFrame else {
            throw damaged
        }
        let payload = try await take(length)
        checksum = BackupFormat.checksum(after: checksum, head, payload)
        guard try await take(8) == checksum, frame != .end || offset == size else { throw damaged }
        return frame == .end ? nil : (frame, payload)
    }

    /// Reads exactly `count` bytes, and advances the offset.
    private func take(_ count: Int) async throws -> [UInt8] {
        guard count <= size - offset else { throw fault("it is cut off") }
        let bytes = try await blocking { [offset] descriptor -> [UInt8]? in
            var bytes = [UInt8](repeating: 0, count: count)
            var done = 0
            while done < count {
                let more = bytes.withUnsafeMutableBytes { bytes in
                    bytes.baseAddress.map { pread(descriptor, $0 + done, count - done, off_t(offset + done)) } ?? 0
                }
                if more == 0 { return Array(bytes.prefix(done)) }
                guard more > 0 || errno == EINTR else { return nil }
                done += max(0, more)
            }
            return bytes
        }
        guard bytes.count == count else { throw fault("it is cut off") }
        offset += count
        return bytes
    }
}

/// - Returns: `false` after an error, which is in `errno`.
func writeAll(_ bytes: some ContiguousBytes, to descriptor: Int32) -> Bool {
    bytes.withUnsafeBytes { bytes in
        var done = 0
        while done < bytes.count {
            let count = write(descriptor, bytes.baseAddress?.advanced(by: done), bytes.count - done)
            guard count >= 0 || errno == EINTR else { return false }
            done += max(0, count)
        }
        return true
    }
}
