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

    /// What has stopped a process, if no caller has.
    public enum Cause: Hashable, Sendable {
        /// The process has stopped itself.
        case finished
        /// The process is `temporary`, and its code has thrown. The text describes the error in at most 256 bytes.
        case failed(String)
        /// The process is `temporary`, and its node was lost.
        case nodeLost
    }

    /// The process that was watched.
    public let id: ChildID
    /// How it has ended.
    public let reason: Reason
    /// `nil` if the process or an ancestor was stopped by a caller, if the reason is not ``Reason/stopped``, or if the
    /// cause is not known.
    public let cause: Cause?
    /// Is encoded in place of the reason while a watch records its call, and so marks where the reason belongs.
    package var placeholder: String?

    /// Creates an end, for example to call a watcher's method in a test.
    public init(id: ChildID, reason: Reason) { self.init(id: id, reason: reason, cause: nil) }

    /// Creates an end with a cause.
    public init(id: ChildID, reason: Reason, cause: Cause?) {
        self.id = id
        self.reason = reason
        self.cause = cause
    }
}

extension ProcessEnd.Cause {
    static func failure(_ text: String) -> Self { .failed(text.cut(toBytes: Limits.shownBytes)) }

    /// Its form in messages and stores.
    package var text: String {
        switch self {
        case .finished: "finished"
        case .failed(let text): "failed: \(text)"
        case .nodeLost: "nodeLost"
        }
    }

    /// `nil` for a cause that only a later release knows.
    package init?(text: String) {
        let failure = Self.failed(String(decoding: text.utf8.dropFirst(Self.failed("").text.utf8.count), as: UTF8.self))
        guard let cause = [.finished, .nodeLost, failure].first(where: { $0.text == text }) else { return nil }
        self = cause
    }
}

extension ProcessEnd: Codable {
    private enum CodingKeys: CodingKey { case id, reason, cause }

    /// Decodes an end. A reason that only a later release knows becomes ``Reason/unknown``.
    public init(from decoder: any Decoder) throws {
        let fields = try decoder.container(keyedBy: CodingKeys.self)
        id = try fields.decode(ChildID.self, forKey: .id)
        reason = Reason(rawValue: try fields.decode(String.self, forKey: .reason)) ?? .unknown
        cause = try fields.decodeIfPresent(String.self, forKey: .cause).flatMap(Cause.init(text:))
    }

    /// Encodes the id, and the reason and the cause as texts.
    public func encode(to encoder: any Encoder) throws {
        var fields = encoder.container(keyedBy: CodingKeys.self)
        try fields.encode(id, forKey: .id)
        try fields.encode(placeholder ?? reason.rawValue, forKey: .reason)
        // A watch's recorded call has an empty cause, which is filled in later.
        try fields.encodeIfPresent(placeholder == nil ? cause?.text : "", forKey: .cause)
    }
}
