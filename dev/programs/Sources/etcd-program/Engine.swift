// SPDX-License-Identifier: Apache-2.0

internal import Foundation
internal import TestEtcd
internal import TestPostgres

/// The servers that grant ownership and keep the states: three members of etcd, or one PostgreSQL.
enum Engine: Sendable {
    case etcd(EtcdServer)
    case postgres(PostgresServer)

    /// Chosen by dev/nodes/etcd.sh.
    static let isPostgres = ProcessInfo.processInfo.environment["ENGINE"] == "postgres"
    static var isInstalled: Bool { isPostgres ? PostgresServer.isInstalled : EtcdServer.isInstalled }

    init(members: Int, launcher: @escaping @Sendable (Int) -> [String] = { _ in [] }) async throws {
        self =
            Self.isPostgres
            ? .postgres(try await PostgresServer(fast: false))
            : .etcd(try await EtcdServer(members: members, fast: false, launcher: launcher))
    }

    var endpoints: [String] {
        switch self {
        case .etcd(let etcd): etcd.endpoints
        case .postgres(let server): [server.address()]
        }
    }

    var leader: Int? { if case .etcd(let etcd) = self { etcd.leader } else { 0 } }

    func ports(of member: Int) -> [Int] {
        switch self {
        case .etcd(let etcd): etcd.ports(of: member)
        case .postgres(let server): [server.port]
        }
    }

    func start(_ member: Int) async throws {
        switch self {
        case .etcd(let etcd): try await etcd.start(member)
        case .postgres(let server): try await server.start()
        }
    }

    func send(_ signal: Int32, to member: Int) async {
        switch self {
        case .etcd(let etcd): etcd.send(signal, to: member)
        case .postgres(let server): await server.send(signal)
        }
    }

    func revokeLeases() async throws {
        switch self {
        case .etcd(let etcd): etcd.revokeLeases()
        case .postgres(let server): try await server.execute("delete from process_hub_leases")
        }
    }

    func end() {
        switch self {
        case .etcd(let etcd): etcd.end()
        case .postgres(let server): server.end()
        }
    }
}
