// SPDX-License-Identifier: Apache-2.0

public import HubCore

/// Keeps the book of who owns which child in etcd.
///
/// ```swift
/// $0.authority = .etcd(["http://10.0.0.1:2379", "http://10.0.0.2:2379", "http://10.0.0.3:2379"])
/// ```
///
/// Each hub of a node has one lease there. A child is one short key, which is deleted when the child is stopped.
public struct EtcdAuthority: Authority {
    private let leaseTime: Duration
    private let prefix: String
    /// One for all leases: it knows which member answers.
    private let etcd: Result<EtcdClient, HubError>

    /// - Parameters:
    ///   - endpoints: the client addresses of all members of etcd, as `http://10.0.0.1:2379`.
    ///   - tls: for `https` addresses whose certificates the system does not trust, or where etcd asks for one of the node.
    ///   - user: if etcd asks who is there. It needs to read and write what begins with the prefix.
    ///   - leaseTime: for how long etcd takes a node for alive that says nothing: whole seconds, at least 2. A lost node's
    ///     children run elsewhere after that time, and a node that does not reach etcd for so long serves no calls.
    ///   - prefix: what all keys begin with.
    public init(
        _ endpoints: [String], tls: EtcdTLS? = nil, user: EtcdUser? = nil, leaseTime: Duration = .seconds(10),
        prefix: String = "/process-hub/"
    ) {
        etcd = Result { () throws(HubError) in
            try EtcdClient(endpoints, tls: tls, user: user, patience: leaseTime / 6)
        }
        self.leaseTime = leaseTime
        self.prefix = prefix
    }

    public func validate() throws(HubError) {
        _ = try client()
    }

    public func lease(
        for hub: HubID, in cluster: ClusterName, to node: NodeName
    ) async throws -> any OwnershipLease {
        let keys = OwnershipKeys(prefix: prefix, cluster: cluster, hub: hub)
        return try await EtcdLease(keys, node: node, seconds: leaseTime.components.seconds, client())
    }

    private func client() throws(HubError) -> EtcdClient {
        guard leaseTime >= .seconds(2), leaseTime.components.attoseconds == 0 else {
            throw HubError(
                .invalidConfiguration, "a lease of \(leaseTime) is not of whole seconds, at least 2",
                outcome: .notExecuted)
        }
        return try etcd.get()
    }
}

extension Authority where Self == EtcdAuthority {
    /// etcd says who owns a child. See ``EtcdAuthority/init(_:tls:user:leaseTime:prefix:)``.
    public static func etcd(
        _ endpoints: [String], tls: EtcdTLS? = nil, user: EtcdUser? = nil, leaseTime: Duration = .seconds(10),
        prefix: String = "/process-hub/"
    ) -> EtcdAuthority {
        EtcdAuthority(endpoints, tls: tls, user: user, leaseTime: leaseTime, prefix: prefix)
    }
}
