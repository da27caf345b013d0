// SPDX-License-Identifier: Apache-2.0

internal import Foundation
package import ProcessHub

/// A bearer token for the admin API. It is stored in the *status directory*, where `phub` finds this machine's nodes,
/// in a file that only its owner can read.
package struct AdminToken: Sendable {
    package let text: String

    package static func path(in directory: StatusDirectory, for holder: AdminAccess = .all) -> String {
        "\(directory.path)/\(holder.file)"
    }

    /// Reads a token file.
    ///
    /// - Throws: ``HubError`` with ``HubError/Code/invalidConfiguration`` if missing, malformed or readable by others.
    package init(file path: String) throws(HubError) { try self.init(try Self.secret(in: path), from: path) }

    /// The text of a file that only this user can read.
    static func secret(in path: String) throws(HubError) -> String {
        // `attributesOfItem` follows no link. `stat` would not compile in some batches, in which the compiler takes it
        // for Dispatch's.
        guard let status = try? FileManager.default.attributesOfItem(atPath: path) else {
            throw Self.fault("\(path): token file not found; start a node to create it")
        }
        guard status[.type] as? FileAttributeType == .typeRegular,
            (status[.ownerAccountID] as? NSNumber)?.uint32Value == geteuid()
        else {
            throw Self.fault("\(path): the token must be a regular file owned by this user")
        }
        guard let mode = status[.posixPermissions] as? NSNumber, mode.intValue & 0o077 == 0 else {
            throw Self.fault(
                "\(path): others can read the token. Use `chmod 600`, or remove it and start the node again")
        }
        let data = FileManager.default.contents(atPath: path) ?? Data()
        return (TextDecoder.text(of: data) ?? "").trimmingCharacters(in: .whitespacesAndNewlines)
    }

    init(_ text: String, from path: String) throws(HubError) {
        guard text.utf8.count >= 16, text.utf8.count <= 512, text.utf8.allSatisfy({ $0 > 0x20 && $0 < 0x7F }) else {
            throw Self.fault("\(path): invalid token: expected 16 to 512 visible ASCII characters")
        }
        self.text = text
    }

    /// Reads the token in a directory, creating it if it is missing.
    static func made(in directory: StatusDirectory, for holder: AdminAccess = .all) throws(HubError) -> AdminToken {
        try directory.prepare()
        let path = path(in: directory, for: holder)
        if access(path, F_OK) != 0 { _ = try SecretFile.make("\(fresh())\n", at: path) }
        return try AdminToken(file: path)
    }

    /// Compares a string with the token in constant time.
    func matches(_ other: some StringProtocol) -> Bool {
        let own = Array(text.utf8)
        let other = Array(other.utf8)
        var difference = own.count ^ other.count
        for index in own.indices { difference |= Int(own[index] ^ (index < other.count ? other[index] : 0)) }
        return difference == 0
    }

    /// Generates a random token of 64 hexadecimal digits.
    static func fresh() -> String {
        // The system generator is cryptographically secure.
        var system = SystemRandomNumberGenerator()
        return (0..<4).map { _ in String(system.next() as UInt64, radix: 16, digits: 16) }.joined()
    }

    private static func fault(_ text: String) -> HubError {
        HubError(.invalidConfiguration, text, outcome: .notExecuted)
    }
}
