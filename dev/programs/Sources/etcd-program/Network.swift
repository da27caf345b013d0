// SPDX-License-Identifier: Apache-2.0

internal import Foundation
internal import TestTools

/// Cuts connections between programs on the loopback interface, with nftables. Each program runs in a group of its own, by which
/// the connections are known that it makes.
struct Network: Sendable {
    struct Party: Hashable, Sendable {
        /// 0 for this program.
        var group: Int
        var ports: [Int]
    }

    static func group(ofNode node: Int) -> Int { 50_000 + node }
    static func group(ofMember member: Int) -> Int { 50_003 + member }

    /// - Returns: `nil` unless this program has a network namespace of its own: the machine's rules are left alone.
    init?() async throws {
        #if os(Linux)
            let spaces = ["self", "\(getppid())"].compactMap {
                try? FileManager.default.destinationOfSymbolicLink(atPath: "/proc/\($0)/ns/net")
            }
        #else
            let spaces: [String] = []
        #endif
        guard Set(spaces).count == 2 else { return nil }
        let marks = (Self.group(ofNode: 0)...Self.group(ofMember: 2)).map {
            "add rule inet faults marks ct state new meta skgid \($0) ct mark set \($0)"
        }
        try await apply(
            [
                "add table inet faults", "add chain inet faults marks { type filter hook output priority 0; }",
                "add chain inet faults cuts { type filter hook input priority 0; }",
            ] + marks)
    }

    func launcher(_ group: Int) -> [String] { ["setpriv", "--regid=\(group)", "--clear-groups"] }

    /// Nothing passes between them, and nobody is told.
    func cut(_ some: [Party], from others: [Party]) async throws {
        try await apply(
            [(some, others), (others, some)].map { dialing, listening in
                let groups = dialing.map { "\($0.group)" }.joined(separator: ",")
                let ports = listening.flatMap(\.ports).map(String.init).joined(separator: ",")
                return "add rule inet faults cuts meta l4proto tcp ct mark {\(groups)} "
                    + "ct original proto-dst {\(ports)} drop"
            })
    }

    func heal() async throws { try await apply(["flush chain inet faults cuts"]) }

    private func apply(_ rules: [String]) async throws {
        try await RunningProgram.output(of: ["nft", rules.joined(separator: "; ")])
    }
}
