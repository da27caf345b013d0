// SPDX-License-Identifier: Apache-2.0

internal import Foundation
package import ProcessHub

/// A file that only its owner can read.
package enum SecretFile {
    /// Creates a file atomically and never overwrites one. If several callers race, one wins and the others see its
    /// complete file.
    ///
    /// - Returns: whether this call created the file.
    /// - Throws: ``HubError`` with ``HubError/Code/invalidConfiguration`` if it cannot be written.
    package static func make(_ text: String, at path: String) throws(HubError) -> Bool {
        let draft = "\(path).\(UInt64.random(in: 0 ... .max))"
        let descriptor = open(draft, O_WRONLY | O_CREAT | O_EXCL | O_CLOEXEC | O_NOFOLLOW, 0o600)
        guard descriptor >= 0 else { throw fault(path, errno) }
        defer { unlink(draft) }
        let handle = FileHandle(fileDescriptor: descriptor, closeOnDealloc: true)
        do {
            try handle.write(contentsOf: Data(text.utf8))
        } catch {
            throw fault(path, errno)
        }
        if link(draft, path) == 0 { return true }
        guard errno == EEXIST else { throw fault(path, errno) }
        return false
    }

    private static func fault(_ path: String, _ code: Int32) -> HubError {
        let reason = String(cString: strerror(code)).lowercased()
        return HubError(.invalidConfiguration, "\(path): cannot be written: \(reason)", outcome: .notExecuted)
    }
}
