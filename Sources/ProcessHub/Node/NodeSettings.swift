// SPDX-License-Identifier: Apache-2.0

internal import HubCore
internal import HubTransport

/// Where a node listens for other nodes.
public struct Listen: Hashable, Sendable {
    package let host: String
    package let port: Int
    var isPortOptional = false

    /// On this machine only, without TLS if none is configured. Port 0 takes a free one.
    public static func loopback(_ port: Int) -> Listen { Listen(host: "127.0.0.1", port: port) }

    /// On an address of this machine. Every address but a loopback one needs ``TLS``.
    public static func address(_ host: String, _ port: Int) -> Listen { Listen(host: host, port: port) }

    /// On all addresses of this machine, both IPv4 and IPv6. It needs ``TLS``.
    public static func allInterfaces(_ port: Int) -> Listen { Listen(host: wildcardHost, port: port) }

    /// On all addresses of this machine, at port 7946, or at a free one if that is taken. It needs ``TLS``.
    public static var allInterfaces: Listen { Listen(host: wildcardHost, port: Limits.usualPort, isPortOptional: true) }

    /// The host on which a server gets all connections: `::`, or `0.0.0.0` on a machine without IPv6.
    public static var wildcardHost: String { Interfaces.hosts.contains { $0.contains(":") } ? "::" : "0.0.0.0" }
}

extension Node {
    /// The latency between a cluster's nodes, which sets how long a node may be silent before it is declared dead.
    public struct Network: Hashable, Sendable {
        package let roundTrip: Duration

        /// One region, with latencies of up to about ten milliseconds.
        public static let sameRegion = Network(roundTrip: .zero)

        /// Regions up to 200 ms apart: a silent node is dead after 20 s instead of 5.
        public static let acrossRegions = roundTrip(.milliseconds(400))

        /// The longest round trip between two nodes, at most one second. Probe, suspicion and settling times grow with
        /// it. All nodes of a cluster should use the same value.
        public static func roundTrip(_ time: Duration) -> Network { Network(roundTrip: time) }
    }
}

/// How a node finds other nodes. Discovery only adds addresses to try; it never removes a member.
public struct Discovery: Hashable, Sendable {
    /// A DNS name that resolves to nodes listening on the same port.
    package struct Name: Hashable, Sendable {
        package let host: String
        package let port: Int
    }

    package let seeds: [String]
    package let names: [Name]
    var usesStore = false

    /// No discovery. Other nodes can still connect to this one.
    public static let none = Discovery(seeds: [], names: [])

    /// Addresses `host:port` (`[host]:port` for IPv6) of nodes to connect to; a node's own address among them is fine.
    public static func seeds(_ addresses: [String]) -> Discovery { Discovery(seeds: addresses, names: []) }

    /// Every address (A and AAAA records) of a DNS name, on this port. The name is resolved periodically. An address is
    /// retried until it has been absent from DNS for ten minutes and belongs to no member. A member is unaffected if
    /// its address disappears from DNS.
    public static func dns(_ name: String, port: Int) -> Discovery {
        Discovery(seeds: [], names: [Name(host: name, port: port)])
    }

    /// The nodes write their addresses into their hubs' shared store, such as PostgreSQL, and dial those that they see
    /// being renewed there. Keep the partition strategy `.sharedStore`, or a new node serves alone for seconds.
    ///
    /// A node that listens on all interfaces writes up to eight of their addresses, unless it advertises one.
    public static let sharedStore = Discovery(seeds: [], names: [], usesStore: true)

    /// Combines several discovery methods.
    public static func all(_ ways: [Discovery]) -> Discovery {
        Discovery(
            seeds: ways.flatMap(\.seeds), names: ways.flatMap(\.names), usesStore: ways.contains(where: \.usesStore))
    }
}
