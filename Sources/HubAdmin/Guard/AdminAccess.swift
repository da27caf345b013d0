// SPDX-License-Identifier: Apache-2.0

internal import Logging
internal import ProcessHub

/// What the holder of a token may do.
package enum AdminAccess: String, Hashable, Sendable, CaseIterable {
    /// Read-only access.
    case read
    /// Full access.
    case all

    /// The name of the token file.
    var file: String {
        switch self {
        case .read: "read-token"
        case .all: "token"
        }
    }
}

/// All tokens that the admin API accepts: one for full access, one for reading, and the *scoped* ones, which are
/// limited to certain kinds and methods.
struct AdminTokens: Sendable {
    let all: AdminToken
    let read: AdminToken
    let scoped: ScopedTokens

    /// Reads the tokens in a directory, creating missing ones.
    static func made(in directory: StatusDirectory, log: Logger) throws(HubError) -> AdminTokens {
        AdminTokens(
            all: try AdminToken.made(in: directory), read: try AdminToken.made(in: directory, for: .read),
            scoped: ScopedTokens(in: directory, log: log))
    }

    /// The access that a token grants, or `nil` if it is invalid.
    func access(by text: some StringProtocol) -> AdminAccess? {
        if all.matches(text) { return .all }
        return read.matches(text) ? .read : nil
    }
}
