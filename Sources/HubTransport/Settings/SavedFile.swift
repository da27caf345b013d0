// SPDX-License-Identifier: Apache-2.0

#if canImport(Glibc)
    internal import Glibc
#elseif canImport(Musl)
    internal import Musl
#else
    internal import Darwin
#endif

/// The bytes of a file, which may be a pipe.
package struct SavedFile: Sendable {
    package let bytes: [UInt8]

    package init(bytes: some Sequence<UInt8>) { self.bytes = Array(bytes) }

    package init(path: String) throws(SystemFault) {
        guard let file = fopen(path, "rb") else { throw SystemFault(code: errno) }
        defer { fclose(file) }
        var bytes = [UInt8]()
        var chunk = [UInt8](repeating: 0, count: 65_536)
        while feof(file) == 0 {
            let count = fread(&chunk, 1, chunk.count, file)
            guard ferror(file) == 0 else { throw SystemFault(code: errno) }
            bytes += chunk.prefix(count)
        }
        self.init(bytes: bytes)
    }
}

package struct SystemFault: Error, Hashable, Sendable, CustomStringConvertible {
    /// An `errno`.
    let code: CInt

    package var description: String { String(cString: strerror(code)) }
}
