// SPDX-License-Identifier: Apache-2.0

internal import Foundation
internal import HubCore

/// What an import cannot tell from the file itself.
public struct ImportOptions: Hashable, Codable, Sendable {
    /// The sign before the fraction of a number. The other of the two may then separate thousands.
    public enum DecimalMark: String, Codable, Sendable {
        /// As in `1,250.5`.
        case point
        /// As in `1.250,5`.
        case comma
    }

    /// How a program spells a UUID as text.
    public enum UUIDCase: String, Codable, Sendable {
        /// As `uuidString` does.
        case upper
        /// As PostgreSQL does.
        case lower

        func spell(_ uuid: some StringProtocol) -> String { self == .upper ? uuid.uppercased() : uuid.lowercased() }
    }

    /// The column that has the keys, in CSV and in flat rows of JSON.
    public var keyColumn: String
    /// If it is `nil`, a number such as `1.250` is refused where it could mean two things.
    public var decimalMark: DecimalMark?
    /// The cell that stands for `nil` in CSV, such as `NULL`. Any other cell is then a text, also an empty one. If it
    /// is not set, an empty cell is `nil`, and `NULL` and `\N` are refused.
    public var null: String?
    /// The spelling for the UUIDs in keys, and for texts that are UUIDs. If it is `nil`, a key with a UUID in lower
    /// case is refused, unless an export has written it.
    public var uuidCase: UUIDCase?
    /// The name of the zone for days and times that have none, such as `Europe/Berlin`. If it is `nil`, they are refused.
    public var timeZone: String?
    /// The property for each header that has another name.
    public var columns: [String: String]?
    /// The headers of the columns to leave out. `*` stands for all that name no property.
    public var skippedColumns: [String]?

    /// Makes options. By default the keys are in the column `key`.
    public init(keyColumn: String = "key", decimalMark: DecimalMark? = nil) {
        self.keyColumn = keyColumn
        self.decimalMark = decimalMark
    }
}

extension ImportOptions {
    /// The name that the keys' column has in the file.
    var keyHeader: String { columns?.filter { $0.value == keyColumn }.keys.min() ?? keyColumn }

    /// The headers that these options name.
    var namedHeaders: [String] { (columns ?? [:]).keys.sorted() + (skippedColumns ?? []) }

    /// A key with its UUIDs in the program's spelling.
    func spelled(key: String, in spelling: UUIDCase? = nil) -> String {
        guard let spelling = spelling ?? uuidCase, key.utf8.count >= 36 else { return key }
        var result = ""
        var rest = key[...]
        while let first = rest.first {
            let part = rest.prefix(36)
            let isUUID = first.isHexDigit && UUID(uuidString: String(part)) != nil
            result += isUUID ? spelling.spell(part) : String(first)
            rest = rest.dropFirst(isUUID ? 36 : 1)
        }
        return result
    }

    /// The offsets of ``timeZone``, for ``DateText``.
    func zone() throws(HubError) -> DateText.Zone? {
        guard let timeZone else { return nil }
        // Foundation also takes abbreviations, and by BST it means Bangladesh.
        guard timeZone.contains("/") || timeZone == "UTC", let zone = TimeZone(identifier: timeZone) else {
            let why =
                "there is no time zone \"\(timeZone.capped(bytes: 64).escaped)\"; write UTC, or a name such as Europe/Berlin"
            throw HubError(.invalidConfiguration, why, outcome: .notExecuted)
        }
        return ZoneRules(zone).offset(at:)
    }
}
