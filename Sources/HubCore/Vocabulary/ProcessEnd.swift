// SPDX-License-Identifier: Apache-2.0

/// What a watcher is told when a process that it watches has ended.
public struct ProcessEnd: Hashable, Sendable {
    /// Why a watch has ended.
    public enum Reason: String, Hashable, Sendable, CaseIterable {
        /// The process was stopped, or has stopped itself.
        case stopped
        /// The process has failed too often, and waits for a restart. See ``RestartSettings/giveUpAfter``.
        case gaveUp
        /// The registry no longer says how it ended, or never had it. Another process may have its id now.
        case unknown
    }

    /// The process that was watched.
    public let id: ChildID
    /// How it has ended.
    public let reason: Reason
    /// Is encoded in place of the reason while a watch records its call, and so marks where the reason belongs.
    package var placeholder: String?

    /// Creates an end, for example to call a watcher's method in a test.
    public init(id: ChildID, reason: Reason) {
        self.id = id
        self.reason = reason
    }
}

extension ProcessEnd: Codable {
    private enum CodingKeys: CodingKey { case id, reason }

    /// Decodes an end. A reason that only a later release knows becomes ``Reason/unknown``.
    public init(from decoder: any Decoder) throws {
        let fields = try decoder.container(keyedBy: CodingKeys.self)
        id = try fields.decode(ChildID.self, forKey: .id)
        reason = Reason(rawValue: try fields.decode(String.self, forKey: .reason)) ?? .unknown
    }

    /// Encodes the id, and the reason as its name.
    public func encode(to encoder: any Encoder) throws {
        var fields = encoder.container(keyedBy: CodingKeys.self)
        try fields.encode(id, forKey: .id)
        try fields.encode(placeholder ?? reason.rawValue, forKey: .reason)
    }
}
