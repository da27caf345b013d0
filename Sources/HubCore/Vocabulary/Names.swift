// SPDX-License-Identifier: Apache-2.0

/// A human-readable identifier that can be written as a string literal.
///
/// Creating a name never fails, so literals and interpolations work. Call ``validate()`` before you use a name from an
/// untrusted source. Names are always compared by their UTF-8 bytes, not by Unicode equivalence: a precomposed é and a
/// decomposed é are different names.
public protocol TextName: RawRepresentable, Hashable, Comparable, Codable, Sendable, ExpressibleByStringInterpolation,
    CustomStringConvertible
where RawValue == String, StringLiteralType == String {
    /// Creates a name from any text, without validating it.
    init(rawValue: String)
    /// The word used for this sort of name in an error message.
    static var noun: String { get }
}

extension TextName {
    /// Creates a name from any text, without validating it.
    public init(_ text: String) { self.init(rawValue: text) }
    public init(stringLiteral text: String) { self.init(rawValue: text) }
    /// The name with unprintable characters escaped, safe for a terminal or a log.
    public var description: String { rawValue.escaped }

    // Inlinable because all modules compare and hash names often.
    /// Compares the UTF-8 bytes, not the Unicode characters.
    @inlinable
    public static func == (left: Self, right: Self) -> Bool { NameBytes.equal(left.rawValue, right.rawValue) }

    /// Orders names by their UTF-8 bytes.
    @inlinable
    public static func < (left: Self, right: Self) -> Bool { NameBytes.precedes(left.rawValue, right.rawValue) }

    @inlinable
    public func hash(into hasher: inout Hasher) { NameBytes.hash(rawValue, into: &hasher) }

    public init(from decoder: any Decoder) throws {
        self.init(rawValue: try decoder.singleValueContainer().decode(String.self))
    }

    public func encode(to encoder: any Encoder) throws {
        var container = encoder.singleValueContainer()
        try container.encode(rawValue)
    }

    /// Checks that the name has 1 to 255 UTF-8 bytes and no control character.
    ///
    /// - Throws: ``HubError`` with the code ``HubError/Code/invalidName``; nothing was done.
    public func validate() throws(HubError) {
        guard let fault = NameFault(of: rawValue) else { return }
        throw HubError(.invalidName, "\(Self.noun) \(fault.reason)", outcome: .notExecuted)
    }
}

/// Bytewise comparison and hashing of strings. The standard library uses Unicode equivalence instead.
@usableFromInline
enum NameBytes {
    @inlinable
    @inline(__always)
    static func equal(_ left: String, _ right: String) -> Bool {
        isOne(left, right) || equalBytes(left, right)
    }

    /// Returns whether two strings have identical bits. A fast check for identical small strings or shared storage,
    /// which covers nearly all equal names. Strings that fail it may still be equal.
    @inlinable
    @inline(__always)
    static func isOne(_ left: String, _ right: String) -> Bool {
        guard MemoryLayout<String>.size == MemoryLayout<(UInt64, UInt64)>.size else { return false }
        // The bits are only read. Identical bits imply identical text.
        let (a, b) = unsafeBitCast(left, to: (UInt64, UInt64).self)
        let (c, d) = unsafeBitCast(right, to: (UInt64, UInt64).self)
        return a == c && b == d
    }

    @usableFromInline
    @inline(never)
    static func equalBytes(_ left: String, _ right: String) -> Bool {
        guard left.utf8.count == right.utf8.count else { return false }
        return with(left, right) { same(UnsafeRawBufferPointer($0), UnsafeRawBufferPointer($1)) }
    }

    /// Compares buffers of equal length, eight bytes at a time. The last word may overlap the previous one.
    @inline(__always)
    private static func same(_ left: UnsafeRawBufferPointer, _ right: UnsafeRawBufferPointer) -> Bool {
        guard left.count >= 8 else {
            for index in 0..<left.count where left[index] != right[index] { return false }
            return true
        }
        var index = 0
        while index < left.count - 8 {
            if word(left, index) != word(right, index) { return false }
            index += 8
        }
        return word(left, left.count - 8) == word(right, left.count - 8)
    }

    @inline(__always)
    private static func word(_ bytes: UnsafeRawBufferPointer, _ index: Int) -> UInt64 {
        bytes.loadUnaligned(fromByteOffset: index, as: UInt64.self)
    }

    @usableFromInline
    @inline(never)
    static func precedes(_ left: String, _ right: String) -> Bool {
        with(left, right) { $0.lexicographicallyPrecedes($1) }
    }

