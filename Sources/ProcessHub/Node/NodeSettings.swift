// SPDX-License-Identifier: Apache-2.0

/// Where a node listens for other nodes.
public struct Listen: Hashable, Sendable {
    package let host: String
    package let port: Int

    /// On this machine only, without TLS if none is configured. Port 0 takes a free one.
    public static func loopback(_ port: Int) -> Listen { Listen(host: "127.0.0.1", port: port) }

    /// On an address of this machine. Every address but a loopback one needs ``TLS``.
    public static func address(_ host: String, _ port: Int) -> Listen { Listen(host: host, port: port) }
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

    /// Combines several discovery methods.
    public static func all(_ ways: [Discovery]) -> Discovery {
        Discovery(seeds: ways.flatMap(\.seeds), names: ways.flatMap(\.names))
    }
}

/// The files that nodes use to authenticate each other with mutual TLS 1.3.
///
/// `phub certs certs a b` creates a certificate authority (CA) and certificates for the nodes `a` and `b`. You can also
/// use OpenSSL 3, shown here for a node named `a`:
///
/// ```sh
/// openssl req -x509 -newkey ec -pkeyopt ec_paramgen_curve:P-256 -nodes -days 3650 -subj "/CN=my cluster" \
///     -keyout ca.key -out ca.pem
/// openssl req -x509 -newkey ec -pkeyopt ec_paramgen_curve:P-256 -nodes -days 365 -subj "/CN=a" \
///     -addext "subjectAltName=DNS:a" -addext "basicConstraints=critical,CA:FALSE" \
///     -CA ca.pem -CAkey ca.key -keyout a.key -out a.pem
/// ```
///
/// A certificate from another source must meet these requirements:
///
/// - The node's name is a DNS name among its subject alternative names (`subjectAltName`). The common name does not
///   count, nor does a wildcard.
/// - Its extended key usage (`extendedKeyUsage`) has `serverAuth` and `clientAuth`, or there is none: a node is the
///   server of some connections and the client of others.
/// - It chains to a CA in the authority file that all nodes share. Intermediate certificates follow it in its file.
/// - All files are PEM, and the key has no passphrase.
///
/// A node does not start if peers would reject its certificate: ``Node/run()`` throws ``HubError/Code/untrusted`` with
/// the file and the reason. Changed files are reloaded; if they are invalid, the old certificates stay in use.
public struct TLS: Hashable, Sendable {
    package let certificateChain: String
    package let privateKey: String
    package let authority: String

    /// Names the files, without reading them yet.
    ///
    /// - Parameters:
    ///   - certificateChain: path of the node's certificate in PEM form, intermediate ones after it. A DNS name among
    ///     its subject alternative names must be the node's name.
    ///   - privateKey: path of the certificate's key in PEM form.
    ///   - authority: path of the CA certificates in PEM form that every peer's certificate must chain to.
    public init(certificateChain: String, privateKey: String, authority: String) {
        self.certificateChain = certificateChain
        self.privateKey = privateKey
        self.authority = authority
    }
}
