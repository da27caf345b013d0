// SPDX-License-Identifier: Apache-2.0

package import HubCore
package import NIOCore
internal import NIOPosix

/// The configuration of a node's transport, fixed before it starts.
package struct TransportSettings: Sendable {
    package var identity: NodeIdentity
    /// Where the node listens; `nil` if it only dials.
    package var listen: ListenAddress?
    package var advertised: PeerAddress?
    /// Addresses that may lead to other nodes.
    package var seeds: [PeerAddress] = []
    /// The certificates for TLS. Without them, both ends of every connection must be on loopback, and belong to `account`.
    package var tls: TLSFiles?
    var account = SocketOwner.ownAccount
    /// Whether startup fails if peers would reject this node's certificate.
    package var checksOwnCertificate = true
    package var limits = LinkLimits()
    package var names = NameCache.current
    /// Cuts the node off from some others, in a test cluster.
    package var filter: (any LinkFilter)?
    package var jitterSeed: UInt64
    /// The event loops to run on; by default those that the whole process shares. With up to four cores it is a single
    /// loop: a frame from one peer often causes a frame to another, and waking a second loop costs more than the frame.
    package var eventLoops: any EventLoopGroup =
        System.coreCount <= 4 ? MultiThreadedEventLoopGroup.singleton.next() : MultiThreadedEventLoopGroup.singleton

    /// The loops for dialed bulk connections. If a single loop serves all calls, they use another one where possible.
    var bulkLoops: any EventLoopGroup {
        guard eventLoops is any EventLoop else { return eventLoops }
        return MultiThreadedEventLoopGroup.singleton.makeIterator().first { $0 !== eventLoops } ?? eventLoops
    }

    package init(identity: NodeIdentity, listen: ListenAddress?) {
        self.identity = identity
        self.listen = listen
        jitterSeed = identity.incarnation.rawValue
    }
}

/// Where to listen; port 0 means any free port.
package struct ListenAddress: Hashable, Sendable, CustomStringConvertible {
    package var host: String
    package var port: UInt16
    /// Whether a free port will do if this one is taken.
    package var isPortOptional = false

    package init(host: String, port: UInt16) {
        self.host = host
        self.port = port
    }

    package static func loopback(_ port: UInt16 = 0) -> Self { Self(host: "127.0.0.1", port: port) }

    package var description: String { PeerAddress(host: host, port: port).description }
    var isLoopback: Bool { PeerAddress(host: host, port: port).isLoopback }
}

/// A node's certificate chain, its key, and the certificate authorities that it trusts.
package struct TLSFiles: Hashable, Sendable {
    package var certificateChain: PEMSource
    package var key: PEMSource
    /// The trusted authorities. The first one has signed the node's chain.
    package var authorities: [PEMSource]

    package init(certificateChain: PEMSource, key: PEMSource, authorities: [PEMSource]) {
        self.certificateChain = certificateChain
        self.key = key
        self.authorities = authorities
    }

    package init(certificateChain: String, key: String, authority: String) {
        self.init(certificateChain: .file(certificateChain), key: .file(key), authorities: [.file(authority)])
    }
}
