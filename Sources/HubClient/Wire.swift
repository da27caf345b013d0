// SPDX-License-Identifier: Apache-2.0

package import Foundation

/// The JSON between a client and a gateway.
package enum Wire {
    /// The code of a list that is current, but lacks entities which its node cannot read.
    package static let incomplete = "incomplete"
    /// The code of a list or a live value whose updates still arrive, but late.
    package static let behind = "behind"

    /// The body of `POST v1/call`, except for its input.
    package struct Call: Codable, Sendable {
        package var name: String
        package var id: String
        /// The user that the client expects to be. Idempotency keys are per user, so a retry under another user's token
        /// would run the command again.
        package var user: String?
        /// The idempotency key of a command; `nil` for a read.
        package var key: String?
        /// When the first attempt left, in milliseconds since 1970 by the gateway's clock.
        package var born: Int64?
        /// The name of a client whose lists wait to show this command.
        package var lists: String?
        /// The bodies of the commands to run after this one. The response has a line for each that the gateway has
        /// tried.
        package var next: [String]?
        /// Whether this command and those in `next` are independent, so that all run at once.
        package var concurrent: Bool?

        func body(input: Data) throws -> Data {
            try Wire.encode(self).dropLast() + Data(#","input":"#.utf8) + input + Data("}".utf8)
        }

        /// Adds `next` to a body. It goes first, because the gateway knows a repeat by the bytes from the input on.
        static func body(_ first: Data, next texts: [Data]) -> Data {
            Data(#"{"next":["#.utf8) + Data(texts.joined(separator: ",".utf8)) + Data("],".utf8) + first.dropFirst()
        }
    }

    /// The answer to `GET v1/time`. Up to 1.6, it has only `now`.
    package struct Time: Codable, Sendable {
        /// In milliseconds since 1970.
        package var now: Int64
        /// For each kind of process, the hashes of its commands' names. The names themselves may be private.
        package var kinds: [[UInt32]]?
        /// The most bytes of a request that commands of one kind share.
        package var sharedBytes: Int?

        package init(now: Int64, kinds: [[UInt32]]?, sharedBytes: Int?) {
            self.now = now
            self.kinds = kinds
            self.sharedBytes = sharedBytes
        }
    }

    /// The body of `POST v1/stream`.
    package struct Stream: Codable, Sendable {
        package var follow: [Feed]
        package var user: String?
        /// Replaces the user's stream of this name, whose connection may have died unnoticed.
        package var stream: String?
        /// Whether the client takes a ``Difference`` in place of a list's snapshot.
        package var differences: Bool?
        /// Whether the client wants the event `opened`, with the handle for a ``StreamChange``.
        package var changes: Bool?
    }

    /// The body of `POST v1/change`.
    package struct StreamChange: Codable, Sendable {
        package var handle: String
        /// Counts the changes of the stream, from 1.
        package var number: UInt32
        /// The feeds to add, which get the indices after all that the stream has had.
        package var follow: [Feed]
        /// The indices of the feeds to end.
        package var drop: [Int]
        package var user: String?
    }

    /// One live value or list that a stream follows.
    package struct Feed: Codable, Sendable {
        package var name: String
        /// For a list, its input as JSON.
        package var id: String
        /// The cursor of the last event that the client has, from which it wants to resume.
        package var after: String?
        /// The client's name, if it wants signals; it does not get its own. For a list, it asks to be told when its
        /// commands are shown.
        package var signals: String?
    }

    package enum Outcome: String, Codable, Sendable { case notExecuted, unknown, executed }

    package struct Fault: Codable, Equatable, Sendable {
        package var code: String
        package var outcome: Outcome
        package var retry: Bool

        package init(_ code: String, _ outcome: Outcome = .notExecuted, retry: Bool = false) {
            self.code = code
            self.outcome = outcome
            self.retry = retry
        }
    }

    /// Encodes a request, and throws if it has an infinite number or a NaN.
    package static func encode(_ value: some Encodable) throws -> Data {
        let json = try encoder.encode(value)
        guard respellNaN(in: json, quoted: true).count == json.count else {
            throw EncodingError.invalidValue(Decimal.nan, .init(codingPath: [], debugDescription: "not a number"))
        }
        return json
    }

    /// Encodes an answer or an event, in which numbers that are not finite become `"NaN"`, `"Infinity"` and
    /// `"-Infinity"`.
    package static func encode(answer: some Encodable) throws -> Data {
        let encoder = encoder
        encoder.nonConformingFloatEncodingStrategy = .convertToString(
            positiveInfinity: "Infinity", negativeInfinity: "-Infinity", nan: "NaN")
        // The built-in strategy refuses a date that is not finite.
        encoder.dateEncodingStrategy = .custom { try ($0.timeIntervalSince1970 * 1_000).encode(to: $1) }
        return respellNaN(in: try encoder.encode(answer), quoted: true)
    }

    package static func decode<Value: Decodable>(_ type: Value.Type, at path: String..., in json: Data) throws -> Value
    {
        try decode(at: path, in: json, with: decoder)
    }

    package static func decode<Value: Decodable>(_ type: Value.Type, at path: String..., inAnswer json: Data) throws
        -> Value
    {
        let decoder = decoder
        decoder.nonConformingFloatDecodingStrategy = .convertFromString(
            positiveInfinity: "Infinity", negativeInfinity: "-Infinity", nan: "NaN")
        do {
            return try decode(at: path, in: json, with: decoder)
        } catch DecodingError.typeMismatch(let type, _) where type == Decimal.self {
            decoder.allowsJSON5 = true
            return try decode(at: path, in: respellNaN(in: json, quoted: false), with: decoder)
        }
    }

    private static var encoder: JSONEncoder {
        let encoder = JSONEncoder()
        encoder.outputFormatting = [.sortedKeys, .withoutEscapingSlashes]
        encoder.dateEncodingStrategy = .millisecondsSince1970
        return encoder
    }

    private static var decoder: JSONDecoder {
        let decoder = JSONDecoder()
        decoder.dateDecodingStrategy = .millisecondsSince1970
        return decoder
    }

    private static func decode<Value: Decodable>(at path: [String], in json: Data, with decoder: JSONDecoder) throws
        -> Value
    {
        guard let last = path.last else { return try decoder.decode(Value.self, from: json) }
        return try decoder.decode(Part<Value>.self, from: json, configuration: (path.dropLast(), last)).value
    }

    /// Adds or removes the quotes of each `NaN`. Foundation writes and reads that of a `Decimal` only without them,
    /// which is not JSON.
    private static func respellNaN(in json: Data, quoted: Bool) -> Data {
        guard json.withUnsafeBytes({ $0.contains(UInt8(ascii: "N")) }) else { return json }
        let bare = Array("NaN".utf8)
        let text = Array(#""NaN""#.utf8)
        guard json.range(of: Data(bare)) != nil else { return json }
        let bytes = Array(json)
        let old = quoted ? bare : text
        let new = quoted ? text : bare
        var result = [UInt8]()
        var index = 0
        var isInText = false
        while index < bytes.count {
            if !isInText, bytes[index] == old[0], bytes[index...].starts(with: old) {
                result += new
                index += old.count
                continue
            }
            if bytes[index] == UInt8(ascii: "\"") { isInText.toggle() }
            let next = min(bytes.count, index + (bytes[index] == UInt8(ascii: "\\") ? 2 : 1))
            result += bytes[index..<next]
            index = next
        }
        return Data(result)
    }

    /// The 32-bit FNV-1a hash.
    package static func hash(_ bytes: [UInt8]) -> UInt32 {
        var hash: UInt32 = 0x811C_9DC5
        for byte in bytes { hash = (hash ^ UInt32(byte)) &* 0x0100_0193 }
        return hash
    }

    /// Percent-encodes the bytes that are not `plain`. The percent sign itself must not be `plain`.
    package static func escape(_ text: String, keeping plain: (UInt8) -> Bool) -> String {
        if text.utf8.allSatisfy(plain) { return text }
        return text.utf8.map { plain($0) ? String(Unicode.Scalar($0)) : ($0 < 16 ? "%0" : "%") + String($0, radix: 16) }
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
