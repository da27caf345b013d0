// SPDX-License-Identifier: Apache-2.0

/// An error thrown by a process whose kind does not list the error's type in ``HubProcess/errors``.
///
/// The call was executed. Errors from local processes are wrapped in the same way, so code behaves the same on one node
/// as in a cluster.
public struct RemoteError: Error, Hashable, Codable, Sendable, CustomStringConvertible {
    /// The name of the error's type, with its module.
    public let typeName: String
    /// The error's description, cut at 1 024 bytes.
    public let message: String

    package init(typeName: String, message: String) {
        self.typeName = typeName
        self.message = message.capped(bytes: Self.messageBytes)
    }

    package init(describing error: any Error) {
        self.init(typeName: "\(TypeText(type(of: error)))", message: String(describing: error))
    }

    private static let messageBytes = 1_024

    /// The type name and message, escaped so that they are safe to print.
    public var description: String { "\(typeName): \(message)".escaped }
}

extension String {
    /// The longest prefix of whole characters with at most `bytes` UTF-8 bytes.
    package func capped(bytes: Int) -> String {
        guard utf8.count > bytes else { return self }
        var size = 0
        return String(
            prefix {
                size += $0.utf8.count; return size <= bytes
            })
    }
}
