// SPDX-License-Identifier: Apache-2.0

package import Foundation

/// The JSON between a client and a gateway.
package enum Wire {
    /// The body of `POST v1/call`, but for its input.
    package struct Call: Codable, Sendable {
        package var name: String
        package var id: String
        /// Who the client believes it is. Keys are per user, so a repeat under another's token would run again.
        package var user: String?
        package var key: String?
        /// When the first attempt left, in milliseconds since 1970 by the gateway's clock.
        package var born: Int64?

        func body(input: Data) throws -> Data {
            try Wire.encode(self).dropLast() + Data(#","input":"#.utf8) + input + Data("}".utf8)
        }
    }

    /// The body of `POST v1/stream`.
    package struct Stream: Codable, Sendable {
        package var follow: [Feed]
        package var user: String?
        /// Replaces the user's stream of this name, whose connection may have died unnoticed.
        package var stream: String?
    }

    package struct Feed: Codable, Sendable {
        package var name: String
        package var id: String
        package var after: String?
    }

    package enum Outcome: String, Codable, Sendable { case notExecuted, unknown, executed }

    package struct Fault: Codable, Sendable {
        package var code: String
        package var outcome: Outcome
        /// Whether a repeat may fare better.
        package var retry: Bool

        package init(_ code: String, _ outcome: Outcome = .notExecuted, retry: Bool = false) {
            self.code = code
            self.outcome = outcome
            self.retry = retry
        }
    }

    package static func encode(_ value: some Encodable) throws -> Data {
        let encoder = JSONEncoder()
        encoder.outputFormatting = [.sortedKeys, .withoutEscapingSlashes]
        encoder.dateEncodingStrategy = .millisecondsSince1970
        return try encoder.encode(value)
    }

    /// Decodes the value at a path of keys.
    package static func decode<Value: Decodable>(_ type: Value.Type, at path: String..., in json: Data) throws -> Value
    {
        let decoder = JSONDecoder()
        decoder.dateDecodingStrategy = .millisecondsSince1970
        guard let last = path.last else { return try decoder.decode(type, from: json) }
        return try decoder.decode(Part<Value>.self, from: json, configuration: (path.dropLast(), last)).value
    }

    /// Percent-encodes the bytes that are not `plain`, which must include the percent sign.
    package static func escape(_ text: String, keeping plain: (UInt8) -> Bool) -> String {
        text.utf8.map { plain($0) ? String(Unicode.Scalar($0)) : ($0 < 16 ? "%0" : "%") + String($0, radix: 16) }
            .joined()
    }

    private struct Part<Value: Decodable>: DecodableWithConfiguration {
        let value: Value

        init(from decoder: any Decoder, configuration path: (outer: ArraySlice<String>, last: String)) throws {
            var object = try decoder.container(keyedBy: Key.self)
            for name in path.outer {
                object = try object.nestedContainer(keyedBy: Key.self, forKey: Key(stringValue: name))
            }
            value = try object.decode(Value.self, forKey: Key(stringValue: path.last))
        }
    }

    package struct Key: CodingKey {
        package let stringValue: String
        package var intValue: Int? { nil }

        package init(stringValue: String) { self.stringValue = stringValue }
        package init?(intValue: Int) { nil }
    }
}