    @usableFromInline
    @inline(never)
    static func hash(_ text: String, into hasher: inout Hasher) {
        if text.utf8.withContiguousStorageIfAvailable({ hash(UnsafeRawBufferPointer($0), into: &hasher) }) == nil {
            Array(text.utf8).withUnsafeBytes { hash($0, into: &hasher) }
        }
    }

    /// Hashes short names, the common case, as one or two words, which is twice as fast as hashing bytes.
    @inline(__always)
    private static func hash(_ bytes: UnsafeRawBufferPointer, into hasher: inout Hasher) {
        let count = bytes.count
        switch count {
        case 8...16:
            hasher.combine(word(bytes, 0))
            hasher.combine(word(bytes, count - 8) &+ UInt64(count))
        case ..<8:
            var word = UInt64(count)
            for byte in bytes { word = word << 8 | UInt64(byte) }
            hasher.combine(word)
        default:
            hasher.combine(bytes: bytes)
            hasher.combine(count)  // delimits names that are hashed in sequence
        }
    }

    @inline(__always)
    private static func with(
        _ left: String, _ right: String,
        _ body: (UnsafeBufferPointer<UInt8>, UnsafeBufferPointer<UInt8>) -> Bool
    ) -> Bool {
        let result = left.utf8.withContiguousStorageIfAvailable { left in
            right.utf8.withContiguousStorageIfAvailable { right in body(left, right) }
        }
        if case .some(.some(let result)) = result { return result }
        // Bridged strings may lack contiguous UTF-8 storage.
        return Array(left.utf8).withUnsafeBufferPointer { left in
            Array(right.utf8).withUnsafeBufferPointer { right in body(left, right) }
        }
    }
}

extension String {
    /// Whether the text can be shown in a terminal and written to a log as it is.
    var hasNoControlCharacters: Bool {
        if utf8.allSatisfy({ $0 >= 0x20 && $0 < 0x7F }) { return true }  // fast path: printable ASCII
        return !unicodeScalars.contains { $0.properties.generalCategory == .control }
    }
}

private enum NameFault {
    case empty
    case tooLong(Int)
    case controlCharacter

    init?(of text: String) {
        let bytes = text.utf8.count
        if bytes == 0 {
            self = .empty
        } else if bytes > Limits.nameBytes {
            self = .tooLong(bytes)
        } else if !text.hasNoControlCharacters {
            self = .controlCharacter
        } else {
            return nil
        }
    }

    var reason: String {
        switch self {
        case .empty: "is empty"
        case .tooLong(let bytes): "has \(bytes) UTF-8 bytes, more than \(Limits.nameBytes)"
        case .controlCharacter: "contains a control character"
        }
    }
}

/// The name of a hub: nodes that run a hub of the same id form its members.
public struct HubID: TextName {
    public let rawValue: String
    /// Error messages call this name a "hub id".
    public static let noun = "hub id"
    public init(rawValue: String) { self.rawValue = rawValue }
}

/// The id of a child, unique in its hub: 1 to 255 UTF-8 bytes without control characters.
public struct ChildID: TextName {
    public let rawValue: String
    /// Error messages call this name a "child id".
    public static let noun = "child id"
    public init(rawValue: String) { self.rawValue = rawValue }
}

/// The name of a node, unique in its cluster; with TLS, the subject alternative name of its certificate.
public struct NodeName: TextName {
    public let rawValue: String
    /// Error messages call this name a "node name".
    public static let noun = "node name"
    public init(rawValue: String) { self.rawValue = rawValue }
}

/// The name of a cluster: nodes of different clusters refuse each other.
public struct ClusterName: TextName {
    public let rawValue: String
    /// Error messages call this name a "cluster name".
    public static let noun = "cluster name"
    public init(rawValue: String) { self.rawValue = rawValue }
}

/// The stable wire name of a process type.
public struct ProcessKind: TextName {
    public let rawValue: String
    /// Error messages call this name a "process kind".
    public static let noun = "process kind"
    public init(rawValue: String) { self.rawValue = rawValue }
}

/// The stable wire name of a distributed method, labels included: `increment(by:)`; a property reads `value()`.
public struct MethodName: TextName {
    public let rawValue: String
    /// Error messages call this name a "method name".
    public static let noun = "method name"
    public init(rawValue: String) { self.rawValue = rawValue }
}

extension ChildID {
    /// Its parts, if it has the form of an entity's id. It is split by bytes, since a key may begin with an accent.
    package var entityName: (kind: ProcessKind, key: String)? {
        let bytes = rawValue.utf8
        guard let colon = bytes.firstIndex(of: UInt8(ascii: ":")) else { return nil }
        let kind = ProcessKind(String(decoding: bytes[..<colon], as: UTF8.self))
        return (kind, String(decoding: bytes[colon...].dropFirst(), as: UTF8.self))
    }
}
