// SPDX-License-Identifier: Apache-2.0

internal import Foundation
internal import HubCore

/// The file of an import or an export. It may be a pipe, so the blocking system calls run outside the tasks' threads.
final class BulkFile: Sendable {
    fileprivate static let pieceBytes = 64 << 10

    let name: String
    private let handle: FileHandle
    /// The temporary path of a file that is being written. ``finish(suffix:)`` renames it.
    private let draft: String?

    init(_ handle: FileHandle, name: String, draft: String? = nil) {
        self.handle = handle
        self.name = name
        self.draft = draft
    }

    convenience init(reading path: String) throws {
        let descriptor = open(path, O_RDONLY | O_CLOEXEC)
        guard descriptor >= 0 else { throw Self.systemFault(path) }
        self.init(FileHandle(fileDescriptor: descriptor, closeOnDealloc: true), name: path)
    }

    /// Begins a file that only its owner can read, under a temporary name beside `path`.
    convenience init(replacing path: String) throws {
        var status = stat()
        guard !path.isEmpty, stat(path, &status) != 0 || status.st_mode & S_IFMT == S_IFREG else {
            throw HubError(.invalidConfiguration, "\(path): it is not a regular file", outcome: .notExecuted)
        }
        let draft = "\(path).\(UInt32.random(in: 0 ... .max)).partial"
        let descriptor = open(draft, O_WRONLY | O_CREAT | O_EXCL | O_CLOEXEC, 0o600)
        guard descriptor >= 0 else { throw Self.systemFault(path) }
        self.init(FileHandle(fileDescriptor: descriptor, closeOnDealloc: true), name: path, draft: draft)
    }

    deinit { if let draft { unlink(draft) } }

    private static func systemFault(_ name: String) -> HubError {
        let why = String(cString: strerror(errno)).lowercased()
        return HubError(.invalidConfiguration, "\(name): \(why)".escaped, outcome: .notExecuted)
    }

    /// Runs `work` with the file descriptor. If it returns `nil`, throws the error in `errno`. Cancellation ends the
    /// wait, because a pipe may never answer.
    private func blocking<Value: Sendable>(_ work: @escaping @Sendable (Int32) -> Value?) async throws -> Value {
        let result = Promise<Result<Value, any Error>>()
        DispatchQueue.global().async { [self] in
            result.fulfill(work(handle.fileDescriptor).map { .success($0) } ?? .failure(Self.systemFault(name)))
        }
        return try await withTaskCancellationHandler {
            await result.value()
        } onCancel: {
            result.fulfill(.failure(CancellationError()))
        }.get()
    }

    /// The next piece of the file; empty at its end.
    func read() async throws -> [UInt8] {
        try Task.checkCancellation()
        return try await blocking { readPiece(from: $0) }
    }

    func write(_ bytes: Data) async throws { _ = try await blocking { writeAll(bytes, to: $0) ? true : nil } }

    /// Makes a written file durable, and gives it its name with this suffix.
    func finish(suffix: String) async throws {
        guard let draft else { return }
        _ = try await blocking { [name] in fsync($0) == 0 && rename(draft, name + suffix) == 0 ? true : nil }
    }
}

private func readPiece(from descriptor: Int32) -> [UInt8]? {
    var piece = [UInt8](repeating: 0, count: BulkFile.pieceBytes)
    while true {
        let count = piece.withUnsafeMutableBytes { read(descriptor, $0.baseAddress, $0.count) }
        if count >= 0 { return Array(piece.prefix(count)) }
        guard errno == EINTR else { return nil }
    }
}
