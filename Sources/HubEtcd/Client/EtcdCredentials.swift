// SPDX-License-Identifier: Apache-2.0

/// The credentials for etcd's password authentication.
public struct EtcdUser: Hashable, Sendable {
    public var name: String
    public var password: String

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
    public var privateKey: String?

    public init(authority: String? = nil, certificateChain: String? = nil, privateKey: String? = nil) {
        self.authority = authority
        self.certificateChain = certificateChain
        self.privateKey = privateKey
    }
}
