// SPDX-License-Identifier: Apache-2.0

public import HubCore

/// An authority that records in etcd which node owns each process.
///
/// ```swift
/// $0.authority = .etcd(["http://10.0.0.1:2379", "http://10.0.0.2:2379", "http://10.0.0.3:2379"])
/// ```
///
/// Each node holds one lease per hub. Each child has one small key, which is deleted when the child is stopped.
/// Do not revoke the lease of a running node by hand. Its processes are free at once, but the node serves them until its
/// watch or its next renewal reports the loss.
///
/// The authority and ``EtcdStore`` use etcd's JSON gateway, which has requirements of its own:
///
/// - If etcd answers 404, set `enable-grpc-gateway: true`.
/// - If it answers 400, "CommonName of client … will be ignored", it has authentication on. Pass `user:`, and use a
///   client certificate without a common name.
/// - If it answers 503, "connection closed", under `--client-cert-auth`, its own certificate must allow `clientAuth`.
public struct EtcdAuthority: Authority {
    private let leaseTime: Duration
    private let prefix: String
    /// Shared by all leases, because it remembers which member responds.
    private let etcd: Result<EtcdClient, HubError>

    /// Creates an authority without connecting. Invalid settings fail the hub's initializer.
    ///
    /// - Parameters:
    ///   - endpoints: the client URLs of all etcd members, such as `http://10.0.0.1:2379`.
    ///   - tls: a private certificate authority or a client certificate for `https` endpoints.
    ///   - user: the credentials, if etcd requires them. The user needs read and write access to the prefix.
    ///   - leaseTime: the lease's time to live, in whole seconds and at least 2. A lost node's children restart
    ///     elsewhere after this time. A node that cannot reach etcd for this long serves no calls.
    ///   - prefix: the prefix of all keys.
    public init(
        _ endpoints: [String], tls: EtcdTLS? = nil, user: EtcdUser? = nil, leaseTime: Duration = .seconds(10),
        prefix: String = "/process-hub/"
    ) {
        etcd = Result { () throws(HubError) in
            try EtcdClient(endpoints, tls: tls, user: user, timeout: leaseTime / 6)
        }
        self.leaseTime = leaseTime
        self.prefix = prefix
    }

    /// Checks the endpoints, the TLS files and the lease time without connecting, and throws `HubError` if one is
    /// invalid.
    public func validate() throws(HubError) {
        _ = try client()
    }

    /// Acquires an etcd lease that lasts for the lease time, and throws if no member of etcd grants it.
    public func lease(
        for hub: HubID, in cluster: ClusterName, to node: NodeName
    ) async throws -> any OwnershipLease {
        let keys = OwnershipKeys(prefix: prefix, cluster: cluster, hub: hub)
        return try await EtcdLease(keys, node: node, seconds: leaseTime.components.seconds, client())
    }

    private func client() throws(HubError) -> EtcdClient {
        guard leaseTime >= .seconds(2), leaseTime.components.attoseconds == 0 else {
            throw HubError(
                .invalidConfiguration, "the lease time must be whole seconds, at least 2, not \(leaseTime)",
                outcome: .notExecuted)
        }
        return try etcd.get()
    }
}

extension Authority where Self == EtcdAuthority {
    /// Lets etcd decide which node owns a child. See ``EtcdAuthority/init(_:tls:user:leaseTime:prefix:)``.
    public static func etcd(
        _ endpoints: [String], tls: EtcdTLS? = nil, user: EtcdUser? = nil, leaseTime: Duration = .seconds(10),
        prefix: String = "/process-hub/"
    ) -> EtcdAuthority {
        EtcdAuthority(endpoints, tls: tls, user: user, leaseTime: leaseTime, prefix: prefix)
    }
}
