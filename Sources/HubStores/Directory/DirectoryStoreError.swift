// SPDX-License-Identifier: Apache-2.0

#if canImport(Glibc)
    internal import Glibc
#elseif canImport(Musl)
    internal import Musl
#else
    internal import Darwin
#endif

/// An error from a ``DirectoryStore``. Existing records are intact, and the store recovers once the cause is fixed.
public struct DirectoryStoreError: Error, Hashable, Sendable, CustomStringConvertible {
    /// The affected file or directory.
    public let path: String
    /// A human-readable description of the problem.
    public let cause: String
    /// The `errno` if a system call failed, such as `ENOSPC` for a full disk.
    public let systemCode: Int32?

    init(path: String, cause: String) {
        self.path = path
        self.cause = cause
        systemCode = nil
    }

    init(path: String, systemCode: Int32) {
        self.path = path
        cause = String(cString: strerror(systemCode))
        self.systemCode = systemCode
    }

    public var description: String { "\(path): \(cause)" }
}
