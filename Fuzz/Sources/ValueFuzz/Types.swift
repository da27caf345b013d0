// SPDX-License-Identifier: Apache-2.0

/// Nests to any depth.
struct Branch: Codable, Equatable {
    var name: String?
    var left: [Branch]
    var right: [String: Branch]?
}

class Base: Codable {
    var id: UInt16

    init(id: UInt16) { self.id = id }
}

/// Has a superclass that is encoded into a place of its own.
final class Derived: Base, Equatable {
    private enum CodingKeys: CodingKey { case flag }

    let flag: Bool

    required init(from decoder: any Decoder) throws {
        let container = try decoder.container(keyedBy: CodingKeys.self)
        flag = try container.decode(Bool.self, forKey: .flag)
        try super.init(from: container.superDecoder())
    }

    override func encode(to encoder: any Encoder) throws {
        var container = encoder.container(keyedBy: CodingKeys.self)
        try super.encode(to: container.superEncoder())
        try container.encode(flag, forKey: .flag)
    }

    static func == (left: Derived, right: Derived) -> Bool { left.id == right.id && left.flag == right.flag }
}

/// Two unkeyed numbers, which may be encoded as a byte string.
struct Couple: Codable, Equatable {
    var first: Int
    var second: Int?

    init(from decoder: any Decoder) throws {
        var list = try decoder.unkeyedContainer()
        first = try list.decode(Int.self)
        second = try list.decodeIfPresent(Int.self)
    }

    func encode(to encoder: any Encoder) throws {
        var list = encoder.unkeyedContainer()
        try list.encode(first)
        if let second { try list.encode(second) }
    }
}

/// Asks for a superclass that may have written nothing.
struct Absent: Codable, Equatable {
    var above: [UInt8]?

    init(from decoder: any Decoder) throws {
        above = try decoder.container(keyedBy: CodingKeys.self).superDecoder().singleValueContainer().decode(
            [UInt8]?.self)
    }

    func encode(to encoder: any Encoder) throws {
        var container = encoder.container(keyedBy: CodingKeys.self)
        var single = container.superEncoder().singleValueContainer()
        try single.encode(above)
    }

    private enum CodingKeys: CodingKey {}
}
