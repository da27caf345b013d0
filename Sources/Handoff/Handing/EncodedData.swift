// SPDX-License-Identifier: Apache-2.0

internal import ProcessHub

/// Encoded data left by a program with a different version.
public struct EncodedData: Sendable {
    /// The version of the ``StateHandoff`` that left the data.
    public let version: Int
    private let bytes: [UInt8]
    private let codec: Codec

    init(version: Int, bytes: [UInt8], codec: Codec) {
        self.version = version
        self.bytes = bytes
        self.codec = codec
    }

    /// Decodes the data as the type that it had in that version.
    public func decode<Value: Decodable>(_ type: Value.Type) throws -> Value { try codec.decode(type, from: bytes) }
}
