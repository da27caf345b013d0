// SPDX-License-Identifier: Apache-2.0

/// The credentials for etcd's password authentication.
public struct EtcdUser: Hashable, Sendable {
    /// The etcd user, which needs read and write access to the key prefix.
    public var name: String
    /// The user's password, which only `https` endpoints protect in transit.
    public var password: String

    /// Creates credentials; etcd does not check them until the first request.
    public init(name: String, password: String) {
        self.name = name
        self.password = password
    }
}

/// The PEM files for connections to etcd.
public struct EtcdTLS: Hashable, Sendable {
    /// The CA certificates that verify etcd's members; `nil` for the system's trust roots.
    public var authority: String?
    /// The client certificate and its intermediates, if etcd requires one. Set `privateKey` too.
    public var certificateChain: String?
    /// The path of the client certificate's key; `nil` without a client certificate.
    public var privateKey: String?

    /// Creates settings from file paths; by default, the system's trust roots and no client certificate.
    public init(authority: String? = nil, certificateChain: String? = nil, privateKey: String? = nil) {
        self.authority = authority
        self.certificateChain = certificateChain
        self.privateKey = privateKey
    }
}
