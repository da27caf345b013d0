// SPDX-License-Identifier: Apache-2.0

internal import Foundation

/// Command-line options.
public struct Options: Sendable {
    public var rounds = 5
    public var seconds = 0.5
    /// Only cases whose name contains this, and the baselines their goals need.
    public var only: String?
    /// The ports of servers on this machine, which `databases.sh` starts.
    public var redis: Int?
    public var postgres: Int?
    /// The size of the smaller of two stores whose cases run only if it is given.
    public var sleepers: Int?
    /// An absolute path.
    public var certificates = Self.absolute("../Tests/HubTransportTests/Certificates")
    /// The path of the README, which `run.sh` passes. Without it, no figure is a regression.
    public var records: String?

    public static let usage = """
        usage: Benchmarks/run.sh [--rounds 5] [--seconds 0.5] [--only TEXT] [--sleepers COUNT] [--certificates DIRECTORY]
          --only measures the cases whose name contains TEXT, and the baselines they are held against
          --sleepers adds cases with so many sleeping entities in PostgreSQL, and with ten times as many
        """

    /// - Throws: ``UsageError`` for an option or a value that is not understood.
    public init(_ arguments: [String]) throws {
        var rest = arguments[...]
        while let name = rest.popFirst() {
            guard let value = rest.popFirst() else { throw UsageError(argument: name) }
            switch name {
            case "--rounds": rounds = try Self.number(value, Int.init, above: 0)
            case "--seconds": seconds = try Self.number(value, Double.init, above: 0)
            case "--redis": redis = try Self.number(value, Int.init, above: 0)
            case "--postgres": postgres = try Self.number(value, Int.init, above: 0)
            case "--sleepers": sleepers = try Self.number(value, Int.init, above: 0)
            case "--records": records = value
            case "--only": only = value
            case "--certificates": certificates = Self.absolute(value)
            default: throw UsageError(argument: name)
            }
        }
    }

    /// Whether the run has exactly the cases that the README records.
    var selectsRecordedCases: Bool {
        #if Postgres
            only == nil && sleepers == nil && redis != nil && postgres != nil
        #else
            false
        #endif
    }

    /// Whether to prepare cases whose names contain any of these words.
    public func wants(_ words: String) -> Bool {
        guard let only else { return true }
        return words.split(separator: " ").contains { only.contains($0) }
    }

    private static func absolute(_ path: String) -> String { URL(fileURLWithPath: path).standardizedFileURL.path }

    private static func number<N: Comparable>(_ text: String, _ parse: (String) -> N?, above least: N) throws -> N {
        guard let number = parse(text), number > least else { throw UsageError(argument: text) }
        return number
    }
}

public struct UsageError: Error {
    public let argument: String
    public init(argument: String) { self.argument = argument }
}
